// Package lang lets programs print explanations in the user's language, English or Chinese.
//
// Each explanation is a [Text], which holds the same sentence in English and in Traditional
// Chinese. The Simplified Chinese version is derived from the Traditional one (simplified.go)
// before any values are formatted into it. Names, data, log lines and errors are never translated,
// so that users can search for them and compare them.
package lang

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"strings"

	"golang.org/x/text/language"
)

// A Language is one of the languages in which explanations are available.
type Language uint8

// These are the supported languages. Traditional and Simplified are the two written forms of Chinese.
const (
	English Language = iota
	Traditional
	Simplified
)

// All lists every supported language.
var All = []Language{English, Traditional, Simplified}

// A Text holds the same statement in English and in Traditional Chinese. If it is a format string,
// both versions must use the same formatting verb for each argument. TestTextsAreConsistentInBothLanguages checks this.
type Text struct{ EN, ZH string }

// In returns the text in language l.
func (t Text) In(l Language) string {
	switch l {
	case Traditional:
		return t.ZH
	case Simplified:
		return Simplify(t.ZH)
	}
	return t.EN
}

// String returns the language's tag, such as "zh-CN". The -lang flag and the folder names under book/
// use these tags.
func (l Language) String() string { return [...]string{"en", "zh-TW", "zh-CN"}[l] }

// Name returns the language's native name, such as "English" or "简体".
func (l Language) Name() string { return [...]string{"English", "繁體", "简体"}[l] }

// Document returns the file name of the named Markdown document in language l. For example, "README"
// becomes "README.md" in English and "README.zh-CN.md" in Simplified Chinese.
func (l Language) Document(name string) string {
	if l == English {
		return name + ".md"
	}
	return name + "." + l.String() + ".md"
}

// Set implements [flag.Value]. It accepts any tag or locale for a supported language, such as zh,
// zh-HK or zh_CN.UTF-8.
func (l *Language) Set(name string) error {
	found, ok := parse(name)
	if !ok {
		return fmt.Errorf("%q is not one of en, zh-CN and zh-TW", name)
	}
	*l = found
	return nil
}

// Flag defines a -lang flag in f. The flag's default is the result of [Preferred].
func Flag(f *flag.FlagSet) *Language {
	l := Preferred()
	f.Var(&l, "lang", "language of the explanations: en, zh-CN or zh-TW")
	return &l
}

// IsChosen reports whether the command line that f has parsed includes the -lang flag.
func IsChosen(f *flag.FlagSet) (isChosen bool) {
	f.Visit(func(given *flag.Flag) { isChosen = isChosen || given.Name == "lang" })
	return isChosen
}

// Preferred returns the language named by the first of LC_ALL, LC_MESSAGES and LANG that is set. On
// Windows it falls back to the system's language. Any language other than Chinese yields English.
func Preferred() Language {
	l, _ := parse(cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG"), systemLocale()))
	return l
}

// parse converts a locale to a Language. For Chinese, the locale's writing system decides between
// Traditional and Simplified, and a bare "zh" means Simplified.
func parse(locale string) (l Language, ok bool) {
	name, _, _ := strings.Cut(locale, ".")
	tag, err := language.Parse(name)
	base, _, _ := tag.Raw()
	script, _ := tag.Script()
	switch {
	case err != nil || base.String() != "zh":
		return English, base.String() == "en"
	case script.String() == "Hant":
		return Traditional, true
	}
	return Simplified, true
}
