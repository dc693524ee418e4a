// Command v2 exercises the v2 API through the official Go client, go.etcd.io/etcd/client/v2, and prints
// the results. It runs the scenarios named on the command line, or all of them if none is named:
//
//	go run . -endpoint http://127.0.0.1:2379 keys watch
//
// A test in the parent directory builds this command with both the official client and this project's,
// runs each build against Debian's etcd and this project's server, and compares the output with
// transcript.txt.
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

// A scenario exercises one feature of the API.
type scenario struct {
	name string
	play func(*env)
}

// scenarios lists all scenarios. They require a server that no other client is writing to.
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

// play runs one scenario with a new client, and returns the error that aborted it, if any.
func play(endpoint string, sc scenario) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	c, err := client.New(client.Config{Endpoints: []string{endpoint}})
	if err != nil {
		return err
	}

	s := &env{ctx: ctx, endpoint: endpoint, client: c, keys: client.NewKeysAPI(c)}
	defer func() {
		switch why := recover().(type) {
		case nil:
		case aborted:
			err = why.error
		default:
			panic(why)
		}
	}()
	s.begin("/" + sc.name)
	sc.play(s)
	return nil
}
