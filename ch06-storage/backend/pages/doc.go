// Package pages reads the pages of a bbolt file without the help of bbolt, in order to find damage before
// bbolt relies on them. Package backend calls [Check] whenever it opens a file. etcd makes no such check,
// so you can skip this package if you are following the book.
//
// The file layout.go describes the bytes of a page, check.go verifies a whole tree of pages, and
// inspect.go lets the demos draw one.
package pages
