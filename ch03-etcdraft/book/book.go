// Package book holds the walks through chapter 3 of the book, see ch01-intro/walk.
package book

import "embed"

// Files are the walks, two files a section.
//
//go:embed *.md
var Files embed.FS
