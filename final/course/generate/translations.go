package main

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"

	"insideetcd/final/course/walk"
)

// sumsFile is the file that records checksums of the pages as they were when last generated. Each line
// has the name of an English page, followed by the checksums of its sections in English and in
// Traditional Chinese. Git merges the file by keeping the lines from both branches (see .gitattributes),
// so a page may have several lines.
const sumsFile = "final/course/generate/translations.sum"

var (
	// notTranslated matches the markup that exists only on English pages: comments about a stop's code, everything
	// from the first "|" onward in a cue or an excerpt comment, and the mark for a missing translation.
	notTranslated = regexp.MustCompile(
		`<!-- (code|recording): .* -->| \| .* -->|` + walk.NoExcerptComment + "|" + walk.AwaitingTranslation)

	// englishName converts the name of a Traditional Chinese page to that of the English one.
	englishName = strings.NewReplacer("/zh-TW/", "/en/", ".zh-TW.md", ".md")
)

// A section is the part of a page from one second-level heading to the next.
type section struct {
	heading string
	sum     string // a checksum of the words, which ignores how the lines are wrapped
	marked  bool   // whether the section contains the mark for a missing translation
}

// checkTranslations reports each English section that has changed while its Chinese counterpart has
// not, unless the section is marked as awaiting translation. It returns the new contents of sumsFile.
func checkTranslations(top fs.FS, pages output) ([]byte, error) {
	known := readSums(top)
	var sums []byte
	var errs []error
	for _, chineseFile := range slices.Sorted(maps.Keys(pages)) {
		englishFile := englishName.Replace(chineseFile)
		if englishFile == chineseFile {
			continue // not a Traditional Chinese page
		}
		english, chinese := sectionsOf(pages[englishFile]), sectionsOf(pages[chineseFile])
		if len(english) != len(chinese) {
			errs = append(errs, fmt.Errorf("%s has %d sections, but %s has %d: give both the same sections (a new one may stay in English for now)",
				englishFile, len(english), chineseFile, len(chinese)))
			continue
		}

		line := englishFile
		for i, s := range english {
			englishChanged := !slices.Contains(known[englishFile], s.sum)
			chineseChanged := !slices.Contains(known[englishFile], chinese[i].sum)
			if englishChanged && !chineseChanged && !s.marked {
				errs = append(errs,
					fmt.Errorf(untranslated, englishFile, s.heading, chineseFile, walk.AwaitingTranslation, sumsFile))
			}
			line += " " + s.sum + " " + chinese[i].sum
		}
		sums = append(sums, line+"\n"...)
	}
	return sums, errors.Join(errs...)
}

const untranslated = `%s: the section %q has changed, but its translation has not. Do one of these:
	- make the same change in %s;
	- if you do not read Chinese, add the line %s after the paragraph that you changed;
	- if the translation is still right, delete the page's line from %s`

// readSums reads sumsFile and returns its checksums, keyed by page name. If the file is missing, the map
// is empty, so every page counts as new.
func readSums(top fs.FS) map[string][]string {
	text, _ := fs.ReadFile(top, sumsFile)
	known := map[string][]string{}
	for line := range strings.Lines(string(text)) {
		page, sums, _ := strings.Cut(line, " ")
		known[page] = append(known[page], strings.Fields(sums)...)
	}
	return known
}

func sectionsOf(page []byte) []section {
	var sections []section
	for _, chunk := range walk.Chunks(walk.WithoutGenerated(string(page))) {
		words := strings.Fields(notTranslated.ReplaceAllString(chunk.Markdown, ""))
		sum := sha256.Sum256([]byte(strings.Join(words, " ")))
		heading, _, _ := strings.Cut(strings.TrimSpace(chunk.Markdown), "\n")
		sections = append(sections, section{
			heading: strings.TrimLeft(heading, "# "),
			sum:     fmt.Sprintf("%x", sum[:3]),
			marked:  strings.Contains(chunk.Markdown, walk.AwaitingTranslation),
		})
	}
	return sections
}

// commentTable returns the new contents of [walk.CommentsFile] for the given excerpts. It prints each comment
// that has no translation.
func commentTable(known walk.Comments, excerpts []string) []byte {
	rows := map[string]string{}
	for _, excerpt := range excerpts {
		for _, p := range walk.Paragraphs(excerpt) {
			rows[p.Text] = cmp.Or(known[p.Text], walk.AwaitingTranslation)
		}
	}

	var table []byte
	for _, english := range slices.Sorted(maps.Keys(rows)) {
		if known[english] == "" {
			fmt.Printf("%s: awaiting translation: %.60s\n", walk.CommentsFile, english)
		}
		table = fmt.Appendf(table, "%s\t%s\n", english, rows[english])
	}
	return table
}
