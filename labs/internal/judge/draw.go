package judge

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"insideetcd/labs/own/node"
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

// Clients use only a few keys, so that their requests often conflict.
var (
	keys      = []string{"a", "b", "b/1", "b/2", "c"}
	intervals = []interval{
		{"a", "c"}, {"b/", "b0"}, {"b", "\x00"}, {"\x00", "\x00"},
		{"b", "b/2"}, {"b", "b"}, backward,
	}
	backward   = interval{"c", "a"} // contains no keys
	everything = node.Request{Op: "range", Key: "\x00", End: "\x00"}
)

// oddTexts are keys and values that many languages sort, escape or measure differently from UTF-8 bytes, or mistake
// for something other than text.
var oddTexts = []string{"b/～", "b/😀", "b/é", "b/10", "B", "9", "10", "__proto__", "b \"\\\n"}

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
func pick[T any](g interface{ IntN(int) int }, choices ...T) T { return choices[g.IntN(len(choices))] }

func (g generator) oneIn(n int) bool { return g.IntN(n) == 0 }

// sometimes decides whether to use a kind of request that belongs to the given level (see check.level).
// It returns true with probability 1/n if the current check includes that level, and false otherwise.
func (g generator) sometimes(level, n int) bool { return g.oneIn(n) && g.check.level >= level }

// sendRandom makes the clients do something at random, which is usually to send a new request to the given member.
func (d *director) sendRandom(to *member) {
	pending := d.pending()
	if !d.check.faults && len(pending) >= d.check.clients {
		d.finishRequests()
	}

	switch {
	case d.check.faults && d.IntN(d.check.clients) < len(pending)-1:
		op := pick(d, pending...)
		d.cancel(op)
		op.to = to
		d.attempt(op)
	case d.sometimes(watches, 6):
		d.changeWatches(pick(d, d.members...))
	case d.sometimes(retries, 12) && len(d.written) > 0:
		// Deliver a late copy of a write that has already completed.
		if old := pick(d, d.written...); !slices.Contains(d.open, old) {
			d.note(lateCopy, old.request.Client)
			d.attempt(&operation{request: old.request, to: to})
		}
	default:
		op := d.begin(d.request(), to)
		op.repeat = op.isWrite() && d.sometimes(retries, 6)
		op.pinned = d.check.faults // The search decides when and where to retry.
		d.attempt(op)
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

// farFuture is a revision that no run reaches.
const farFuture = 9999

// request returns a random request other than a watch.
func (g generator) request() node.Request {
	switch {
	case g.sometimes(leases, 2):
		return g.leaseRequest()
	case g.sometimes(past, 12):
		head := g.history.Head()
		future := g.history.Highest() + 1 + g.Int64N(3)
		if g.check.level >= watches { // The judge's own watch must not lose revisions that it has not seen yet.
			future = farFuture
		}
		return node.Request{Op: "compact", Revision: pick(g, min(g.revision(), head), head, head/2+1, future)}
	case g.sometimes(txns, 4):
		return g.txn()
	case g.sometimes(ranges, 7):
		return g.onKeys("delete")
	case g.IntN(2) == 0:
		return g.write(g.key())
	}

	r := g.read()
	if g.sometimes(past, 3) {
		r.Revision = g.revision()
	}
	r.Serializable = g.sometimes(serializable, 4)
	return r
}

// key returns a random key. A third of the runs use odd keys too, except in the very first check.
func (g generator) key() string {
	if g.wantsUnusualText() {
		return pick(g, oddTexts...)
	}
	return pick(g, keys...)
}

func (g generator) wantsUnusualText() bool { return g.plan.Seed%3 == 0 && g.sometimes(ranges, 2) }

// onKeys returns a request of the given kind for a random key or interval.
func (g generator) onKeys(op string) node.Request {
	r := node.Request{Op: op, Key: g.key()}
	span := pick(g, intervals...)
	if g.sometimes(ranges, 2) && (op != "watch" || span != backward && span.key != span.end) {
		r.Key, r.End = span.key, span.end
	}
	return r
}

// write returns a put of a new value to the given key.
func (g generator) write(key string) node.Request {
	r := g.put()
	r.Key = key
	switch {
	case g.wantsUnusualText():
		r.Value = pick(g, "", pick(g, oddTexts...), pick(g, oddTexts...))
	case g.Stage >= 4 && g.check.faults && g.plan.Seed%5 < 2 && g.oneIn(3):
		r.Value += strings.Repeat(".", 1100) // A power failure can lose a sector in the middle of this value.
	}
	return r
}

// read returns a range request for the current revision.
func (g generator) read() node.Request {
	r := g.onKeys("range")
	if r.End != "" && g.sometimes(ranges, 3) {
		r.Limit = 1 + g.Int64N(3)
	}
	if r.End != "" && g.sometimes(locks, 2) {
		r.Sort = pick(g, "create", "-create", "")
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
		Key:    g.key(),
		Target: pick(g, node.Targets...),
		Result: pick(g, "=", pick(g, node.Results...)),
	}

	var kv node.KV
	source := pick(g, c.Key, g.key())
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
		if g.wantsUnusualText() {
			c.Value = pick(g, oddTexts...)
		}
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
	const missing = 999 // There is no lease with this ID.
	granted := g.history.granted()
	if len(granted) == 0 || g.oneIn(6) {
		return g.grant(2 + g.Int64N(4))
	}
	id := pick(g, granted[max(0, len(granted)-2):]...)
	if g.oneIn(20) {
		id = missing
	}

	put := g.write(pick(g, "c", "b", "b/1", "l/1", "l/2"))
	put.Lease = id
	txn := node.Request{Op: "txn", Success: []node.Request{g.write("a"), put}}
	txn.Failure = []node.Request{{Op: "put", Key: "a", Lease: missing}} // This does no harm, because it does not run.
	renew := node.Request{Op: "keepalive", Lease: id}
	revoke := node.Request{Op: "revoke", Lease: id}
	return pick(g, put, put, put, put, txn, renew, renew, renew, revoke)
}

// grant returns a request to grant a lease with the given TTL, using the next unused lease ID.
func (r *run) grant(seconds int64) node.Request {
	return node.Request{Op: "grant", Lease: int64(len(r.history.leases) + 1), TTL: seconds}
}
