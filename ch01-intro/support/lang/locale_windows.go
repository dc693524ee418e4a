package lang

import "golang.org/x/sys/windows"

// systemLocale returns the user's Windows display language, or "" if it cannot be determined.
func systemLocale() string {
	names, _ := windows.GetUserPreferredUILanguages(windows.MUI_LANGUAGE_NAME)
	if len(names) == 0 {
		return ""
	}
	return names[0]
}
