// Command v2 uses the v2 API through the official Go client, go.etcd.io/etcd/client/v2, and prints
// the results:
//
//	go run . -endpoint http://127.0.0.1:2379 keys watch     (no names: all uses)
//
// The test of the parent directory builds it with the official client and with this project's, and
// compares the output on both servers with transcript.txt.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	client "go.etcd.io/etcd/client/v2"
)

// use is a part of the program that uses one feature of the API.
type scenario struct {
	name string
	play func(*env)
}

// uses are all parts. They need a server without other writers.
var scenarios = []scenario{
	{"keys", keys},
	{"directories", directories},
	{"conditions", conditions},
	{"refused", refused},
	{"expiry", expiry},
	{"watch", watch},
	{"outdated", outdated},
	{"members", members},
	{"accounts", accounts},
}

func main() {
	endpoint := flag.String("endpoint", "http://127.0.0.1:2379", "client URL of a server with --enable-v2")
	flag.Parse()
	for _, sc := range scenarios {
		if flag.NArg() > 0 && !slices.Contains(flag.Args(), sc.name) {
			continue
		}
		fmt.Printf("# %s\n", sc.name)
		if err := play(*endpoint, sc); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", sc.name, err)
			os.Exit(1)
		}
	}
}

func play(endpoint string, sc scenario) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	c, err := client.New(client.Config{Endpoints: []string{endpoint}})
	if err != nil {
		return err
	}
	s := &env{ctx: ctx, endpoint: endpoint, client: c, keys: client.NewKeysAPI(c)}
	defer func() {
		if why, ok := recover().(aborted); ok {
			err = why.error
		}
	}()
	s.begin("/" + sc.name)
	sc.play(s)
	return nil
}
