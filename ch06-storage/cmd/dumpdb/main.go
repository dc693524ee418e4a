// Dumpdb shows the content of a database of version 3, the file member/snap/db of a data
// directory, or of a snapshot: each bucket, decoded.
//
//	go run ./ch06-storage/cmd/dumpdb [flags] FILE|DIRECTORY
//
//	-bucket NAME     only this bucket
//	-key KEY         the history of one key
//	-limit N         at most N pairs of a bucket; 0 is all
//	-bytes           also the bytes on disk, field by field
//	-wait DURATION   how long to wait for a server to close the file
//
// The file is only read: nothing is repaired, compacted or committed. Hashes of passwords are
// never shown. A server locks its file while it runs; stop it, or take a snapshot.
//
// Where to read: main.go (arguments and file), dump.go (buckets, and the history of one key),
// pairs.go (the pairs of each bucket), layout.go (-bytes).
package main

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"insideetcd/ch06-storage/backend"

	bolt "go.etcd.io/bbolt"
)

func main() { os.Exit(run(os.Args[1:], os.Stdout, os.Stderr)) }

// run returns the exit status: 0; 1 if the file cannot be read or has pairs that cannot be
// decoded; 2 if the arguments are wrong.
func run(args []string, out, errOut io.Writer) int {
	flags := flag.NewFlagSet("dumpdb", flag.ContinueOnError)
	flags.SetOutput(errOut)
	flags.Usage = func() {
		fmt.Fprintln(errOut, "usage: dumpdb [flags] FILE|DIRECTORY\n\nShows what is in a database of version 3. The file is only read.")
		flags.PrintDefaults()
	}
	d := &dump{out: out}
	flags.StringVar(&d.bucket, "bucket", "", "show only the bucket `NAME`")
	flags.StringVar(&d.key, "key", "", "show the history of `KEY`")
	flags.IntVar(&d.limit, "limit", 100, "show at most `N` pairs of a bucket; 0 is all")
	flags.BoolVar(&d.bytes, "bytes", false, "also show what is on disk, field by field")
	wait := flags.Duration("wait", backend.DefaultLockTimeout, "wait so `LONG` for a server to let the file go")
	if err := flags.Parse(args); errors.Is(err, flag.ErrHelp) {
		return 0
	} else if err != nil {
		return 2
	}
	if flags.NArg() != 1 {
		flags.Usage()
		return 2
	}
	if err := d.show(flags.Arg(0), *wait); err != nil {
		fmt.Fprintln(errOut, "dumpdb:", err)
		return 1
	}
	return 0
}

func (d *dump) show(path string, wait time.Duration) error {
	path, err := databaseOf(path)
	if err != nil {
		return err
	}
	file, err := backend.OpenFile(path, wait)
	if errors.Is(err, backend.ErrInUse) {
		return fmt.Errorf("%s is in use by a server: stop it, or dump a snapshot (etcdctl snapshot save), which needs no stop", path)
	}
	if err != nil {
		return err
	}
	defer file.Close()
	if err := d.describe(path, file.Info()); err != nil {
		return err
	}
	if err := file.View(d.all); err != nil {
		return err
	}
	if d.undecoded > 0 {
		return fmt.Errorf("%s could not be decoded, see the ?? above", count(d.undecoded, "pair"))
	}
	return nil
}

// databaseOf finds the file in a data directory, a member directory or a snap directory.
func databaseOf(path string) (string, error) {
	stat, err := os.Stat(path)
	if err != nil || !stat.IsDir() {
		return path, err
	}
	for _, below := range []string{"member/snap/db", "snap/db", "db"} {
		candidate := filepath.Join(path, filepath.FromSlash(below))
		if stat, err := os.Stat(candidate); err == nil && !stat.IsDir() {
			return candidate, nil
		}
	}
	return "", fmt.Errorf("no database in directory %s: there should be member/snap/db", path)
}

// describe prints what bbolt says about the file.
func (d *dump) describe(path string, info backend.FileInfo) error {
	fmt.Fprintf(d.out, "%s: %d bytes\n", path, info.Size)
	freelist := "no list of them in the file"
	if info.FreelistErr != nil {
		freelist = fmt.Sprintf("the next start rebuilds the damaged %v", info.FreelistErr)
	} else if info.Freelist {
		freelist = "listed in the file"
	}
	fmt.Fprintf(d.out, "%d pages of %d bytes, %d of them free (%s); bbolt transaction %d\n",
		info.Pages, info.PageSize, info.Pages-info.InUse, freelist, info.Tx)
	if info.Size%512 == sha256.Size {
		sound, err := hasValidHash(path, info.Size)
		if err != nil {
			return err
		}
		verdict := "which is the SHA-256 of the rest, as a snapshot has it"
		if !sound {
			verdict = "which is NOT the SHA-256 of the rest: as a snapshot it is damaged"
		}
		fmt.Fprintf(d.out, "behind the pages: %d bytes, %s\n", sha256.Size, verdict)
	}
	return nil
}

func hasValidHash(path string, size int64) (bool, error) {
	file, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer file.Close()
	h := sha256.New()
	if _, err := io.CopyN(h, file, size-sha256.Size); err != nil {
		return false, fmt.Errorf("cannot read %s: %w", path, err)
	}
	end := make([]byte, sha256.Size)
	if _, err := io.ReadFull(file, end); err != nil {
		return false, fmt.Errorf("cannot read %s: %w", path, err)
	}
	return bytes.Equal(end, h.Sum(nil)), nil
}

// all prints what the arguments select.
func (d *dump) all(tx *bolt.Tx) error {
	if d.key != "" {
		return d.history(tx, []byte(d.key))
	}
	return d.buckets(tx)
}
