// Package browser tests the companion web site in a real browser, driven by chromedp. It uses
// chromium-headless-shell or chromium from PATH. It is a separate module, so that the rest of the
// project's tests need no browser. Run go test in this folder.
//
// Each test opens a tab, does what a reader would do, and waits for what the reader should see, without ever
// sleeping. Any error in the browser's console fails the test.
//
// Most files test one subject. The exceptions are tab_test.go, which starts the browser and has the helpers for a tab,
// and judge_test.go, which checks that a page is accessible, fits its window and has no overlapping labels. The folder
// testdata holds an unmodified copy of axe-core with its licenses, and two scripts: still.js exports a picture as a
// figure, and film.js exports the front door as the animation in the README.
package browser
