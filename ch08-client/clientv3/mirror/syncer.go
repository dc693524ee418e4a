// Package mirror reads all the keys under a prefix, and then every change to them, so that a program can
// maintain a copy in another cluster, a file or a cache.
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
// For example, suppose that SyncBase begins at revision 9, when a=1. While it is reading, another client
// puts a=2 at revision 10. SyncBase still reports a=1, and the first update is a=2, so no change is
// missed or delivered twice.
//
// Both phases depend on the cluster's history. If a revision is compacted before it has been read, the
// error is rpctypes.ErrCompacted, and the program has to start over with a new Syncer. Keys that were
// deleted in the meantime are simply absent from the new SyncBase results, so it is up to the program to
// remove them from its copy, as `etcdctl make-mirror` does.
package mirror

import (
	"cmp"
	"context"

	"insideetcd/ch08-client/clientv3"
)

// Syncer reads the keys under one prefix. Call SyncBase once, drain its channel, and then call SyncUpdates.
type Syncer interface {
	// SyncBase sends the keys as of a single revision, in order and in batches, and then closes the first
	// channel. After that, the second channel delivers the error, if any, and is closed too.
	SyncBase(ctx context.Context) (<-chan *clientv3.GetResponse, chan error)

	// SyncUpdates watches for the changes after the revision at which SyncBase reads. Unless that
	// revision was given to NewSyncer, SyncBase must have found it out first, or SyncUpdates panics.
	SyncUpdates(ctx context.Context) clientv3.WatchChan
}

// batch is the number of keys to read per request. It limits the size of each response.
const batch = 1000

// readAhead is how many batches SyncBase reads before the caller has to receive the first one. As with
// etcd's package, a program with fewer batches than that may wait for the error before it receives any.
const readAhead = 1024

type syncer struct {
	client *clientv3.Client
	prefix string
	rev    int64 // revision at which SyncBase reads, or 0 until it is known
}

// NewSyncer returns a Syncer for the keys that begin with prefix. Its SyncBase method reads the keys as
// of revision rev, or as of the latest revision if rev is 0.
func NewSyncer(c *clientv3.Client, prefix string, rev int64) Syncer {
	return &syncer{client: c, prefix: prefix, rev: rev}
}

func (s *syncer) SyncBase(ctx context.Context) (<-chan *clientv3.GetResponse, chan error) {
	base := make(chan *clientv3.GetResponse, readAhead)
	failed := make(chan error, 1)

	// Fix the revision before returning, because the caller may call SyncUpdates right away.
	from := cmp.Or(s.prefix, "\x00")
	err := s.fixRevision(ctx, from)
	go func() {
		defer close(failed)
		defer close(base)
		if err == nil {
			err = s.read(ctx, from, base)
		}
		if err != nil {
			failed <- err
		}
	}()
	return base, failed
}

// fixRevision sets s.rev to the current revision by reading key, unless s.rev is already set.
func (s *syncer) fixRevision(ctx context.Context, key string) error {
	if s.rev != 0 {
		return nil
	}
	r, err := s.client.Get(ctx, key)
	if err == nil {
		s.rev = r.Header.Revision
	}
	return err
}

// read sends the keys under the prefix to base, one batch at a time. Each batch starts just after the
// last key of the previous one.
func (s *syncer) read(ctx context.Context, from string, base chan<- *clientv3.GetResponse) error {
	end := clientv3.GetPrefixRangeEnd(s.prefix)
	for {
		r, err := s.client.Get(ctx, from, clientv3.WithRange(end), clientv3.WithLimit(batch), clientv3.WithRev(s.rev))
		if err != nil {
			return err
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
		panic("mirror: SyncUpdates was called without a successful SyncBase")
	}
	return s.client.Watch(ctx, s.prefix, clientv3.WithPrefix(), clientv3.WithRev(s.rev+1))
}
