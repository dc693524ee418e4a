package main

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/url"
	"os"
	"strings"
	"time"

	"insideetcd/ch07-server/membership"
	"insideetcd/final/embed"
)

// advertiseHost replaces localhost with host in the default advertised URLs, if the member listens on all
// interfaces. etcd does the same, and many compose files rely on it. An empty host changes nothing.
// If the peer URL has to stay at localhost, advertiseHost logs a warning.
func advertiseHost(lg *slog.Logger, cfg *embed.Config, host string) {
	advertise := func(advertised, listened []url.URL) {
		advertised[0].Host = net.JoinHostPort(host, listened[0].Port())
		lg.Info("advertising the address of the default route's interface instead of localhost", "url", advertised[0].String())
	}
	if needsHost(cfg.AdvertisePeerUrls, cfg.ListenPeerUrls, embed.DefaultInitialAdvertisePeerURLs) {
		if host == "" || joinsAsLocalhost(cfg) {
			lg.Warn("members on other hosts cannot join while this member's peer URL is at localhost; " +
				"before adding one, check 'etcdctl member list', and correct the URL with 'etcdctl member update'")
		} else {
			advertise(cfg.AdvertisePeerUrls, cfg.ListenPeerUrls)
		}
	}
	if host != "" && needsHost(cfg.AdvertiseClientUrls, cfg.ListenClientUrls, embed.DefaultAdvertiseClientURLs) {
		advertise(cfg.AdvertiseClientUrls, cfg.ListenClientUrls)
	}
}

// needsHost reports whether a member advertises only defaultURL although it listens on 0.0.0.0.
func needsHost(advertised, listened []url.URL, defaultURL string) bool {
	return len(advertised) == 1 && advertised[0].String() == defaultURL && listened[0].Hostname() == "0.0.0.0"
}

// joinsAsLocalhost reports whether --initial-cluster lists this member at the default peer URL. The member must
// then keep that URL, because it cannot start if the two flags disagree.
func joinsAsLocalhost(cfg *embed.Config) bool {
	// Names for localhost resolve immediately, and a silent name server must not hold up every restart.
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()

	peers, _ := embed.ParseInitialCluster(cfg.InitialCluster) // Validate has checked it
	same, _ := membership.SameURLs(ctx, peers[cfg.Name], []string{embed.DefaultInitialAdvertisePeerURLs})
	return same
}

// defaultHost returns the first IPv4 address of the default route's interface. If there are several such routes,
// it takes the last, as etcd does. It returns "" if there is none, and on systems other than Linux.
func defaultHost() (host string) {
	const interfaceColumn, maskColumn = 0, 7
	table, _ := os.ReadFile("/proc/net/route") // only Linux has this file

	for line := range strings.Lines(string(table)) {
		route := strings.Fields(line)
		if len(route) > maskColumn && route[maskColumn] == "00000000" {
			host = cmp.Or(firstIPv4(route[interfaceColumn]), host)
		}
	}
	return host
}

// firstIPv4 returns the first IPv4 address of the named interface, or "" if it has none.
func firstIPv4(name string) string {
	iface, err := net.InterfaceByName(name)
	if err != nil {
		return ""
	}

	addresses, _ := iface.Addrs() // an error leaves the list empty
	for _, address := range addresses {
		if network, ok := address.(*net.IPNet); ok && network.IP.To4() != nil {
			return network.IP.String()
		}
	}
	return ""
}
