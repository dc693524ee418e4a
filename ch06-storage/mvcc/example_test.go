package mvcc_test

import (
	"fmt"
	"log"
	"log/slog"
	"os"
	"path/filepath"

	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

// openStore opens a store in a temporary directory, and returns a function that removes it again.
func openStore() (store *mvcc.WatchableStore, cleanup func()) {
	dir, err := os.MkdirTemp("", "mvcc")
	if err != nil {
		log.Fatal(err)
	}
	b, err := backend.Open(backend.Config{Path: filepath.Join(dir, "db")})
	if err != nil {
		log.Fatal(err)
	}
	store, err = mvcc.NewWatchableStore(slog.New(slog.DiscardHandler), b, mvcc.Config{})
	if err != nil {
		log.Fatal(err)
	}
	return store, func() {
		store.Close()
		b.Close()
		os.RemoveAll(dir)
	}
}

// A put does not overwrite anything. The old value can be read and watched until it is compacted.
func Example() {
	dir, err := os.MkdirTemp("", "mvcc")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	b, err := backend.Open(backend.Config{Path: filepath.Join(dir, "db")})
	if err != nil {
		log.Fatal(err)
	}
	defer b.Close()
	store, err := mvcc.NewWatchableStore(slog.New(slog.DiscardHandler), b, mvcc.Config{})
	if err != nil {
		log.Fatal(err)
	}
	defer store.Close()

	for _, value := range []string{"Ada", "Grace"} { // revisions 2 and 3
		txn := store.Write()
		txn.Put([]byte("name"), []byte(value), 0)
		txn.End()
	}

	name := interval.Point([]byte("name"))
	old, err := store.Range(name, mvcc.RangeOptions{Rev: 2})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("read at 2: %s\n", old.KVs[0].Value())

	stream := store.NewWatchStream()
	defer stream.Close()
	if _, err := stream.Watch(name, mvcc.WatchOptions{StartRev: 2}); err != nil {
		log.Fatal(err)
	}
	<-stream.Chan()
	for _, event := range stream.Take()[0].Events {
		fmt.Printf("event of %d: %s\n", event.KV().ModRevision(), event.KV().Value())
	}

	if _, err := store.Compact(3); err != nil {
		log.Fatal(err)
	}
	_, err = store.Range(name, mvcc.RangeOptions{Rev: 2})
	fmt.Println("read at 2:", err)
	// Output:
	// read at 2: Ada
	// event of 2: Ada
	// event of 3: Grace
	// read at 2: mvcc: required revision has been compacted
}

// All changes in a transaction share one revision, and become visible together when it ends.
func ExampleStore_Write() {
	store, cleanup := openStore()
	defer cleanup()

	txn := store.Write()
	defer txn.Abort()
	txn.Put([]byte("fruit/apple"), []byte("red"), 0)
	txn.Put([]byte("fruit/banana"), []byte("yellow"), 0)
	txn.Put([]byte("tool/hammer"), []byte("gray"), 0)
	fmt.Println("revision before End:", store.Rev())
	txn.End()

	// This is the prefix "fruit/", because "0" is the character after "/".
	fruitKeys := interval.New([]byte("fruit/"), []byte("fruit0"))
	result, err := store.Range(fruitKeys, mvcc.RangeOptions{})
	if err != nil {
		log.Fatal(err)
	}
	for _, kv := range result.KVs {
		fmt.Printf("%s is %s since revision %d\n", kv.Key(), kv.Value(), kv.ModRevision())
	}
	// Output:
	// revision before End: 1
	// fruit/apple is red since revision 2
	// fruit/banana is yellow since revision 2
}

// A receiver waits for the stream's channel, and then takes all responses that have arrived.
func ExampleWatchStream() {
	store, cleanup := openStore()
	defer cleanup()

	stream := store.NewWatchStream()
	defer stream.Close()
	jobKeys := interval.New([]byte("job/"), []byte("job0"))
	if _, err := stream.Watch(jobKeys, mvcc.WatchOptions{PrevKV: true}); err != nil {
		log.Fatal(err)
	}

	txn := store.Write()
	txn.Put([]byte("job/1"), []byte("running"), 0)
	txn.End()

	txn = store.Write()
	txn.DeleteRange(interval.Point([]byte("job/1")))
	txn.End()

	<-stream.Chan()
	for _, response := range stream.Take() {
		for _, encoded := range response.Events {
			event, err := encoded.Decode()
			if err != nil {
				panic(err)
			}
			if encoded.IsDelete() {
				fmt.Printf("deleted %s, which was %s\n", event.Kv.Key, event.PrevKv.Value)
			} else {
				fmt.Printf("put %s = %s\n", event.Kv.Key, event.Kv.Value)
			}
		}
	}
	// Output:
	// put job/1 = running
	// deleted job/1, which was running
}
