package lang

import "golang.org/x/sys/windows"

// systemLocale is the language of Windows' own menus.
func systemLocale() string {
	names, _ := windows.GetUserPreferredUILanguages(windows.MUI_LANGUAGE_NAME)
	if len(names) == 0 {
		return ""
	}
	return names[0]
}
