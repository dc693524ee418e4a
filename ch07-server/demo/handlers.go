package demo

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/api/etcdhttp"
	"insideetcd/ch07-server/api/peerhttp"
	"insideetcd/ch07-server/api/v2http"
	"insideetcd/ch07-server/etcdserver/servertest"
	"insideetcd/ch07-server/membership"
)

var (
	forPeers = lang.Text{
		EN: "1. The handler for peers:",
		ZH: "1. 給peer使用的Handler：",
	}
	forClients = lang.Text{
		EN: "2. The handlers for clients:",
		ZH: "2. 給客戶端使用的Handler：",
	}
	noMajority = lang.Text{
		EN: "3. A second voter is added and never starts, so the cluster has no majority:",
		ZH: "3. 新增第二個有投票權的成員，但它一直沒有啟動，所以叢集湊不到多數：",
	}
)

// handlers runs the demo that sends HTTP requests to a member's handlers for peers, clients and
// health probes.
func handlers(story lang.Story, m *member) error {
	if err := m.start(); err != nil {
		return err
	}
	peers := peerhttp.NewPeerHandler(quiet, m.ForPeers(), m, m.RaftHandler())
	clients := http.NewServeMux()
	clients.Handle("/", etcdhttp.NewHandler(quiet, m))
	clients.Handle("/v2/", v2http.NewHandler(quiet, m, nil, nil, ctx))

	story.Title(forPeers)
	ask(story, peers, "GET", "/members")
	ask(story, peers, "GET", "/v2/keys/k")

	story.Title(forClients)
	ask(story, clients, "GET", "/version")
	ask(story, clients, "PUT", "/v2/keys/k?value=one")
	ask(story, clients, "GET", "/health")

	story.Title(noMajority)
	if _, err := m.AddMember(ctx, *membership.NewMember("", servertest.PeerURLs("m2"), "", nil)); err != nil {
		return err
	}
	ask(story, clients, "GET", "/v2/keys/k")
	ask(story, clients, "GET", "/livez")
	ask(story, clients, "GET", "/readyz")
	return nil
}

// ask calls a handler directly, without a socket, and prints the status and the body of its response.
func ask(story lang.Story, h http.Handler, method, target string) {
	response := httptest.NewRecorder()
	limited, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	h.ServeHTTP(response, httptest.NewRequestWithContext(limited, method, target, nil))

	story.Show("%s %s → %d", method, target, response.Code)
	for line := range strings.SplitSeq(strings.TrimSpace(response.Body.String()), "\n") {
		story.Show("  %s", line)
	}
}
