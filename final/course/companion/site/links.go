package site

import (
	"fmt"
	"html"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// ownLanguage matches a path that names a language after its prefix, as in en/README.zh-CN.md or zh-CN/book/en/2.2.md.
// It captures the path without the prefix, and that second language.
var ownLanguage = regexp.MustCompile(`^[^/]+/(.*\b(en|zh-CN|zh-TW)\b.*)`)

// FileOf returns the file of the static site that shows one of the companion's URLs. Pages get the extension .html,
// because web servers choose the content type by the extension. A file that is written in one language is stored only
// under that language, and all Go files are shown by the page code.html.
func FileOf(address *url.URL) string {
	name := strings.Trim(address.Path, "/")
	prefix, rest, _ := strings.Cut(name, "/")
	switch {
	case prefix == "static":
		return name
	case rest == "":
		return path.Join(prefix, "index.html")
	case rest == "run.json":
		return prefix + "/runs/" + address.Query().Get("demo") + ".json" + gzipped
	case path.Ext(rest) == ".json" && path.Dir(rest) == ".":
		return name + gzipped
	case path.Ext(rest) == ".go":
		return prefix + "/code.html"
	case path.Base(rest) == "README.md": // every README has translations with names of their own
		return "en/" + rest + ".html"
	}

	name = ownLanguage.ReplaceAllString(name, "$2/$1")
	if slices.Contains([]string{".svg", ".png"}, path.Ext(name)) {
		return name
	}
	return name + ".html"
}

// link matches an HTML attribute that refers to another page or file of the site. It cannot match within a page's text
// or code listings, because quotation marks are escaped there. The first group is not empty if the link is meant for
// search engines or link previews, which need a complete URL.
var link = regexp.MustCompile(`(?:("alternate" href|"og:image" content)| href| src)="([^"#?:][^":]*)"`)

// relink rewrites the links in page as relative paths between the files of the static site. The page was
// served at address, and will be saved as file.
func (s site) relink(page string, address *url.URL, file string) string {
	return link.ReplaceAllStringFunc(page, func(attribute string) string {
		match := link.FindStringSubmatch(attribute)
		to, err := address.Parse(html.UnescapeString(match[2]))
		if err != nil {
			return attribute
		}
		_, source, _ := strings.Cut(strings.TrimPrefix(to.EscapedPath(), "/"), "/")
		if path.Ext(to.Path) == ".go" {
			to.RawQuery = strings.TrimSuffix("file="+source+"&"+to.RawQuery, "&")
		}
		route, _, hasArgument := strings.Cut(source, "/")
		isCited := hasArgument && (route == "etcd" || route == "lines")
		if isCited && !slices.Contains(*s.cited, source) {
			*s.cited = append(*s.cited, source)
		}

		origin, folder := "", path.Dir(file)
		if match[1] != "" && s.publicURL != "" {
			origin, folder = strings.TrimSuffix(s.publicURL, "/")+"/", "."
		}
		target, _ := filepath.Rel(folder, FileOf(to)) // cannot fail, because both are within the site
		relative := url.URL{Path: filepath.ToSlash(target), RawQuery: to.RawQuery, Fragment: to.Fragment}

		name, _, _ := strings.Cut(attribute, "=")
		return fmt.Sprintf(`%s="%s"`, name, html.EscapeString(origin+relative.String()))
	})
}
