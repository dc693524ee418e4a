package wal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal/walpb"
)

// ReadAll reads the log from the snapshot at which it was opened to its end (book §5.1.3). It
// returns the metadata, the last HardState, and the entries after the snapshot. A log opened with
// Open can be written afterwards.
//
// Errors: a *DamageError (ErrTorn if Repair may help), ErrSnapshotNotFound, ErrSnapshotMismatch,
// ErrMetadataConflict, ErrSliceOutOfRange. After an error nothing is returned and the log can
// only be closed.
//
// A log that was cut off between two records can be read without an error, so the caller MUST
// also call CheckComplete.
func (w *WAL) ReadAll() (metadata []byte, state raftpb.HardState, ents []raftpb.Entry, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.decoder == nil {
		return nil, raftpb.HardState{}, nil, ErrNotReadable
	}
	d := w.decoder
	w.decoder = nil
	log := replay{start: w.start}
	err = scan(d, log.record)
	if readOnly := len(w.locks) == 0; readOnly && errors.Is(err, ErrTorn) {
		err = nil // it may just be being written
	}
	if err == nil {
		err = log.finish()
	}
	if err == nil {
		err = w.becomeWritable(d, &log)
	}
	if err != nil {
		return nil, raftpb.HardState{}, nil, err
	}
	return log.metadata, log.state, log.ents, nil
}

// becomeWritable creates the encoder where the decoder stopped. The decoder has
// checked that only zeros follow.
func (w *WAL) becomeWritable(d *decoder, log *replay) error {
	w.metadata, w.state, w.enti = log.metadata, log.state, log.lastIndex
	if len(w.locks) == 0 {
		return nil
	}
	// The segment may have been cut off, by Repair or by a cut that a crash interrupted.
	if err := w.tail().Preallocate(w.segmentBytes); err != nil {
		return fmt.Errorf("wal: %w", err)
	}
	if err := w.syncWhatWasRead(); err != nil {
		return fmt.Errorf("wal: %w", err)
	}
	w.encoder = newEncoder(w.tail(), d.lastValidOff, d.crc)
	w.fp = newFilePipeline(w.lg, w.disk, w.dir, w.segmentBytes)
	return nil
}

// syncWhatWasRead syncs what a killed process may not have synced: its last writes, the name of
// its last segment, the name of its log. ReadAll has returned them and the member will rely on
// them, so they must survive a power failure (invariant 5).
func (w *WAL) syncWhatWasRead() error {
	if err := w.tail().Sync(); err != nil {
		return err
	}
	if err := w.disk.SyncDir(w.dir); err != nil {
		return err
	}
	err := w.disk.SyncDir(filepath.Dir(w.dir))
	if errors.Is(err, os.ErrPermission) {
		return nil // the directory above belongs to another user
	}
	return err
}

// scan calls visit for every record up to the end of the log.
func scan(d *decoder, visit func(walpb.Record) error) error {
	for {
		rec, err := d.decode()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if err := visit(rec); err != nil {
			return recordError(err, d.path(), d.frameOff)
		}
	}
}

// replay collects the content of the log, record by record.
type replay struct {
	start     walpb.Snapshot // the snapshot to start from
	countOnly bool           // whether to count the entries instead of keeping them
	found     bool           // whether start's record has been read

	// baseTerm is the term of the entry that the log currently has at start.Index, or 0 if it has
	// none. Once a HardState has made start valid, it is start.Term.
	baseTerm uint64

	// replaced reports whether start appears to have replaced the entries in ents. They are not
	// dropped until that is certain. See the snapshot method.
	replaced bool

	metadata  []byte
	state     raftpb.HardState
	ents      []raftpb.Entry // the entries after start
	length    uint64         // number of entries after start, even if countOnly is set
	lastIndex uint64
}

func (r *replay) record(rec walpb.Record) error {
	switch rec.Type {
	case EntryType:
		return r.entry(rec.Data)
	case StateType:
		return r.hardState(rec.Data)
	case MetadataType:
		if r.metadata != nil && !bytes.Equal(r.metadata, rec.Data) {
			return fmt.Errorf("%w: %.80q after %.80q; this is the log of another member or cluster", ErrMetadataConflict, rec.Data, r.metadata)
		}
		r.metadata = bytes.Clone(rec.Data)
	case SnapshotType:
		return r.snapshot(rec.Data)
	case CrcType: // checked by the decoder
	}
	return nil
}

// hardState and entry also check the record's type, which the checksum does not cover. If a bit
// of the type changes, an entry could be read as a state, or a state as an entry that replaces
// others. A HardState always has exactly its three fields, and a term; an entry has a term too,
// and a membership change has data.
func (r *replay) hardState(data []byte) error {
	var st raftpb.HardState
	if err := st.Unmarshal(data); err != nil {
		return fmt.Errorf("%w: %w", ErrWrongType, err)
	}
	if st.Size() != len(data) || st.Term == 0 {
		return fmt.Errorf("%w: %x is not a HardState", ErrWrongType, data[:min(len(data), 64)])
	}
	r.state = st
	if r.found && r.start.Index <= st.Commit { // the snapshot is valid from here on
		r.dropReplaced()
		r.baseTerm = r.start.Term
	}
	return nil
}

// entry adds the next entry of the log. An entry that the snapshot includes is not kept, but like
// any other it replaces the entries after it. 3.4 does not do that: there, entries of a former
// leader return after the snapshot.
func (r *replay) entry(data []byte) error {
	var e raftpb.Entry
	if err := e.UnmarshalAliased(data); err != nil {
		return fmt.Errorf("%w: %w", ErrWrongType, err)
	}
	if e.Term == 0 || e.Type == raftpb.EntryConfChange && len(e.Data) == 0 || e.Type > raftpb.EntryConfChangeV2 {
		return fmt.Errorf("%w: %x is not an entry", ErrWrongType, data[:min(len(data), 64)])
	}
	r.lastIndex = e.Index
	r.replaced = false
	if e.Index > r.start.Index {
		return r.place(e)
	}
	r.drop()
	r.baseTerm = 0
	if e.Index == r.start.Index {
		r.baseTerm = e.Term
	}
	return nil
}

// place adds an entry after the snapshot. An entry whose index is there already has a later term;
// it replaces the earlier one and all that follow it (Raft §5.3). e.Data is valid only during the
// call.
func (r *replay) place(e raftpb.Entry) error {
	at := e.Index - r.start.Index - 1
	if at > r.length {
		return fmt.Errorf("%w: entry %d follows entry %d", ErrSliceOutOfRange, e.Index, r.start.Index+r.length)
	}
	r.length = at + 1
	if r.countOnly {
		return nil
	}
	e.Data = bytes.Clone(e.Data)
	r.ents = r.ents[:at]
	if len(r.ents) == cap(r.ents) {
		r.ents = slices.Grow(r.ents, max(len(r.ents), 1024)) // append grows large slices too slowly
	}
	r.ents = append(r.ents, e)
	return nil
}

// snapshot handles the record of start. If the log has another entry at its index, or none, the
// snapshot came from the leader and replaced the whole log: entries after that index are from a
// former leader and must not return. The exception: if the next entry continues them, a crash
// happened between the record and the HardState that makes the snapshot valid, and the log
// continued without it. The leader may send it again.
func (r *replay) snapshot(data []byte) error {
	var s walpb.Snapshot
	if err := s.Unmarshal(data); err != nil {
		return fmt.Errorf("%w: %w", ErrWrongType, err)
	}
	r.lastIndex = max(r.lastIndex, s.Index)
	if s.Index != r.start.Index {
		return nil
	}
	if s.Term != r.start.Term {
		return fmt.Errorf("%w: index %d has term %d in the log, want term %d",
			ErrSnapshotMismatch, s.Index, s.Term, r.start.Term)
	}
	r.replaced = r.baseTerm != s.Term
	r.found = true
	return nil
}

// drop removes the entries so far.
func (r *replay) drop() {
	r.ents = r.ents[:0]
	r.length = 0
	r.replaced = false
}

// dropReplaced removes the entries if the snapshot replaced them.
func (r *replay) dropReplaced() {
	if r.replaced {
		r.drop()
	}
}

func (r *replay) finish() error {
	r.dropReplaced()
	if !r.found {
		return fmt.Errorf("%w: index %d, term %d", ErrSnapshotNotFound, r.start.Index, r.start.Term)
	}
	return nil
}
