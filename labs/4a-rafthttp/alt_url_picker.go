//go:build ignore

// This is an alternative solution to lab 4A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package rafthttp

import "net/url"

// unreachable switches to the next URL if u is the current one. This version rotates the list so that
// the failed URL comes last.
func (p *urlPicker) unreachable(u url.URL) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.urls) < 2 || p.urls[p.picked] != u {
		return
	}
	var moved []url.URL
	for i := range p.urls {
		moved = append(moved, p.urls[(p.picked+1+i)%len(p.urls)])
	}
	p.urls, p.picked = moved, 0
}
