// Package browser tests the companion in a real browser, driven by chromedp. It uses
// chromium-headless-shell or chromium from PATH. It is a module of its own, so that the
// project's tests need no browser. Run go test in this folder.
//
// A test opens a tab, acts as a reader does, and waits for what the reader would see. It never sleeps. An error in the
// console fails it.
//
//	tab_test.go     the browser, and what a test does with a tab
//	judge_test.go   what every page must be: accessible, no wider than its window, without labels that overlap
//	testdata/       axe-core, unchanged, with its licences; still.js, which makes a figure of a picture
//
// Each other file tests one subject.
package browser
