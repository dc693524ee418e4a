// Configwatcher shows how a program can keep its settings in etcd and pick up changes while it runs.
//
//	go run ./final/examples/configwatcher                              run a demo on a temporary cluster
//	go run ./final/examples/configwatcher --endpoints=127.0.0.1:2379   follow /config/ until Ctrl-C
//
// It reads all the settings once, and then watches from the next revision, so that no change is missed or
// applied twice. It validates new settings as a whole before using them, and keeps the old ones if they
// are invalid.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"time"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

const prefix = "/config/"

// settings is a validated configuration.
type settings struct {
	workers  int
	greeting string
}

// parse builds and validates the settings from the values stored under prefix.
func parse(values map[string]string) (s settings, err error) {
	s.workers, err = strconv.Atoi(values["workers"])
	if err != nil || s.workers < 1 {
		return s, fmt.Errorf("workers is %q, but it has to be a number above 0", values["workers"])
	}
	s.greeting = values["greeting"]
	return s, nil
}

// watcher keeps the program's settings in sync with etcd.
type watcher struct {
	client *clientv3.Client
	report func(settings, error) // called with new settings, or with the reason for rejecting them

	inUse  settings
	values map[string]string // the raw values in etcd, which may be invalid
	next   int64             // revision to watch from, or 0 if everything has to be read first
}

// run keeps the settings up to date until ctx is done. If it is called again, it resumes where it left off.
func (w *watcher) run(ctx context.Context) error {
	for ctx.Err() == nil {
		if w.next == 0 {
			if err := w.read(ctx); err != nil {
				return err
			}
		}

		// The client resumes the watch by itself after a broken connection. The loop ends only when ctx is
		// done or the watch fails, for example because the revisions that it needs have been compacted.
		for r := range w.client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(w.next)) {
			switch err := r.Err(); {
			case errors.Is(err, rpctypes.ErrCompacted):
				fmt.Println("   the missed changes are compacted: all settings are read again")
				w.next = 0
			case err != nil:
				return err
			default:
				w.apply(r)
			}
		}
	}
	return ctx.Err()
}

func (w *watcher) read(ctx context.Context) error {
	r, err := w.client.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}

	w.values = map[string]string{}
	for _, kv := range r.Kvs {
		w.values[strings.TrimPrefix(string(kv.Key), prefix)] = string(kv.Value)
	}
	w.next = r.Header.Revision + 1
	w.change()
	return nil
}

// change puts the values last read from etcd into effect, if they are valid. It calls w.report with the
// new settings, or with the reason for rejecting them.
func (w *watcher) change() {
	s, err := parse(w.values)
	if err == nil && s == w.inUse {
		return
	}
	if err == nil {
		w.inUse = s
	}
	w.report(s, err)
}

// apply applies all the events in a watch response, and only then validates the result.
func (w *watcher) apply(r clientv3.WatchResponse) {
	for _, e := range r.Events {
		name := strings.TrimPrefix(string(e.Kv.Key), prefix)
		if e.Type == clientv3.EventTypeDelete {
			delete(w.values, name)
		} else {
			w.values[name] = string(e.Kv.Value)
		}

		// Do not use the revision in the header, which may be ahead of the events delivered so far.
		w.next = e.Kv.ModRevision + 1
	}
	w.change()
}

func main() {
	endpoints := flag.String("endpoints", "", "comma-separated client URLs (default: run a demo on a temporary cluster)")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()

	var err error
	if *endpoints == "" {
		err = story(ctx)
	} else {
		err = follow(ctx, strings.Split(*endpoints, ","))
	}
	if err != nil && ctx.Err() == nil {
		fmt.Fprintln(os.Stderr, "configwatcher:", err)
		os.Exit(1)
	}
}

func follow(ctx context.Context, endpoints []string) error {
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, DialTimeout: 5 * time.Second})
	if err != nil {
		return err
	}
	defer client.Close()
	return (&watcher{client: client, report: printSettings}).run(ctx)
}

func printSettings(s settings, err error) {
	if err != nil {
		fmt.Println("   refused:", err)
		return
	}
	fmt.Printf("   in use: %d workers, greeting %q\n", s.workers, s.greeting)
}
