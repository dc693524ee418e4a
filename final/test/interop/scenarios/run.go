package main

import (
	"context"
	"fmt"
	"strings"
)

// A Scenario is a short program that exercises one feature of etcd.
type Scenario struct {
	Name   string
	play   func(s *env)
	Proves string // what the scenario demonstrates if its transcript matches the recorded one
}

// restartScenario is the name of the only scenario that needs to restart the server.
const restartScenario = "faults"

// All returns every scenario, beginning with the simplest.
func All() []Scenario {
	return []Scenario{
		{"put-get", putGet, "reads return what was written, for every sort order, range and revision"},
		{"put-delete", putDelete, "the options of put and delete work, including previous values"},
		{"refused", refused, "invalid requests fail with the codes and messages that clients expect"},
		{"options", options, "each operation applies, ignores or rejects each option"},
		{"compaction", compaction, "reads of compacted revisions are refused"},
		{"txn", txn, "a transaction executes one of two branches, at one revision"},
		{"txn-nested", txnNested, "in nested transactions, every comparison is decided before the first write"},
		{"watch-history", watchHistory, "a watch receives past events and then new ones, with previous values"},
		{"watch-many", watchMany, "watches with different keys, filters and revisions can share a stream"},
		{"watch-progress", watchProgress, "an idle watch gets progress notifications, on request and periodically"},
		{"watch-compacted", watchCompacted, "a watch from a compacted revision fails and reports the compaction"},
		{"lease", leases, "a lease can be granted, renewed, listed, and revoked along with its keys"},
		{"lease-expiry", leaseExpiry, "an expired lease deletes all its keys at one revision"},
		{"lease-refused", leaseRefused, "invalid lease requests are refused"},
		{"lock", lock, "a mutex has one owner at a time, and provides a fencing token"},
		{"election", election, "one candidate leads at a time, and observers see which one"},
		{restartScenario, faults, "leases, locks, waiters and watches survive a restart or another fault"},
		{"stm", stm, "concurrent software transactions do not lose updates"},
		{"mirror", mirrored, "a mirror that copies all keys and then follows changes is an exact copy"},
		{"snapshot", snapshots, "a snapshot is a complete database followed by its hash"},
		{"maintenance", maintenance, "status, hashes, alarms, defragmentation and leadership transfer work"},
		{"cluster", cluster, "the member list and the health service work"},
		{"namespace", namespaced, "a client in a namespace sees only its own keys"},
		{"naming", naming, "services can be registered, watched, and resolved by name for gRPC"},
		{"random-locks", generatedLocks, "generated calls on locks and elections leave the expected keys"},
		{"random-services", generatedServices, "services with generated names can be registered and called"},
		{"random-prefixes", generatedNamespaces, "generated ranges stay within generated namespaces"},
		{"recipes", recipes, "queues, barriers and reader-writer locks work"},
		{"kubernetes", kube, "the calls that a Kubernetes API server makes work"},
		{"large", large, "large values can be written, and even larger responses received"},
	}
}

// Play runs the scenario against a server and returns the transcript. If Play also returns an error, the
// transcript covers only the steps before the error.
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
	return "", nil // the deferred function fills in the transcript
}
