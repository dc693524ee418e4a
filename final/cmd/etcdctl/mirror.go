package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/clientv3/mirror"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

const (
	mirrorReportEvery = 30 * time.Second
	mirrorRetryPause  = 500 * time.Millisecond

	// mirrorOps and mirrorBytes limit the size of one transaction at the destination. By default, a
	// server accepts at most 128 operations and 1.5 MiB. A write larger than mirrorBytes is sent alone.
	mirrorOps   = 128
	mirrorBytes = 512 << 10

	// mirrorOpOverhead is the most that the encoding adds to the key and value of a write in a batch.
	mirrorOpOverhead = 16
)

func (c *ctl) makeMirrorCommand() *cobra.Command {
	m := &mirrorMaker{copied: map[string]int{}}
	var noPrefix bool

	// The destination's settings start as a copy of the global defaults. Give the copy an empty flag
	// set, because the original set records which flags were given for the source cluster.
	dest := c.globals
	dest.flags = new(pflag.FlagSet)

	cmd := &cobra.Command{
		Use:   "make-mirror DESTINATION",
		Short: "Copy keys to another cluster and keep the copies up to date",
		Long: `Copies all keys, and then every change, until you interrupt it. Every 30 seconds it prints how
many writes it has made. If the source compacts changes that have not been copied yet, all keys are
read again, and keys that have disappeared in the meantime are deleted at the destination too. With
--rev, such a compaction is an error instead. --max-request-bytes and --max-recv-bytes apply to
both clusters.`,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return badArgs("make-mirror takes one destination argument")
			}
			if noPrefix && m.destPrefix != "" {
				return badArgs("`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one")
			}
			if m.destPrefix == "" && !noPrefix {
				m.destPrefix = m.prefix
			}

			dest.dialTimeout = c.globals.dialTimeout
			dest.keepAliveTime = c.globals.keepAliveTime
			dest.keepAliveTimeout = c.globals.keepAliveTimeout
			dest.maxSendBytes = c.globals.maxSendBytes
			dest.maxReceiveBytes = c.globals.maxReceiveBytes
			m.maxBytes = dest.maxSendBytes
			return c.makeMirror(&dest, args[0], m)
		},
	}

	fs := cmd.Flags()
	fs.StringVar(&m.prefix, "prefix", "", "prefix of the keys to mirror")
	fs.StringVar(&m.destPrefix, "dest-prefix", "", "prefix that replaces --prefix at the destination")
	fs.BoolVar(&noPrefix, "no-dest-prefix", false, "strip --prefix from the copied keys")
	fs.StringVar(&dest.cert, "dest-cert", "", "like --cert, for the destination")
	fs.StringVar(&dest.key, "dest-key", "", "like --key, for the destination")
	fs.StringVar(&dest.cacert, "dest-cacert", "", "like --cacert, for the destination")
	fs.StringVar(&dest.user, "dest-user", "", "like --user, for the destination")
	fs.StringVar(&dest.password, "dest-password", "", "like --password, for the destination")
	fs.BoolVar(&dest.insecureTransport, "dest-insecure-transport", true,
		"like --insecure-transport, for the destination")
	fs.Int64Var(&m.firstRev, "rev", 0, "copy only the changes since this revision, instead of all keys")
	fs.IntVar(&m.maxOps, "max-txn-ops", mirrorOps, "send at most this many writes in one transaction")
	return cmd
}

func (c *ctl) makeMirror(dest *globals, destination string, m *mirrorMaker) error {
	from, err := c.globals.client()
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := dest.client(destination)
	if err != nil {
		return err
	}
	defer to.Close()

	// Make sure that both clusters are reachable now, so that a wrong address is noticed. Once the
	// mirror is running, it waits for an unreachable cluster to come back.
	if err := c.awaitCluster(from); err != nil {
		return fmt.Errorf("the source: %w", err)
	}
	if err := c.awaitCluster(to); err != nil {
		return fmt.Errorf("the destination: %w", err)
	}

	m.from, m.to = from, to
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go m.report(ctx)
	return m.run(ctx)
}

// awaitCluster waits until a cluster can serve a read. It gives up after --command-timeout only if the
// user set that flag explicitly (see [firstResponse]).
func (c *ctl) awaitCluster(client *clientv3.Client) error {
	_, err := firstResponse(context.Background(), c, client, func(ctx context.Context) (any, error) {
		return nil, probe(ctx, client)
	})
	return err
}

// A mirrorMaker copies keys from a source cluster to a destination cluster. It works in rounds. Each
// round copies all keys and then watches the source for changes. If the source compacts changes that
// have not been copied yet, a new round begins.
//
// Invariants:
//  1. The destination receives changes in the order in which they happened at the source.
//  2. A key is deleted at the destination only because it was deleted at the source. Keys that other
//     clients wrote to the destination are left alone.
type mirrorMaker struct {
	from, to           *clientv3.Client
	prefix, destPrefix string
	firstRev           int64 // if greater than 1, only changes from this revision on are copied
	maxOps             int   // the maximum number of writes in one transaction
	maxBytes           int   // the size limit for a request, or 0 for the client's default

	written atomic.Int64   // the number of puts and deletes made so far
	copied  map[string]int // for each copied key, the latest round in which it was seen at the source
	round   int            // the current round, counting from 1
}

// report periodically prints the number of writes so far, until ctx is canceled.
func (m *mirrorMaker) report(ctx context.Context) {
	ticker := time.NewTicker(mirrorReportEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			printf("%d\n", m.written.Load())
		}
	}
}

// run mirrors the source until an error occurs or ctx is canceled. If the source compacts changes
// that have not been copied yet, run starts over by copying all keys again. If firstRev is greater
// than 1, run returns the compaction error instead, because the user asked only for changes, not for all keys.
func (m *mirrorMaker) run(ctx context.Context) error {
	if m.firstRev > 1 {
		return m.copyChanges(ctx, mirror.NewSyncer(m.from, m.prefix, m.firstRev-1))
	}

	for {
		err := m.runRound(ctx)
		if !errors.Is(err, rpctypes.ErrCompacted) {
			return err
		}
		printWarning("The source compacted revisions that were not copied yet; reading all keys again.\n")
	}
}

// runRound copies all keys as of one revision, and then every change after that revision.
func (m *mirrorMaker) runRound(ctx context.Context) error {
	m.round++
	source := mirror.NewSyncer(m.from, m.prefix, 0)
	base, failed := source.SyncBase(ctx)
	for r := range base {
		var ops []clientv3.Op
		for _, kv := range r.Kvs {
			ops = append(ops, m.put(kv))
		}
		if err := m.write(ctx, ops); err != nil {
			return err
		}
	}
	if err := <-failed; err != nil {
		return err
	}

	if err := m.deleteGone(ctx); err != nil {
		return err
	}
	return m.copyChanges(ctx, source)
}

func (m *mirrorMaker) copyChanges(ctx context.Context, source mirror.Syncer) error {
	for r := range source.SyncUpdates(ctx) {
		if err := r.Err(); err != nil {
			return err
		}
		if err := m.writeEvents(ctx, r.Events); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// deleteGone deletes from the destination any keys that were copied earlier but were missing when the
// source was last read in full. Such keys must have been deleted at the source, in a revision that was
// compacted before the mirror could see it.
func (m *mirrorMaker) deleteGone(ctx context.Context) error {
	var ops []clientv3.Op
	for key, round := range m.copied {
		if round < m.round {
			ops = append(ops, m.del(key))
		}
	}
	return m.write(ctx, ops)
}

// writeEvents applies events to the destination. All events of one revision go into a single
// transaction if they fit, so that they take effect atomically, as they did at the source.
func (m *mirrorMaker) writeEvents(ctx context.Context, events []*clientv3.Event) error {
	var ops []clientv3.Op
	for i, e := range events {
		if i > 0 && e.Kv.ModRevision != events[i-1].Kv.ModRevision {
			if err := m.write(ctx, ops); err != nil {
				return err
			}
			ops = nil
		}
		if e.Type == clientv3.EventTypeDelete {
			ops = append(ops, m.del(string(e.Kv.Key)))
		} else {
			ops = append(ops, m.put(e.Kv))
		}
	}
	return m.write(ctx, ops)
}

func (m *mirrorMaker) destKey(key string) string {
	return m.destPrefix + strings.TrimPrefix(key, m.prefix)
}

// put returns the operation that writes kv to the destination. It also adds the key to m.copied, noting
// that the key was seen in the current round of copying.
func (m *mirrorMaker) put(kv *mvccpb.KeyValue) clientv3.Op {
	m.copied[string(kv.Key)] = m.round
	return clientv3.OpPut(m.destKey(string(kv.Key)), string(kv.Value))
}

// del removes key from m.copied, and returns the operation that deletes it at the destination.
func (m *mirrorMaker) del(key string) clientv3.Op {
	delete(m.copied, key)
	return clientv3.OpDelete(m.destKey(key))
}

// write sends ops to the destination in order, split into as many transactions as necessary.
func (m *mirrorMaker) write(ctx context.Context, ops []clientv3.Op) error {
	for len(ops) > 0 {
		n := m.batchLen(ops)
		if err := m.commit(ctx, ops[:n]); err != nil {
			if n > 1 {
				err = batchError{err}
			}
			return fmt.Errorf("writing to the destination, starting at key %q: %w", ops[0].KeyBytes(), err)
		}
		m.written.Add(int64(n))
		ops = ops[n:]
	}
	return nil
}

// A batchError is the failure of a transaction with several writes, where smaller ones might succeed.
type batchError struct{ error }

func (e batchError) Unwrap() error { return e.error }

// batchLen returns how many operations at the start of ops fit into one transaction. The first
// operation is always included, however large it is.
func (m *mirrorMaker) batchLen(ops []clientv3.Op) int {
	maxBytes := mirrorBytes
	if m.maxBytes > 0 {
		maxBytes = min(m.maxBytes, mirrorBytes)
	}

	size := 0
	for i, op := range ops {
		size += len(op.KeyBytes()) + len(op.ValueBytes()) + mirrorOpOverhead
		if i > 0 && (i >= m.maxOps || size > maxBytes) {
			return i
		}
	}
	return len(ops)
}

// commit executes ops in one transaction, retrying for as long as the destination is unavailable.
// An attempt that failed may still have taken effect. Retrying is safe anyway, because applying the
// same writes twice in a row results in the same keys and values as applying them once.
func (m *mirrorMaker) commit(ctx context.Context, ops []clientv3.Op) error {
	for {
		_, err := m.to.Txn(ctx).Then(ops...).Commit()
		if !isUnavailable(err) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(mirrorRetryPause):
		}
	}
}

// isUnavailable reports whether err is a temporary failure, after which a retry may succeed.
func isUnavailable(err error) bool {
	if refused, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return refused.Code() == codes.Unavailable
	}
	return status.Code(err) == codes.Unavailable
}
