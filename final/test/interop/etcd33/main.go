// Command etcd33 is the book's etcd, version 3.3.8, built from its unmodified source with today's Go.
//
// It is for reading and debugging only. Its libraries are old enough to have known vulnerabilities, so never
// let it listen on anything but loopback, which is its default. Keep nothing of value in it, because any web
// page that is open on the same machine can write keys and add members. To run a cluster of it:
//
//	go run ./final/cmd/cluster -use book
//
// That command builds it with coverage counters, and passes "-counters ADDRESS FOLDER" before etcd's flags.
package main

import (
	"errors"
	"log"
	"net/http"
	"os"
	"runtime/coverage"
	"slices"

	"github.com/coreos/etcd/etcdmain"
)

func main() {
	if len(os.Args) > 3 && os.Args[1] == "-counters" {
		go serveCounters(os.Args[2], os.Args[3])
		os.Args = slices.Delete(os.Args, 1, 4)
	}
	etcdmain.Main()
}

// serveCounters saves the coverage counters in a folder and resets them, whenever a DELETE request arrives at
// address.
func serveCounters(address, folder string) {
	mux := http.NewServeMux()
	mux.HandleFunc("DELETE /", func(w http.ResponseWriter, _ *http.Request) {
		err := errors.Join(
			os.MkdirAll(folder, 0o700),
			coverage.WriteMetaDir(folder),
			coverage.WriteCountersDir(folder),
			coverage.ClearCounters(),
		)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	log.Print(http.ListenAndServe(address, mux))
}
