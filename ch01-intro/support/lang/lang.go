// Package lang lets programs print explanations in the reader's language: English or Chinese.
//
// An explanation is a Text, the same sentence in English and in Chinese as it is printed in Taiwan. Simplified
// Chinese is derived from that (simplified.go), before values are put in. Names, data, log lines and errors
// are the same in all languages, so that a reader can search for them and compare them.
package lang

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"strings"

	"golang.org/x/text/language"
)

// Language is a language of the explanations.
type Language uint8

// The languages.
const (
	English Language = iota
	Traditional
	Simplified
)

// All has every language.
var All = []Language{English, Traditional, Simplified}

// Text is the same statement in the two written languages. If it is a format, both have the same verb for each
// argument (see TestTextsSayTheSame in final/internal/repocheck).
type Text struct{ EN, ZH string }

// In returns the text in a language.
func (t Text) In(l Language) string {
	switch l {
	case Traditional:
		return t.ZH
	case Simplified:
		return Simplify(t.ZH)
	}
	return t.EN
}

// String returns the name of the language, as -lang accepts it, and as the folders of the walks are called.
func (l Language) String() string { return [...]string{"en", "zh-TW", "zh-CN"}[l] }

// Name returns what the language is called by those who read it.
func (l Language) Name() string { return [...]string{"English", "繁體", "简体"}[l] }

// Document returns the file of a Markdown document in this language: README.md or README.zh-CN.md for README.
func (l Language) Document(name string) string {
	if l == English {
		return name + ".md"
	}
	return name + "." + l.String() + ".md"
}

// Set reads a value of -lang: any tag or locale of the three languages, such as zh, zh-HK or zh_CN.UTF-8.
func (l *Language) Set(name string) error {
	found, ok := parse(name)
	if !ok {
		return fmt.Errorf("%q is not one of en, zh-CN and zh-TW", name)
	}
	*l = found
	return nil
}

// Flag adds the flag -lang to f. Without it the reader's system decides, see Preferred.
func Flag(f *flag.FlagSet) *Language {
	l := Preferred()
	f.Var(&l, "lang", "language of the explanations: en, zh-CN or zh-TW")
	return &l
}

// Preferred returns the language of the environment: the first of LC_ALL, LC_MESSAGES and LANG that
// is set; on Windows, if none is set, the language of the system. For any language other than
// Chinese it is English.
func Preferred() Language {
	l, _ := parse(cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG"), systemLocale()))
	return l
}

// parse reads a locale. Its script decides between the two kinds of Chinese; zh alone is Simplified.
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
