package main

import (
	"context"
	"fmt"
	"strings"
)

// Scenario is a program that uses one feature of etcd.
type Scenario struct {
	Name     string
	Proves   string
	Restarts bool // it restarts the server
	play     func(s *env)
}

// All returns all scenarios, simple ones first.
func All() []Scenario {
	return []Scenario{
		{Name: "put-get", Proves: "reads return what was put, with every sort order, range and revision", play: putGet},
		{Name: "put-delete", Proves: "options of put and delete, and previous values", play: putDelete},
		{Name: "refused", Proves: "invalid requests get the code and text that clients compare", play: refused},
		{Name: "compaction", Proves: "reads before a compaction are refused", play: compaction},
		{Name: "txn", Proves: "a transaction executes one of two branches, at one revision", play: txn},
		{Name: "txn-nested", Proves: "transactions inside transactions: every comparison is decided before the first write", play: txnNested},
		{Name: "watch-history", Proves: "a watch receives the history from a revision on, then new events, with previous values", play: watchHistory},
		{Name: "watch-many", Proves: "several watches on one stream: keys, prefixes, filters, future revisions", play: watchMany},
		{Name: "watch-progress", Proves: "a watch without events gets progress notifications, on request and regularly", play: watchProgress},
		{Name: "watch-compacted", Proves: "a watch from a compacted revision ends with the compact revision", play: watchCompacted},
		{Name: "watch-restart", Proves: "a watch and a lease continue after a restart of the server, without lost or repeated events", Restarts: true, play: watchRestart},
		{Name: "lease", Proves: "a lease is granted, renewed, listed and revoked with its keys", play: leases},
		{Name: "lease-expiry", Proves: "an expired lease deletes its keys at one revision", play: leaseExpiry},
		{Name: "lease-refused", Proves: "invalid requests for leases are refused", play: leaseRefused},
		{Name: "lock", Proves: "a mutex has one owner, and a fencing token", play: lock},
		{Name: "election", Proves: "one candidate leads at a time, and observers see which one", play: election},
		{Name: "stm", Proves: "concurrent software transactions lose no update", play: stm},
		{Name: "mirror", Proves: "a mirror that copies history and follows changes is an equal copy", play: mirrored},
		{Name: "snapshot", Proves: "a snapshot is a whole database with its hash", play: snapshots},
		{Name: "maintenance", Proves: "status, hash, alarms, defragmentation, and invalid leadership transfers", play: maintenance},
		{Name: "cluster", Proves: "the member list and the health service", play: cluster},
		{Name: "namespace", Proves: "a client in a namespace sees only its keys", play: namespaced},
		{Name: "naming", Proves: "services found by name: registered, watched, resolved for gRPC", play: naming},
		{Name: "recipes", Proves: "queues, barriers and a lock of readers and writers", play: recipes},
		{Name: "kubernetes", Proves: "the calls of a Kubernetes API server", play: kube},
		{Name: "large", Proves: "values up to the limit, answers beyond it", play: large},
	}
}

// Play runs the scenario on a server and returns its transcript, which is incomplete after an
// error.
func (sc Scenario) Play(ctx context.Context, server Server) (transcript string, err error) {
	ctx, cancel := context.WithTimeout(ctx, scenarioTimeout)
	defer cancel()
	s, err := setUp(ctx, server, sc.Name)
	if err != nil {
		return "", err
	}
	defer s.tearDown()
	defer func() {
		transcript = strings.Join(s.lines, "\n") + "\n"
		switch why := recover().(type) {
		case nil:
		case aborted:
			err = fmt.Errorf("%s: after %d lines: %w", sc.Name, len(s.lines), why.error)
		default:
			panic(why)
		}
	}()
	sc.play(s)
	return "", nil
}
