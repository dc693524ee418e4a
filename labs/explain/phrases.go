package explain

import (
	"fmt"
	"maps"

	"insideetcd/ch01-intro/lang"
)

// Tests tell their stories in English, so that their code stays short. The file phrases.go of each lab has the
// Chinese. Only what is shown is translated, never a value that is compared: points do not depend on the language.

// translations has the phrases in the language of the environment; none for English.
var translations = map[string]string{}

// Chinese adds the Chinese for English phrases and formats. Only init functions may call it.
func Chinese(phrases map[string]string) {
	if lang.Preferred() == lang.Chinese {
		maps.Copy(translations, phrases)
	}
}

// Phrase returns an English phrase in the language of the environment. An unknown one stays as it is.
func Phrase(english string) string {
	if translated, ok := translations[english]; ok {
		return translated
	}
	return english
}

// Sprintf is fmt.Sprintf with the format in the language of the environment.
func Sprintf(format string, args ...any) string {
	if translated, ok := translations[format]; ok {
		return fmt.Sprintf(translated, args...)
	}
	return fmt.Sprintf(format, args...) // this call lets go vet check the callers
}

func init() {
	Chinese(map[string]string{
		"%s: ":                         "%s：",
		"%s\n… %d lines\n%s":           "%s\n……省略%d行\n%s",
		"the numbered invariants hold": "有編號的不變量都成立",
	})
}
