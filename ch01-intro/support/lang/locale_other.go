//go:build !windows

package lang

// systemLocale returns "", because on these systems the locale comes only from the environment.
func systemLocale() string { return "" }
