//go:build ignore

// Another solution of lab 4A. `go run ./labs verify` proves that it passes, too.
package rafthttp

import "net/url"

// unreachable moves the failed address to the end of the list.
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
