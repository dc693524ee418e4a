package simmember

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"insideetcd/ch02-raft/sim"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch03-etcdraft/sim/raftengine"
	"insideetcd/ch05-wal-snap/fileutil"
)

// withDatabase wraps the body of a snapshot message, and adds the number that identifies the database
// file sent with the snapshot (see [files]).
type withDatabase struct {
	fmt.Stringer
	number uint64
}

var errReplays = errors.New("a member that replays its log sends no snapshot")

// Pack implements sim.Carrier. Raft's snapshot may be out of date, so like sendSnapshot in
// etcdserver/snapshot.go, Pack replaces it with a fresh snapshot and attaches the database.
func (m *member) Pack(msg *sim.Message) error {
	if raftengine.SnapshotOf(*msg) == nil {
		return nil
	}
	if m.state.Replays() {
		return errReplays
	}

	state, database := m.state.SnapshotWithDatabase()
	defer database.Close()
	data, err := state.Encode()
	if err != nil {
		return err
	}
	number, err := m.run.files.add(func(w io.Writer) error {
		_, err := database.WriteTo(w)
		return err
	})
	if err != nil {
		return err
	}

	*msg = raftengine.WithSnapshot(*msg, raftpb.Snapshot{Metadata: state.SnapshotMetadata, Data: data})
	msg.Body = withDatabase{msg.Body, number}
	return nil
}

var errRepeated = errors.New("dropped a duplicate proposal: the simulated network can repeat messages, but TCP cannot")

// forward records a proposal that a follower has forwarded to the leader. It returns an error if the
// same proposal has arrived before.
func (r *run) forward(proposal []byte) error {
	if r.forwarded[string(proposal)] {
		return errRepeated
	}
	r.forwarded[string(proposal)] = true
	return nil
}

// An arrival describes a database that is being received with a snapshot. It holds the number of the
// database file (see [files]) and the index of the snapshot.
type arrival struct{ number, index uint64 }

var errUnderWay = errors.New("its database is still being sent")

// Unpack implements sim.Carrier. It saves a snapshot's database to disk before Raft gets the
// message. Occasionally the transfer takes so long that the sender gives up or the receiver crashes
// first (see Finish).
func (m *member) Unpack(msg *sim.Message) error {
	if proposal := raftengine.ProposalOf(*msg); proposal != nil {
		return m.run.forward(proposal)
	}

	body, ok := msg.Body.(withDatabase)
	if !ok {
		return nil
	}
	msg.Body = body.Stringer
	a := arrival{body.number, raftengine.SnapshotOf(*msg).Metadata.Index}
	if m.dice.IntN(8) == 0 {
		m.arriving = &a
		return errUnderWay
	}
	return m.receive(a)
}

func (m *member) receive(a arrival) error {
	number, err := m.run.files.copy(a.number)
	if err != nil {
		return err
	}
	_, err = m.disk.Log().SaveDBFrom(bytes.NewReader(numberText(number)), a.index)
	return err
}

// files manages the databases of a run. They have to be real files, because bbolt maps them into
// memory. Each database has a stand-in file on the simulated disk, and the stand-in contains just the
// number of the real file. A received database is thus moved, synced, held and purged on the
// simulated disk like any other file, and survives a power failure only if it was synced. The real
// file always keeps what was committed to it, because bbolt's own durability is tested elsewhere.
type files struct {
	dir   string
	last  uint64
	moved map[uint64]string // the new paths of files that have replaced another one
}

// inMemory is a directory whose contents Linux keeps in memory.
const inMemory = "/dev/shm"

func newFiles() (*files, error) {
	if dir, err := os.MkdirTemp(inMemory, "simmember-"); err == nil {
		return &files{dir: dir, moved: map[uint64]string{}}, nil
	}
	dir, err := os.MkdirTemp("", "simmember-")
	return &files{dir: dir, moved: map[uint64]string{}}, err
}

func (f *files) remove() { os.RemoveAll(f.dir) }

func (f *files) path(number uint64) string {
	if path, ok := f.moved[number]; ok {
		return path
	}
	return filepath.Join(f.dir, strconv.FormatUint(number, 10))
}

// move renames the file with the given number to path, replacing a database that may still be open.
func (f *files) move(number uint64, path string) error {
	err := os.Rename(f.path(number), path)
	f.moved[number] = path
	return err
}

// add creates a new database file, calls write to fill it, and returns the file's number.
func (f *files) add(write func(io.Writer) error) (number uint64, err error) {
	f.last++
	file, err := os.OpenFile(f.path(f.last), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return 0, err
	}
	err = write(file)
	return f.last, errors.Join(err, file.Close())
}

// copy duplicates a database file, and returns the number of the copy.
func (f *files) copy(number uint64) (uint64, error) {
	return f.add(func(w io.Writer) error {
		from, err := os.Open(f.path(number))
		if err != nil {
			return err
		}
		defer from.Close()
		_, err = io.Copy(w, from)
		return err
	})
}

// writeNumber writes the number of a database file to a new file on a simulated disk, and syncs the
// new file.
func writeNumber(disk fileutil.FS, path string, number uint64) error {
	f, err := disk.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileutil.PrivateFileMode)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(numberText(number), 0)
	return errors.Join(err, f.Sync(), f.Close(), disk.SyncDir(filepath.Dir(path)))
}

// readNumber returns the database number stored in a file on a simulated disk.
func readNumber(disk fileutil.FS, path string) (number uint64, err error) {
	f, err := disk.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return 0, err
	}
	defer f.Close()

	token := make([]byte, numberBytes)
	if _, err := f.ReadAt(token, 0); err != nil {
		return 0, fmt.Errorf("file %s does not contain a database number: %w", path, err)
	}
	return strconv.ParseUint(string(token), 10, 64)
}

const numberBytes = 8

func numberText(number uint64) []byte { return fmt.Appendf(nil, "%0*d", numberBytes, number) }
