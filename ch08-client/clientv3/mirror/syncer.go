// Package mirror reads all keys below a prefix, and then every change of them, so that a
// program can keep a copy somewhere else: another cluster, a file, a cache.
//
//	s := mirror.NewSyncer(client, "app/", 0)
//	base, failed := s.SyncBase(ctx)
//	for r := range base {                 // the keys as they were at one revision
//		for _, kv := range r.Kvs { … }
//	}
//	if err := <-failed; err != nil { … }
//	for r := range s.SyncUpdates(ctx) {   // every change after that revision
//		for _, e := range r.Events { … }
//	}
//
// A worked example. The store is at revision 9 when SyncBase begins; a=1 and b=1. During the read a
// client puts a=2 at revision 10. The base still has a=1, and the first update is a=2: no change is
// missing, and none is sent twice.
//
// Limits: both parts need the history. If the cluster compacts revision 9 before the base is read, or
// a change before it is sent, the error is ErrCompacted and a new Syncer is needed. Keys that were
// deleted in between are missing from the new base. `etcdctl make-mirror` shows how to delete them
// from the copy.
package mirror

import (
	"context"

	"insideetcd/ch08-client/clientv3"
)

// Syncer reads one prefix, once: SyncBase to its end, then SyncUpdates.
type Syncer interface {
	// SyncBase sends the keys of one revision in order, in batches. The first channel is closed after
	// the last batch. The second one then delivers the error, if there is one, such as
	// rpctypes.ErrCompacted, and is closed. The end of ctx is not an error.
	SyncBase(ctx context.Context) (<-chan *clientv3.GetResponse, chan error)
	// SyncUpdates watches from the revision after that of the base. If NewSyncer was given no
	// revision, it panics before SyncBase has ended.
	SyncUpdates(ctx context.Context) clientv3.WatchChan
}

// batch is the number of keys in one read, which limits the memory for a response.
const batch = 1000

type syncer struct {
	client *clientv3.Client
	prefix string
	rev    int64 // of the base; 0 until it is known
}

// NewSyncer returns a Syncer of the keys that begin with prefix, at revision rev; 0 is the newest.
func NewSyncer(c *clientv3.Client, prefix string, rev int64) Syncer {
	return &syncer{client: c, prefix: prefix, rev: rev}
}

func (s *syncer) SyncBase(ctx context.Context) (<-chan *clientv3.GetResponse, chan error) {
	base := make(chan *clientv3.GetResponse, 1)
	failed := make(chan error, 1)
	go func() {
		defer close(failed)
		defer close(base)
		if err := s.read(ctx, base); err != nil && ctx.Err() == nil {
			failed <- err
		}
	}()
	return base, failed
}

// read sends the batches. Each begins after the last key of the previous one.
func (s *syncer) read(ctx context.Context, base chan<- *clientv3.GetResponse) error {
	from, end := s.prefix, clientv3.GetPrefixRangeEnd(s.prefix)
	if from == "" {
		from = "\x00"
	}
	for {
		r, err := s.client.Get(ctx, from, clientv3.WithRange(end), clientv3.WithLimit(batch), clientv3.WithRev(s.rev))
		if err != nil {
			return err
		}
		if s.rev == 0 {
			s.rev = r.Header.GetRevision()
		}
		select {
		case base <- r:
		case <-ctx.Done():
			return ctx.Err()
		}
		if !r.More {
			return nil
		}
		from = string(r.Kvs[len(r.Kvs)-1].Key) + "\x00"
	}
}

func (s *syncer) SyncUpdates(ctx context.Context) clientv3.WatchChan {
	if s.rev == 0 {
		panic("mirror: SyncUpdates was called before SyncBase had finished")
	}
	return s.client.Watch(ctx, s.prefix, clientv3.WithPrefix(), clientv3.WithRev(s.rev+1))
}
