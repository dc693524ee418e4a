// Undelete restores each deleted key under a prefix, with the value that it had just before its latest deletion.
//
//	undelete --endpoints URLS --prefix P [--since REV] [--from URL] [--write]
//
// Without --write, it only lists what it would restore. Without arguments, it runs a demo on a temporary cluster.
// Like etcdctl, it reads ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY and ETCDCTL_USER (name:password).
//
// Reading the prefix at one old revision is not enough, because the keys may have been deleted at different
// times. The program therefore replays the history with a watch, which reports what each deletion removed.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

const (
	requestTimeout = 5 * time.Second
	bulkTimeout    = 30 * time.Second // for a response that may contain many keys
)

// A deletion is the latest deletion of a key.
type deletion struct {
	revision int64            // 0 if the key still exists in the backup
	old      *mvccpb.KeyValue // nil if a compaction removed the value during the replay
}

// An undeleter reads old values from source and writes them to target. Without --from, they are the same client.
type undeleter struct {
	source, target *clientv3.Client
	prefix         string
	since          int64
	write          bool
	out            io.Writer
}

// run restores or lists the deleted keys. If a key fails, run continues with the others and then returns an error.
func (u *undeleter) run(ctx context.Context) error {
	deletions, err := u.find(ctx)
	if err != nil {
		return fmt.Errorf("reading the history: %w", err)
	}

	failed := 0
	for _, key := range slices.Sorted(maps.Keys(deletions)) {
		if err := u.restore(ctx, key, deletions[key]); err != nil {
			fmt.Fprintf(u.out, "failed: %q: %v\n", key, err)
			failed++
		}
	}

	switch {
	case failed > 0:
		return fmt.Errorf("%d of %d keys failed", failed, len(deletions))
	case len(deletions) == 0:
		fmt.Fprintln(u.out, "No deleted keys were found.")
	case !u.write:
		fmt.Fprintln(u.out, "Nothing was changed. Add --write to restore, and --since REV to omit earlier deletions.")
	}
	return nil
}

// find returns the keys that may need to be restored.
func (u *undeleter) find(ctx context.Context) (map[string]deletion, error) {
	oldest, current, err := u.historyBounds(ctx)
	if err != nil {
		return nil, err
	}
	if oldest > 1 {
		fmt.Fprintf(u.out, "The history begins at revision %d. Earlier values can only be in the log or in a backup.\n",
			oldest)
	}

	deletions, err := u.replay(ctx, max(oldest+1, u.since), current)
	if err != nil || u.source == u.target {
		return deletions, err
	}

	// Any key that still exists in the backup may have been deleted after the backup was taken.
	ctx, cancel := context.WithTimeout(ctx, bulkTimeout)
	defer cancel()
	backup, err := u.source.Get(ctx, u.prefix, clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}
	for _, kv := range backup.Kvs {
		deletions[string(kv.Key)] = deletion{old: kv}
	}
	if u.since > 0 && len(backup.Kvs) > 0 {
		fmt.Fprintln(u.out, "Note that --since does not apply to keys that were deleted after the backup.")
	}
	return deletions, nil
}

// historyBounds returns the oldest and the newest revision that can be read. It finds the oldest by binary search.
func (u *undeleter) historyBounds(ctx context.Context) (oldest, current int64, err error) {
	now, err := count(ctx, u.source, u.prefix, 0)
	if err != nil {
		return 0, 0, err
	}

	low, high := int64(1), now.Header.Revision
	for low < high {
		middle := low + (high-low)/2
		_, err := count(ctx, u.source, u.prefix, middle)
		switch {
		case errors.Is(err, rpctypes.ErrCompacted):
			low = middle + 1
		case err != nil:
			return 0, 0, err
		default:
			high = middle
		}
	}
	return low, now.Header.Revision, nil
}

// replay returns the latest deletion of each key under the prefix, from revision first through revision last.
func (u *undeleter) replay(ctx context.Context, first, last int64) (map[string]deletion, error) {
	deletions := map[string]deletion{}
	if first > last {
		return deletions, nil
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	idle := time.AfterFunc(bulkTimeout, cancel)
	defer idle.Stop()

	// The watch covers all keys, so that every revision has an event and we can tell when we have seen the last
	// one. A watch on the prefix would need progress notifications, which are unreliable in etcd 3.4.23.
	for r := range u.source.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(first), clientv3.WithPrevKV()) {
		if err := r.Err(); err != nil {
			return nil, fmt.Errorf("watching all keys: %w", err)
		}
		idle.Reset(bulkTimeout)

		var reached int64
		for _, e := range r.Events {
			reached = e.Kv.ModRevision
			key := string(e.Kv.Key)
			if e.Type == clientv3.EventTypeDelete && strings.HasPrefix(key, u.prefix) {
				deletions[key] = deletion{revision: reached, old: e.PrevKv}
			}
		}
		if reached >= last {
			return deletions, nil
		}
	}
	return nil, fmt.Errorf("the member stopped sending events before revision %d", last)
}

// restore skips, lists or restores one key, and prints the outcome unless it returns an error.
func (u *undeleter) restore(ctx context.Context, key string, d deletion) error {
	now, err := count(ctx, u.target, key, 0)
	switch {
	case err != nil:
		return err
	case now.Count > 0 && d.revision == 0:
		// The key is in both the backup and the cluster, so there is nothing to report.
	case now.Count > 0:
		fmt.Fprintf(u.out, "skipped, exists: %q\n", key)
	case d.old == nil:
		return errors.New("its value has just been compacted, so it needs a backup (--from)")
	case d.old.Lease != 0:
		// Without its lease, a lock or a service's registration would never expire.
		fmt.Fprintf(u.out, "skipped, had a lease: %q\n", key)
	case !u.write && d.revision == 0:
		fmt.Fprintf(u.out, "would restore: %q (deleted after the backup)\n", key)
	case !u.write:
		fmt.Fprintf(u.out, "would restore: %q (deleted at revision %d)\n", key, d.revision)
	default:
		created, err := u.create(ctx, key, string(d.old.Value))
		if err != nil {
			return err
		}
		if created {
			fmt.Fprintf(u.out, "restored: %q\n", key)
		} else {
			fmt.Fprintf(u.out, "skipped, exists: %q\n", key)
		}
	}
	return nil
}

// create writes a key that the caller has just found absent. It returns false if another client wrote it first.
func (u *undeleter) create(ctx context.Context, key, value string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	absent := clientv3.Compare(clientv3.CreateRevision(key), "=", 0)
	txn, err := u.target.Txn(ctx).If(absent).Then(clientv3.OpPut(key, value)).Commit()
	if err == nil {
		return txn.Succeeded, nil
	}
	if !errors.Is(err, rpctypes.ErrRequestTooLarge) {
		return false, err
	}

	// A plain put is smaller than a transaction, but it can overwrite another client's write. We look for a
	// previous value in a separate request, because even WithPrevKV could push the put over the limit.
	put, err := u.target.Put(ctx, key, value)
	if err != nil {
		return false, err
	}
	before := put.Header.Revision - 1
	previous, err := count(ctx, u.target, key, before)
	if err != nil {
		return false, fmt.Errorf("written, but could not check for a concurrent write: %w", err)
	}
	if previous.Count > 0 {
		return false, fmt.Errorf("overwrote a concurrent write, which etcdctl get --rev=%d shows", before)
	}
	return true, nil
}

// count asks whether key exists at a revision, without fetching its value. Revision 0 means the current one.
func count(ctx context.Context, client *clientv3.Client, key string, revision int64) (*clientv3.GetResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return client.Get(ctx, key, clientv3.WithRev(revision), clientv3.WithCountOnly())
}

// connect returns a client that is configured by etcdctl's variables, after checking that it can read key.
func connect(ctx context.Context, endpoints, key string) (client *clientv3.Client, err error) {
	cfg := clientv3.Config{
		Endpoints:          strings.Split(endpoints, ","),
		DialTimeout:        requestTimeout,
		MaxCallSendMsgSize: math.MaxInt32, // The server decides what is too large.
		ExplainErrors:      true,
	}
	cfg.Username, cfg.Password, _ = strings.Cut(os.Getenv("ETCDCTL_USER"), ":")
	if cfg.Username != "" && cfg.Password == "" {
		return nil, errors.New("ETCDCTL_USER must have the form name:password")
	}

	files := transport.TLSInfo{
		TrustedCAFile: os.Getenv("ETCDCTL_CACERT"),
		CertFile:      os.Getenv("ETCDCTL_CERT"),
		KeyFile:       os.Getenv("ETCDCTL_KEY"),
	}
	if files.TrustedCAFile != "" || files.CertFile != "" || files.KeyFile != "" {
		cfg.TLS, err = files.ClientConfig()
		if err != nil {
			return nil, err
		}
	}

	client, err = clientv3.New(cfg)
	if err != nil {
		return nil, err
	}
	if _, err := count(ctx, client, key, 0); err != nil {
		client.Close()
		return nil, err
	}
	return client, nil
}

// command runs the program with the given command-line arguments.
func command(ctx context.Context, out io.Writer, args ...string) (err error) {
	u := &undeleter{out: out}
	flags := flag.NewFlagSet("undelete", flag.ExitOnError)
	endpoints := flags.String("endpoints", "", "comma-separated client `URLs` of the cluster")
	from := flags.String("from", "", "read the old values from this `URL` of a member restored from a backup")
	flags.StringVar(&u.prefix, "prefix", "", "restore the keys that begin with this prefix")
	flags.Int64Var(&u.since, "since", 0, "leave out deletions before this `revision`")
	flags.BoolVar(&u.write, "write", false, "restore the keys instead of listing them")
	_ = flags.Parse(args) // Parse exits if it fails.
	if *endpoints == "" || u.prefix == "" || flags.NArg() > 0 {
		return errors.New("usage: undelete --endpoints URLS --prefix P [--since REV] [--from URL] [--write]")
	}

	u.target, err = connect(ctx, *endpoints, u.prefix)
	if err != nil {
		return fmt.Errorf("connecting to %s: %w", *endpoints, err)
	}
	defer u.target.Close()

	u.source = u.target
	if *from != "" {
		u.source, err = connect(ctx, *from, u.prefix)
		if err != nil {
			return fmt.Errorf("connecting to %s: %w", *from, err)
		}
		defer u.source.Close()
	}
	return u.run(ctx)
}

func main() {
	var err error
	if len(os.Args) == 1 {
		err = story(context.Background())
	} else {
		err = command(context.Background(), os.Stdout, os.Args[1:]...)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "undelete:", err)
		os.Exit(1)
	}
}
