//go:build ignore

// Another solution of lab 8.3. `go run ./labs verify` proves that it passes, too.
package clientv2

import "net/url"

func (p *pinnedEndpoints) failed(endpoint url.URL) {
	if len(p.endpoints) == 0 || p.order()[0] != endpoint {
		return
	}
	if p.pinned++; p.pinned == len(p.endpoints) {
		p.pinned = 0
	}
}
