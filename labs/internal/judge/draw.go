package judge

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"

	"insideetcd/ch02-raft/sim"
	"insideetcd/final/node"
)

// These are the values for the level field of a [check], which selects the kinds of requests that the
// clients send. Each level includes the levels before it.
const (
	puts         = iota // puts and reads of single keys
	ranges              // deletions, key intervals and limits
	txns                // transactions
	past                // reads of old revisions, and compactions
	locks               // the sorting and filtering that a lock needs
	retries             // writes that arrive more than once
	serializable        // serializable reads
	watches
	leases
)

const (
	maxFaultTicks = 400 // the maximum length of the part of a run in which faults are injected
	maxCrashes    = 12  // the maximum number of crashes in a run, since restarting a process is slow
)

// drawPlan generates the settings, faults and requests for the run with the given seed. It starts with
// the simulator's own plan for that seed, removes whatever does not apply to this check, and adds
// requests at random times.
func (t trial) drawPlan(seed uint64) sim.Case {
	nodes := t.check.nodes[seed%uint64(len(t.check.nodes))]
	c := sim.Draw("own", nodes, seed)
	c.Rates = t.adjustRates(c.Rates)
	c.Actions = t.adjustFaults(c.Actions, c.Rates.Ticks)

	if t.check.clients > 0 {
		random := rand.New(rand.NewPCG(seed, 1))
		for range 30 + random.IntN(70) {
			at := random.Int64N(c.Rates.Ticks * sim.Tick)
			c.Actions = append(c.Actions, sim.Action{At: at, Kind: sim.Request, Arg: random.Uint64()})
		}
	}
	slices.SortStableFunc(c.Actions, func(a, b sim.Action) int { return cmp.Compare(a.At, b.At) })
	return c
}

// adjustRates adapts the simulator's randomly chosen settings to the check and its stage.
func (t trial) adjustRates(r sim.Rates) sim.Rates {
	if t.check.faults {
		// These settings are up to the node, not the simulator.
		r.PreVote, r.CheckQuorum, r.LeaseRead, r.LoseTail = false, false, false, false
		r.KeepEvery, r.ApplyMax = 0, 0

		r.ElectionTicks = max(10, r.ElectionTicks)
		r.HeartbeatTicks = max(2, r.HeartbeatTicks)
		r.Ticks = min(r.Ticks, maxFaultTicks)
	} else {
		r = sim.Rates{
			Ticks:          100,
			ElectionTicks:  10,
			HeartbeatTicks: 2,
			DelayMin:       200,
			DelayMax:       2000,
			Ordered:        true,
			Torn:           r.Torn,
		}
	}

	switch {
	case t.check.schedule != nil:
		r.CompactEvery = t.check.snapshotEntries
	case t.Stage < 5: // the stage that introduces snapshots
		r.CompactEvery = 0
	default:
		r.CompactEvery = max(5, r.CompactEvery)
	}

	if t.check.level >= leases {
		r.DriftPercent = 0 // a fast clock would make even a correct node end leases early
	}
	return r
}

// insteadOfCrash maps each kind of crash to a fault that only disconnects the node.
var insteadOfCrash = map[string]string{
	sim.Crash:        sim.Isolate,
	sim.CrashWriting: sim.Isolate,
	sim.CrashElected: sim.IsolateElected,
}

// adjustFaults returns the faults in actions that begin within the given number of ticks. Before stage 4,
// nodes do not persist their state, so each crash is replaced by a network partition.
func (t trial) adjustFaults(actions []sim.Action, ticks int64) (faults []sim.Action) {
	if !t.check.faults {
		return nil
	}

	crashes := 0
	for _, a := range actions {
		if isolate, isCrash := insteadOfCrash[a.Kind]; isCrash {
			crashes++
			if t.Stage < 4 || crashes > maxCrashes {
				a.Kind = isolate
			}
		}
		if a.Kind == sim.SlowDisk {
			a.Arg = min(a.Arg, 20)
		}

		isRequest := slices.Contains([]string{sim.Put, sim.Get, sim.CAS, sim.Transfer}, a.Kind)
		if !isRequest && a.At < ticks*sim.Tick {
			faults = append(faults, a)
		}
	}
	return faults
}

// Clients use only a few keys, so that their requests often conflict.
var (
	keys       = []string{"a", "b", "b/1", "b/2", "c"}
	intervals  = []interval{{"a", "c"}, {"b/", "b0"}, {"b", "\x00"}, {"\x00", "\x00"}, {"b", "b/2"}, backward}
	backward   = interval{"c", "a"} // contains no keys
	everything = node.Request{Op: "range", Key: "\x00", End: "\x00"}
)

type interval struct{ key, end string }

// put returns a put request with a value that has not been used before.
func (r *run) put() node.Request {
	r.values++
	return node.Request{Op: "put", Key: keys[r.values%len(keys)], Value: fmt.Sprint("v", r.values)}
}

// A generator makes up one random request, based on what the clients know so far. Every request has its
// own seed, so that removing a request to minimize a failure does not change the random choices for the
// other requests.
type generator struct {
	*run
	*rand.Rand
}

// pick returns one of the choices at random. Repeating a choice makes it more likely.
func pick[T any](g generator, choices ...T) T { return choices[g.IntN(len(choices))] }

// sometimes decides whether to use a kind of request that belongs to the given level (see check.level).
// It returns true with probability 1/n if the current check includes that level, and false otherwise.
func (g generator) sometimes(level, n int) bool { return g.IntN(n) == 0 && g.check.level >= level }

// draw makes the clients do something at random, which is usually to begin a new request. It uses a.Arg as
// the seed for its random choices.
func (r *run) draw(a sim.Action) {
	g := generator{r, rand.New(rand.NewPCG(a.Arg, 0))}
	to := pick(g, r.members...)
	if r.check.level >= watches && !slices.ContainsFunc(r.open, (*operation).isWatch) {
		r.observe()
	}

	switch {
	case g.sometimes(watches, 6):
		g.changeWatches(to)
	case g.sometimes(retries, 15) && len(r.written) > 0:
		// Deliver a late copy of a write that has already completed.
		if old := pick(g, r.written...); !slices.Contains(r.open, old) {
			r.note(lateCopy, old.request.Client)
			r.attempt(&operation{request: old.request, to: r.leader()})
		}
	default:
		op := r.begin(g.request(), to)
		op.repeat = op.isWrite() && g.sometimes(retries, 6)
	}
}

// observe starts a watch on all keys for the judge's own use. Its events tell r.history when leases end.
func (r *run) observe() {
	watch := node.Request{Op: "watch", Key: "\x00", End: "\x00", Revision: r.history.Head() + 1}
	r.history.observer = r.begin(watch, r.members[0])
}

// changeWatches either moves an open watch to the given member, or begins a new watch there. If many
// watches are already open, changeWatches may close one of them to make room for the new watch.
func (g generator) changeWatches(to *member) {
	open := slices.DeleteFunc(slices.Clone(g.open), func(op *operation) bool { return !op.isWatch() })
	op := pick(g, open...)
	if g.IntN(3) == 0 {
		g.cancel(op)
		op.to = to
		op.due = g.now()
		return
	}

	if len(open) > 3 && op != g.history.observer {
		g.cancel(op)
		g.end(op)
	}
	r := g.onKeys("watch")
	r.Revision = pick(g, 0, 1, g.revision(), g.revision()+2)
	g.begin(r, to)
}

// request returns a random request other than a watch.
func (g generator) request() node.Request {
	switch {
	case g.sometimes(leases, 2):
		return g.leaseRequest()
	case g.sometimes(past, 12):
		const farFuture = 9999
		head := g.history.Head()
		return node.Request{Op: "compact", Revision: pick(g, min(g.revision(), head), head, head/2+1, farFuture)}
	case g.sometimes(txns, 4):
		return g.txn()
	case g.sometimes(ranges, 7):
		return g.onKeys("delete")
	case g.IntN(2) == 0:
		return g.write(pick(g, keys...))
	}

	r := g.read()
	if g.sometimes(past, 3) {
		r.Revision = g.revision()
	}
	r.Serializable = g.sometimes(serializable, 4)
	return r
}

// onKeys returns a request of the given kind for a random key or interval.
func (g generator) onKeys(op string) node.Request {
	r := node.Request{Op: op, Key: pick(g, keys...)}
	span := pick(g, intervals...)
	if g.sometimes(ranges, 2) && (op != "watch" || span != backward) {
		r.Key, r.End = span.key, span.end
	}
	return r
}

// write returns a put of a new value to the given key.
func (g generator) write(key string) node.Request {
	r := g.put()
	r.Key = key
	return r
}

// read returns a range request for the current revision.
func (g generator) read() node.Request {
	r := g.onKeys("range")
	if r.End != "" && g.sometimes(ranges, 3) {
		r.Limit = 1 + g.Int64N(3)
	}
	if r.End != "" && g.sometimes(locks, 2) {
		r.Sort = pick(g, "create", "-create")
		r.MaxCreate = pick(g, 0, g.revision())
	}
	return r
}

// revision returns a random revision close to either the newest revision or the last compacted revision,
// because a store is most likely to be wrong at those boundaries.
func (g generator) revision() int64 {
	nearHead := g.history.Head() + 1 - g.Int64N(8)
	nearCompaction := g.history.compacted(never) - 1 + g.Int64N(3)
	return max(1, pick(g, nearHead, nearCompaction))
}

// txn returns a random transaction with up to two conditions.
func (g generator) txn() node.Request {
	r := node.Request{Op: "txn"}
	for range g.IntN(3) {
		r.Compare = append(r.Compare, g.compare())
	}
	r.Success = g.txnBranch()
	r.Failure = g.txnBranch()
	return r
}

// compare returns a random condition for a transaction. The operand is usually taken from the current
// state of the key, so that the condition has a good chance of being true.
func (g generator) compare() node.Compare {
	c := node.Compare{
		Key:    pick(g, keys...),
		Target: pick(g, node.Targets...),
		Result: pick(g, "=", pick(g, node.Results...)),
	}

	var kv node.KV
	source := pick(g, c.Key, c.Key, "a")
	if found := g.history.read(node.Request{Op: "range", Key: source}); len(found) > 0 {
		kv = found[0]
	}
	switch c.Target {
	case "version":
		c.Number = kv.Version
	case "create":
		c.Number = kv.Create
	case "mod":
		c.Number = kv.Mod
	case "value":
		c.Value = kv.Value
	}
	return c
}

// txnBranch returns up to three operations for a transaction. No two of them write the same key.
func (g generator) txnBranch() (ops []node.Request) {
	writes := []node.Request{
		g.write("a"),
		g.write("b"),
		pick(g, g.write("c"), node.Request{Op: "delete", Key: "c"}),
		pick(g, g.write("b/1"), g.write("b/2"), node.Request{Op: "delete", Key: "b/", End: "b0"}),
	}
	order := g.Perm(len(writes))
	for _, i := range order[:g.IntN(4)] {
		ops = append(ops, pick(g, writes[i], writes[i], g.read()))
	}
	return ops
}

// leaseRequest returns a request that either grants a lease or uses one of the two most recent leases.
func (g generator) leaseRequest() node.Request {
	granted := g.history.granted()
	if len(granted) == 0 || g.IntN(8) == 0 {
		return g.grant(2 + g.Int64N(4))
	}
	id := pick(g, granted[max(0, len(granted)-2):]...)
	if g.IntN(20) == 0 {
		id = 999 // there is no such lease
	}

	put := g.write(pick(g, "c", fmt.Sprint("l/", g.IntN(4))))
	put.Lease = id
	txn := node.Request{Op: "txn", Success: []node.Request{g.write("a"), put}}
	renew := node.Request{Op: "keepalive", Lease: id}
	revoke := node.Request{Op: "revoke", Lease: id}
	return pick(g, put, put, put, txn, renew, renew, renew, renew, renew, revoke)
}

// grant returns a request to grant a lease with the given TTL, using the next unused lease ID.
func (r *run) grant(seconds int64) node.Request {
	return node.Request{Op: "grant", Lease: int64(len(r.history.leases) + 1), TTL: seconds}
}
