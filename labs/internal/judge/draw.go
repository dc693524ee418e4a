package judge

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"

	"insideetcd/ch02-raft/sim"
	"insideetcd/final/node"
)

// A level says which requests clients send. Each includes those before it.
const (
	puts = iota
	ranges
	txns
	past
	locks
	retries
	serializable
	watches
	leases
)

const (
	longestFaults = 400 // ticks
	mostCrashes   = 12  // each costs a process
)

// plan returns the case of a seed: the simulator's, without what the stage does not have.
func (t trial) plan(seed uint64) sim.Case {
	c := sim.Draw("own", t.check.nodes[seed%uint64(len(t.check.nodes))], seed)
	drawn, r := c.Actions, &c.Rates
	r.PreVote, r.CheckQuorum, r.LeaseRead, r.LoseTail, r.KeepEvery, r.ApplyMax = false, false, false, false, 0, 0 // the node decides
	r.ElectionTicks, r.HeartbeatTicks, r.Ticks = max(10, r.ElectionTicks), max(2, r.HeartbeatTicks), min(r.Ticks, longestFaults)
	if !t.check.faults {
		*r, drawn = sim.Rates{Ticks: 100, ElectionTicks: 10, HeartbeatTicks: 2, DelayMin: 200, DelayMax: 2000, Ordered: true, Torn: r.Torn}, nil
	}
	if r.CompactEvery = max(5, r.CompactEvery); t.check.schedule != nil {
		r.CompactEvery = t.check.snapshotEntries
	} else if t.Stage < 5 {
		r.CompactEvery = 0
	}
	if t.check.level >= leases {
		r.DriftPercent = 0 // a fast clock would end them early
	}
	c.Actions = t.faults(drawn, r.Ticks)
	random := rand.New(rand.NewPCG(seed, 1))
	for n := 30 + random.IntN(70); n > 0 && t.check.clients > 0; n-- {
		c.Actions = append(c.Actions, sim.Action{At: random.Int64N(r.Ticks * sim.Tick), Kind: sim.Request, Arg: random.Uint64()})
	}
	slices.SortStableFunc(c.Actions, func(a, b sim.Action) int { return cmp.Compare(a.At, b.At) })
	return c
}

// faults returns those of the actions. Before stage 4 no node can come back, so it is cut off instead.
func (t trial) faults(actions []sim.Action, ticks int64) (kept []sim.Action) {
	instead, crashes := map[string]string{sim.Crash: sim.Isolate, sim.CrashWriting: sim.Isolate, sim.CrashElected: sim.IsolateElected}, 0
	for _, a := range actions {
		if kind, isCrash := instead[a.Kind]; isCrash {
			if crashes++; t.Stage < 4 || crashes > mostCrashes {
				a.Kind = kind
			}
		}
		if a.Kind == sim.SlowDisk {
			a.Arg = min(a.Arg, 20)
		}
		if a.At < ticks*sim.Tick && !slices.Contains([]string{sim.Put, sim.Get, sim.CAS, sim.Transfer}, a.Kind) {
			kept = append(kept, a)
		}
	}
	return kept
}

var (
	keys       = []string{"a", "b", "b/1", "b/2", "c"}
	intervals  = [][2]string{{"a", "c"}, {"b/", "b0"}, {"b", "\x00"}, {"\x00", "\x00"}, {"b", "b/2"}, {"c", "a"}}
	everything = node.Request{Op: "range", Key: "\x00", End: "\x00"}
)

// put returns a put of a new value.
func (r *run) put() node.Request {
	r.values++
	return node.Request{Op: "put", Key: keys[r.values%len(keys)], Value: fmt.Sprint("v", r.values)}
}

// drawing makes one request from a random number and from what clients know.
type drawing struct {
	*run
	*rand.Rand
}

func pick[T any](d drawing, from ...T) T { return from[d.IntN(len(from))] }

// sometimes is true one time in n, if the check has that level.
func (d drawing) sometimes(level, n int) bool { return d.IntN(n) == 0 && d.check.level >= level }

// draw lets a client do something.
func (r *run) draw(a sim.Action) {
	d := drawing{r, rand.New(rand.NewPCG(a.Arg, 0))}
	to := pick(d, r.members...)
	if r.check.level >= watches && !slices.ContainsFunc(r.open, (*operation).isWatch) {
		r.observe()
	}
	switch {
	case d.sometimes(watches, 6):
		d.watch(to)
	case d.sometimes(retries, 15) && len(r.written) > 0:
		if old := pick(d, r.written...); !slices.Contains(r.open, old) {
			r.note(lateCopy, old.request.Client)
			r.attempt(&operation{request: old.request, to: r.leader()})
		}
	default:
		op := r.begin(d.request(), to)
		op.repeat = op.isWrite() && d.sometimes(retries, 6)
	}
}

// observe begins the watch of all keys, from which the history learns when leases end.
func (r *run) observe() {
	r.history.observer = r.begin(node.Request{Op: "watch", Key: "\x00", End: "\x00", Revision: r.history.Head() + 1}, r.members[0])
}

// watch begins one, or moves one to another node, or ends one.
func (d drawing) watch(to *member) {
	open := slices.DeleteFunc(slices.Clone(d.open), func(op *operation) bool { return !op.isWatch() })
	op := pick(d, open...)
	if d.IntN(3) == 0 {
		d.cancel(op)
		op.to, op.due = to, d.now()
		return
	}
	if len(open) > 3 && op != d.history.observer {
		d.cancel(op)
		d.end(op)
	}
	r := d.keys("watch")
	r.Revision = pick(d, 0, 1, d.revision(), d.revision()+2)
	d.begin(r, to)
}

func (d drawing) request() node.Request {
	switch {
	case d.sometimes(leases, 2):
		return d.leaseRequest()
	case d.sometimes(past, 12):
		return node.Request{Op: "compact", Revision: pick(d, min(d.revision(), d.history.Head()), d.history.Head(), d.history.Head()/2+1, 9999)}
	case d.sometimes(txns, 4):
		return d.txn()
	case d.sometimes(ranges, 7):
		return d.keys("delete")
	case d.IntN(2) == 0:
		return d.write(pick(d, keys...))
	}
	r := d.read()
	if d.sometimes(past, 3) {
		r.Revision = d.revision()
	}
	r.Serializable = d.sometimes(serializable, 4)
	return r
}

// keys returns a request about one key or an interval.
func (d drawing) keys(op string) node.Request {
	r := node.Request{Op: op, Key: pick(d, keys...)}
	if in := pick(d, intervals...); d.sometimes(ranges, 2) && (op != "watch" || in[0] != "c") {
		r.Key, r.End = in[0], in[1]
	}
	return r
}

func (d drawing) write(key string) node.Request {
	r := d.put()
	r.Key = key
	return r
}

func (d drawing) read() node.Request {
	r := d.keys("range")
	if r.End != "" && d.sometimes(ranges, 3) {
		r.Limit = 1 + d.Int64N(3)
	}
	if r.End != "" && d.sometimes(locks, 2) {
		r.Sort, r.MaxCreate = pick(d, "create", "-create"), pick(d, 0, d.revision())
	}
	return r
}

// revision is one near the newest, or near the last compaction: there a store is most easily wrong.
func (d drawing) revision() int64 {
	return max(1, pick(d, d.history.Head()+1-d.Int64N(8), d.history.compacted(never)-1+d.Int64N(3)))
}

// txn has compares that often hold, and writes no key twice.
func (d drawing) txn() node.Request {
	r := node.Request{Op: "txn"}
	for range d.IntN(3) {
		c, kv := node.Compare{Key: pick(d, keys...), Target: pick(d, node.Targets...), Result: pick(d, "=", pick(d, node.Results...))}, node.KV{}
		if found := d.history.read(node.Request{Op: "range", Key: pick(d, c.Key, c.Key, "a")}); len(found) > 0 {
			kv = found[0]
		}
		if c.Number = map[string]int64{"version": kv.Version, "create": kv.Create, "mod": kv.Mod}[c.Target]; c.Target == "value" {
			c.Value = kv.Value
		}
		r.Compare = append(r.Compare, c)
	}
	for _, branch := range []*[]node.Request{&r.Success, &r.Failure} {
		writes := []node.Request{d.write("a"), d.write("b"), pick(d, d.write("c"), node.Request{Op: "delete", Key: "c"}),
			pick(d, d.write("b/1"), d.write("b/2"), node.Request{Op: "delete", Key: "b/", End: "b0"})}
		for _, i := range d.Perm(len(writes))[:d.IntN(4)] {
			*branch = append(*branch, pick(d, writes[i], writes[i], d.read()))
		}
	}
	return r
}

func (d drawing) leaseRequest() node.Request {
	granted := d.history.granted()
	if len(granted) == 0 || d.IntN(8) == 0 {
		return d.grant(2 + d.Int64N(4))
	}
	id := pick(d, granted[max(0, len(granted)-2):]...)
	if d.IntN(20) == 0 {
		id = 999 // there is no such lease
	}
	put := d.write(pick(d, "c", fmt.Sprint("l/", d.IntN(4))))
	put.Lease = id
	renewal, both := node.Request{Op: "keepalive", Lease: id}, node.Request{Op: "txn", Success: []node.Request{d.write("a"), put}}
	return pick(d, put, put, put, both, renewal, renewal, renewal, renewal, renewal, node.Request{Op: "revoke", Lease: id})
}

func (r *run) grant(seconds int64) node.Request {
	return node.Request{Op: "grant", Lease: int64(len(r.history.leases) + 1), TTL: seconds}
}
