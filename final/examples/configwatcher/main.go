// Configwatcher is a program whose settings are in etcd and change while it runs.
//
//	go run ./final/examples/configwatcher                              a demonstration with its own cluster
//	go run ./final/examples/configwatcher --endpoints=127.0.0.1:2379   follows /config/ there, until Ctrl-C
//
// It reads all settings once, and then watches from the revision after that response, so that no change
// is lost or applied twice. New settings are checked together BEFORE the program uses them. If they
// are invalid, it keeps the old ones.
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

// settings are the checked settings of the program.
type settings struct {
	workers  int
	greeting string
}

// parse checks the values of all keys below prefix.
func parse(values map[string]string) (s settings, err error) {
	s.workers, err = strconv.Atoi(values["workers"])
	if err != nil || s.workers < 1 {
		return s, fmt.Errorf("workers is %q, but it has to be a number above 0", values["workers"])
	}
	s.greeting = values["greeting"]
	return s, nil
}

// watcher keeps settings up to date.
type watcher struct {
	client *clientv3.Client
	report func(settings, error) // new settings, or the reason for refusing them

	inUse  settings
	values map[string]string // as in etcd
	next   int64             // the first revision that was not read; 0: read everything
}

// run follows the settings until ctx ends. When it is called again, it continues there.
func (w *watcher) run(ctx context.Context) error {
	for ctx.Err() == nil {
		if w.next == 0 {
			if err := w.read(ctx); err != nil {
				return err
			}
		}
		// The watch continues after broken connections and on other members. It ends with ctx, or when
		// the revisions that it needs are compacted.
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

// change uses the settings that are in etcd now, if they are valid.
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

// apply applies the changes of one or several revisions as one step.
func (w *watcher) apply(r clientv3.WatchResponse) {
	for _, e := range r.Events {
		name := strings.TrimPrefix(string(e.Kv.Key), prefix)
		if e.Type == clientv3.EventTypeDelete {
			delete(w.values, name)
		} else {
			w.values[name] = string(e.Kv.Value)
		}
	}
	w.next = r.Header.Revision + 1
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
