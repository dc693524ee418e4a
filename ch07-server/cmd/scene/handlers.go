package main

import (
	"net/http"
	"net/http/httptest"
	"strings"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch07-server/etcdhttp"
	"insideetcd/ch07-server/membership"
	"insideetcd/ch07-server/peerhttp"
	"insideetcd/ch07-server/v2http"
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

func handlers(story lang.Story, m *member) error {
	if err := m.openAndRun(); err != nil {
		return err
	}
	peers := peerhttp.NewHandler(quiet, m.ForPeers(), m, m.RaftHandler())
	clients := http.NewServeMux()
	clients.Handle("/", etcdhttp.NewHandler(quiet, m))
	clients.Handle("/v2/", v2http.NewHandler(quiet, m, nil, nil, ctx))

	story.Scene(forPeers)
	ask(story, peers, "GET", "/members")
	ask(story, peers, "GET", "/v2/keys/k")

	story.Scene(forClients)
	ask(story, clients, "GET", "/version")
	ask(story, clients, "PUT", "/v2/keys/k?value=one")

	story.Scene(noMajority)
	if _, err := m.AddMember(ctx, *membership.NewMember("", peerURLs("m2"), "", nil)); err != nil {
		return err
	}
	ask(story, clients, "GET", "/v2/keys/k")
	ask(story, clients, "GET", "/livez")
	ask(story, clients, "GET", "/readyz")
	return nil
}

// ask calls a handler without a socket, and prints the status and the body of its answer.
func ask(story lang.Story, h http.Handler, method, target string) {
	answer := httptest.NewRecorder()
	h.ServeHTTP(answer, httptest.NewRequest(method, target, nil))
	story.Show("%s %s → %d", method, target, answer.Code)
	for line := range strings.SplitSeq(strings.TrimSpace(answer.Body.String()), "\n") {
		story.Show("  %s", line)
	}
}
