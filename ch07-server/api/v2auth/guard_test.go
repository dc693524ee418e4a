package v2auth

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A pattern that ends in a star permits every key that begins with the text before the star. Any other pattern
// permits only the identical key.
func TestPatterns(t *testing.T) {
	for _, c := range []struct {
		why      string
		patterns []string
		key      string
		itself   bool // whether the key itself is permitted
		below    bool // whether the key and everything below it are permitted
	}{
		{"a name matches that key", []string{"/a"}, "/a", true, false},
		{"a name does not match a longer name", []string{"/a"}, "/ab", false, false},
		{"a name does not match a key below it", []string{"/a"}, "/a/b", false, false},
		{"a star matches the empty suffix", []string{"/a*"}, "/a", true, true},
		{"a star matches the rest of a name", []string{"/a*"}, "/ab", true, true},
		{"a star matches keys below", []string{"/a*"}, "/a/b/c", true, true},
		{"a slash before the star excludes the directory", []string{"/a/*"}, "/a", false, false},
		{"the directory matches if it is written as /a/", []string{"/a/*"}, "/a/", true, true},
		{"a slash and a star match the directory's contents", []string{"/a/*"}, "/a/b", true, true},
		{"both patterns together are all of /a", []string{"/a", "/a/*"}, "/a", true, true},
		{"a part of a directory is not all of it", []string{"/a", "/a/b*"}, "/a", true, false},
		{"everything", []string{"/*"}, "/", true, true},
		{"the root alone", []string{"/"}, "/", true, false},
		{"a star elsewhere is a character", []string{"/*/b"}, "/a/b", false, false},
		{"patterns are not cleaned", []string{"//a", "/x/../a", "a"}, "/a", false, false},
		{"matching is case-sensitive", []string{"/A"}, "/a", false, false},
		{"an empty pattern permits nothing", []string{""}, "/", false, false},
		{"an empty list permits nothing", nil, "/a", false, false},
	} {
		require.Equal(t, c.itself, permits(c.patterns, c.key, false), "%s: %q, %s", c.why, c.patterns, c.key)
		require.Equal(t, c.below, permits(c.patterns, c.key, true), "%s: %q, all of %s", c.why, c.patterns, c.key)
	}
}
