package v2auth

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPatterns(t *testing.T) {
	for _, c := range []struct {
		why      string
		patterns []string
		key      string
		itself   bool // whether the key itself is permitted
		below    bool // whether the key and everything below it are permitted
	}{
		{"a name is that key", []string{"/a"}, "/a", true, false},
		{"and not one that begins so", []string{"/a"}, "/ab", false, false},
		{"nor one below", []string{"/a"}, "/a/b", false, false},
		{"a star is whatever follows", []string{"/a*"}, "/a", true, true},
		{"also in the same name", []string{"/a*"}, "/ab", true, true},
		{"and below", []string{"/a*"}, "/a/b/c", true, true},
		{"a slash before it leaves the directory out", []string{"/a/*"}, "/a", false, false},
		{"but for those who list it by /a/", []string{"/a/*"}, "/a/", true, true},
		{"and permits what is in it", []string{"/a/*"}, "/a/b", true, true},
		{"both patterns together are all of /a", []string{"/a", "/a/*"}, "/a", true, true},
		{"a part of a directory is not all of it", []string{"/a", "/a/b*"}, "/a", true, false},
		{"everything", []string{"/*"}, "/", true, true},
		{"the root alone", []string{"/"}, "/", true, false},
		{"a star elsewhere is a character", []string{"/*/b"}, "/a/b", false, false},
		{"patterns are not cleaned", []string{"//a", "/x/../a", "a"}, "/a", false, false},
		{"letters differ by case", []string{"/A"}, "/a", false, false},
		{"an empty pattern permits nothing", []string{""}, "/", false, false},
		{"nor does none", nil, "/a", false, false},
	} {
		require.Equal(t, c.itself, permits(c.patterns, c.key, false), "%s: %q, %s", c.why, c.patterns, c.key)
		require.Equal(t, c.below, permits(c.patterns, c.key, true), "%s: %q, all of %s", c.why, c.patterns, c.key)
	}
}
