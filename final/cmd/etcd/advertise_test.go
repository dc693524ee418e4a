package main

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The host's address is given here. A test in final/test/e2e finds it on a host that really has a default route.
func TestAMemberThatListensEverywhereAdvertisesItsHost(t *testing.T) {
	const (
		peers       = "--listen-peer-urls=http://0.0.0.0:12380 "
		clients     = "--listen-client-urls=http://0.0.0.0:12379 --advertise-client-urls=http://localhost:2379"
		localPeer   = "http://localhost:2380"
		localClient = "http://localhost:2379"
	)
	for _, c := range []struct{ name, host, flags, peerURL, clientURL string }{
		{"peers", "10.9.0.1", peers + "--name=a", "http://10.9.0.1:12380", localClient},
		{"clients", "10.9.0.1", clients, localPeer, "http://10.9.0.1:12379"},
		{"no default route", "", peers + "--name=a " + clients, localPeer, localClient},
		{"only loopback", "10.9.0.1", "--name=a", localPeer, localClient},
		{"a URL of its own", "10.9.0.1", peers + "--name=a --initial-advertise-peer-urls=http://a:1", "http://a:1", localClient},
		{"the default cluster", "10.9.0.1", peers, localPeer, localClient},
		{"a cluster on loopback", "10.9.0.1", peers + "--name=a --initial-cluster=a=http://127.0.0.1:2380", localPeer, localClient},
	} {
		t.Run(c.name, func(t *testing.T) {
			var log bytes.Buffer
			cfg := parsed(t, strings.Fields(c.flags)).cfg
			advertiseHost(slog.New(slog.NewTextHandler(&log, nil)), cfg, c.host)

			require.Equal(t, c.peerURL, cfg.AdvertisePeerUrls[0].String())
			require.Equal(t, c.clientURL, cfg.AdvertiseClientUrls[0].String())
			isUnreachable := strings.Contains(c.flags, peers) && c.peerURL == localPeer
			require.Equal(t, isUnreachable, strings.Contains(log.String(), "other hosts cannot join"), "whether it warns")
			for _, url := range []string{c.peerURL, c.clientURL} {
				require.Equal(t, strings.Contains(url, ":123"), strings.Contains(log.String(), url), "whether %s is logged", url)
			}
		})
	}
}
