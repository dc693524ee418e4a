// Dumplogs prints the records of a member's write-ahead log, one per line and in the order in which
// they were written:
//
//	go run ./ch05-wal-snap/cmd/dumplogs default.etcd
//
// The argument is a data directory of this project or of etcd 3.4, or the directory of the log itself.
// Dumplogs takes no locks and changes nothing, so the member may be running. It never prints the
// passwords and tokens that the log contains.
package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"insideetcd/ch05-wal-snap/wal"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: dumplogs DATA-DIRECTORY")
		os.Exit(2)
	}
	if err := dump(os.Stdout, os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "dumplogs:", err)
		os.Exit(1)
	}
}

// dump prints the name of each segment, followed by its records and their offsets in bytes. If the log
// is damaged, dump prints the records up to the damage and returns an error that locates the damage.
func dump(out io.Writer, dir string) error {
	walDir := dir
	exists, err := wal.Exist(walDir)
	if err == nil && !exists {
		walDir = filepath.Join(dir, "member", "wal")
		exists, err = wal.Exist(walDir)
	}
	if err != nil {
		return err
	}
	if !exists {
		return fmt.Errorf("there is no log in %s; name the member's --data-dir, or its --wal-dir if it has one", dir)
	}

	return wal.Scan(nil, walDir, func(at wal.Location, rec walpb.Record) error {
		if at.Offset == 0 {
			fmt.Fprintln(out, filepath.Base(at.File))
		}
		text, err := describe(rec)
		if err != nil {
			// The bytes are not shown, because they might contain a password.
			text = fmt.Sprintf("%d bytes in an unknown format", len(rec.Data))
		}
		_, err = fmt.Fprintf(out, "%10d  %-8s  %s\n", at.Offset, wal.TypeName(rec.Type), text)
		return err
	})
}
