package embed_test

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/embed"
)

// A program starts a member in its own process, and uses it like any other.
func ExampleStartEtcd() {
	dir, err := os.MkdirTemp("", "embed-")
	if err != nil {
		log.Panic(err)
	}
	defer os.RemoveAll(dir)

	cfg := embed.NewConfig()
	cfg.Dir = dir
	cfg.Logger = slog.New(slog.DiscardHandler)
	anyPort := []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}} // instead of 2379 and 2380
	cfg.ListenClientUrls, cfg.ListenPeerUrls = anyPort, anyPort
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		log.Panic(err)
	}
	defer e.Close()
	select {
	case <-e.ReadyNotify():
	case err := <-e.Err():
		log.Panic(err)
	}

	c, err := clientv3.NewFromURL(e.Clients[0].Addr().String())
	if err != nil {
		log.Panic(err)
	}
	defer c.Close()
	r, err := c.Put(context.Background(), "hello", "world")
	if err != nil {
		log.Panic(err)
	}
	fmt.Println("revision", r.Header.Revision)
	// Output:
	// revision 2
}

// A configuration file uses the names of the etcd command's flags. Anything that it leaves out keeps its
// default.
func ExampleConfigFromFile() {
	dir, err := os.MkdirTemp("", "embed-")
	if err != nil {
		log.Panic(err)
	}
	defer os.RemoveAll(dir)

	path := filepath.Join(dir, "etcd.yaml")
	if err := os.WriteFile(path, []byte("name: m1\nelection-timeout: 2000\n"), 0o600); err != nil {
		log.Panic(err)
	}

	cfg, err := embed.ConfigFromFile(path)
	if err != nil {
		log.Panic(err)
	}
	fmt.Println(cfg.Name, cfg.ElectionMs, cfg.ListenClientUrls[0].String())
	// Output:
	// m1 2000 http://localhost:2379
}
