package storm

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

const (
	// The clients use only a few keys, so that their requests conflict.
	keyPrefix = "key/"
	keyCount  = 10

	// retryDelay keeps a client from spinning while its member is down.
	retryDelay = 30 * time.Millisecond
)

// kinds describes each kind of client, by name. Readers and writers are separate clients, so that a
// member keeps receiving reads even when all of its writers are blocked. That is when a stale read is
// most likely.
var kinds = map[string]struct {
	act       func(*client, context.Context) // called in a loop
	perMember int                            // the number of such clients for each member
}{
	"put":     {(*client).put, 2},
	"txn":     {(*client).txn, 2},
	"get":     {(*client).get, 1},
	"watch":   {(*client).watch, 1},
	"lease":   {(*client).lease, 3},
	"regrant": {(*client).regrant, 1},
	"lock":    {(*client).lock, 1},
	"v2":      {(*client).v2, 1},
}

// ClientNames lists the kinds of clients that Config.Clients may contain.
var ClientNames = slices.Sorted(maps.Keys(kinds))

// A client sends random requests, one at a time.
type client struct {
	*storm
	*rand.Rand
	home *member // the member to which the client sends most of its requests
}

// numberedClient returns a client whose home member and random choices depend on its number.
func (s *storm) numberedClient(seed uint64, number int) *client {
	return &client{s, rand.New(rand.NewPCG(seed, uint64(number))), s.members[number%len(s.members)]}
}

// startClients starts the clients for one round. They run until stop is called.
func (s *storm) startClients(ctx context.Context, seed uint64) (stop func()) {
	var all []func(context.Context)
	add := func(act func(*client, context.Context)) {
		number := len(all) + 1 // 0 stands for the storm itself
		c := s.numberedClient(seed, number)
		all = append(all, func(ctx context.Context) {
			act(c, context.WithValue(ctx, clientNumber{}, number))
			sleep(ctx, c.upTo(s.Pause))
		})
	}

	for _, name := range s.Clients {
		for range kinds[name].perMember * len(s.members) {
			add(kinds[name].act)
		}
	}
	if s.Auth {
		add((*client).auth)
	}
	return repeat(ctx, all)
}

// uniqueValue returns a value that has not been used before. The checker relies on values being unique
// to tell which put caused an event.
func (s *storm) uniqueValue() string { return fmt.Sprintf("%-*d", s.ValueBytes, s.serial.Add(1)) }

// oneIn returns true with a probability of 1/n.
func (c *client) oneIn(n int) bool { return c.IntN(n) == 0 }

// upTo returns a random duration below d.
func (c *client) upTo(d time.Duration) time.Duration { return time.Duration(c.Int64N(int64(d))) }

// key returns one of the clients' keys at random.
func (c *client) key() string { return keyNumber(c.IntN(keyCount)) }

func keyNumber(n int) string { return keyPrefix + string(rune('a'+n)) }

// via returns the library client for the next request. That is usually the one for the home member.
func (c *client) via() *clientv3.Client {
	if c.oneIn(4) {
		return c.roaming
	}
	return c.home.Client
}

// ask calls send with a timeout, and pauses if it fails. Occasionally the timeout is very short, so that
// some requests have an unknown outcome even when there is no fault. Sometimes it is so long that the
// server's own timeout comes first.
func (c *client) ask(ctx context.Context, send func(context.Context) error) error {
	timeout := 700 * time.Millisecond
	switch {
	case c.oneIn(100):
		timeout = c.upTo(2 * time.Millisecond)
	case c.oneIn(5):
		timeout = 8 * time.Second
	}
	attempt, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	err := send(attempt)
	if err != nil {
		sleep(ctx, retryDelay)
	}
	return err
}

// errorOf discards the response of a call, which the history records anyway.
func errorOf[Response any](_ Response, err error) error { return err }

// do is like ask, for an operation on keys.
func (c *client) do(ctx context.Context, op clientv3.Op) (response clientv3.OpResponse, err error) {
	err = c.ask(ctx, func(ctx context.Context) (err error) {
		response, err = c.via().Do(ctx, op)
		return err
	})
	return response, err
}

// read returns the current version of a key. It returns nil if the key does not exist or the request fails.
func (c *client) read(ctx context.Context, key string) *mvccpb.KeyValue {
	response, err := c.do(ctx, clientv3.OpGet(key))
	if err != nil || len(response.Get().Kvs) == 0 {
		return nil
	}
	return response.Get().Kvs[0]
}

// put writes a random key, or sometimes deletes one.
func (c *client) put(ctx context.Context) {
	switch c.IntN(5) {
	case 0:
		c.do(ctx, clientv3.OpDelete(c.key(), clientv3.WithPrevKV()))
	case 1, 2:
		c.do(ctx, clientv3.OpPut(c.key(), c.uniqueValue(), clientv3.WithPrevKV()))
	default:
		c.do(ctx, clientv3.OpPut(c.key(), c.uniqueValue()))
	}
}

// txn reads a key, and then sends a transaction that checks whether the key has changed since. If it has
// not, the transaction overwrites the key and deletes the next two keys. Otherwise it reads the key again.
func (c *client) txn(ctx context.Context) {
	n := c.IntN(keyCount)
	key := keyNumber(n)
	unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", c.read(ctx, key).GetModRevision())
	deleteNextTwo := clientv3.OpDelete(keyNumber(n+1), clientv3.WithRange(keyNumber(n+3)))

	c.do(ctx, clientv3.OpTxn(
		[]clientv3.Cmp{unchanged},
		[]clientv3.Op{clientv3.OpPut(key, c.uniqueValue()), deleteNextTwo},
		[]clientv3.Op{clientv3.OpGet(key)}))
}

// get reads one key or all of them. The read may be serializable, for a past revision, or part of a transaction.
func (c *client) get(ctx context.Context) {
	key, revision := c.key(), int64(0)
	var options []clientv3.OpOption
	if c.oneIn(3) {
		options = append(options, clientv3.WithSerializable())
	}
	if c.oneIn(3) {
		key, options = keyPrefix, append(options, clientv3.WithPrefix())
	}
	if c.oneIn(4) {
		revision = c.pastRevision()
	}
	op := clientv3.OpGet(key, append(options, clientv3.WithRev(revision))...)
	if len(options) == 0 && revision == 0 && c.oneIn(2) {
		op = clientv3.OpTxn(nil, []clientv3.Op{op}, nil)
	}
	_, err := c.do(ctx, op)

	// The checker ignores failed reads, so check here that a "compacted" error is justified.
	compacted, _ := c.history.revisions()
	if errors.Is(err, rpctypes.ErrCompacted) && (revision == 0 || revision >= compacted) {
		c.history.report(Violation{Rule: "linearizable", revision: revision},
			"a read at revision %d failed with %q, but the last compaction was at revision %d", revision, err, compacted)
	}
}

// pastRevision returns a past revision to read at or to watch from. It is either a random recent
// revision or the exact revision of a recent compaction, a boundary that a store can easily get wrong.
func (c *client) pastRevision() int64 {
	compacted, head := c.history.revisions()
	if c.oneIn(2) && compacted > max(0, head-3000) {
		return compacted
	}
	return max(1, head-c.Int64N(500))
}

// A nodeV2 is a version of a key in the v2 API. The zero value stands for a key that does not exist.
type nodeV2 struct {
	Value         string
	ModifiedIndex uint64
}

// v2 either sets a key through the v2 API, or reads that key with a quorum read. The checker's model does
// not cover v2, so the client checks the response itself. It compares the returned version of the key with
// the last version that was seen before the request was sent. A write must return a newer version, and a
// read must return the same version or a newer one.
func (c *client) v2(ctx context.Context) {
	sleep(ctx, c.upTo(20*time.Millisecond))
	method := http.MethodPut
	if c.oneIn(2) {
		method = http.MethodGet
	}

	before := c.lastV2.Load()
	got, err := c.sendV2(ctx, c.home, method)
	if err != nil {
		return
	}

	isValid := before == nil || got.ModifiedIndex > before.ModifiedIndex || (method == http.MethodGet && got == *before)
	if !isValid {
		c.history.report(Violation{Rule: "v2", Member: c.home.Name},
			"%s returned %+v after a client had already seen %+v", method, got, *before)
		return
	}
	c.lastV2.CompareAndSwap(before, &got) // if another client stored a version first, that version is good enough
}

// sendV2 reads or sets the key that the v2 clients share, depending on the HTTP method, and returns the
// key's version.
func (s *storm) sendV2(ctx context.Context, m *member, method string) (nodeV2, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	url := fmt.Sprintf("%s/v2/keys/storm?quorum=true&value=%d", m.ClientURL, s.serial.Add(1))
	request, _ := http.NewRequestWithContext(ctx, method, url, nil) // the method and the URL are valid
	response, err := s.web.Do(request)
	if err != nil {
		return nodeV2{}, err
	}
	defer response.Body.Close()

	const keyNotFound = 100
	var body struct {
		Node      nodeV2
		ErrorCode int
	}
	err = json.NewDecoder(response.Body).Decode(&body)
	if err == nil && response.StatusCode >= 300 && body.ErrorCode != keyNotFound {
		err = errors.New(response.Status)
	}
	return body.Node, err
}
