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

// ReadAll reads the log to its end (book §5.1.3). It returns the metadata, the last HardState, and
// the entries that follow the snapshot passed to [Open]. Once ReadAll has succeeded, a log opened with
// Open can be appended to.
//
// If the log is damaged, ReadAll returns a [*DamageError], which matches [ErrTorn] if [Repair] can
// fix the damage. If the log has no record of the snapshot, or records a different term for it, the
// error wraps [ErrSnapshotNotFound] or [ErrSnapshotMismatch]. After an error, the log can only be
// closed.
//
// A log that was truncated between two records reads without any error, so the caller must also
// call [CheckComplete].
func (w *WAL) ReadAll() (metadata []byte, state raftpb.HardState, ents []raftpb.Entry, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.decoder == nil {
		return nil, raftpb.HardState{}, nil, ErrDecoderNotFound
	}
	d := w.decoder
	w.decoder = nil

	log := replay{start: w.start}
	err = scan(d, log.record)
	if readOnly := len(w.locks) == 0; readOnly && errors.Is(err, ErrTorn) {
		err = nil // another process may be in the middle of writing the record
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

// becomeWritable prepares the log for appending at the point where the decoder stopped, unless the
// log is read-only. The decoder has already checked that only zeros follow that point.
func (w *WAL) becomeWritable(d *decoder, log *replay) error {
	w.metadata, w.state, w.enti = log.metadata, log.state, log.lastIndex
	if len(w.locks) == 0 {
		return nil
	}

	// The segment may have been truncated, either by Repair or by an interrupted switch to a new segment.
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

// syncWhatWasRead syncs the last segment, the log's directory, and that directory's parent. If the
// previous process was killed before it could sync them, ReadAll may have read data that exists only
// in the operating system's cache. The member is about to rely on that data, so the data must be made
// to survive a power failure (invariant 5 of [WAL]).
func (w *WAL) syncWhatWasRead() error {
	if err := w.tail().Sync(); err != nil {
		return err
	}
	if err := w.disk.SyncDir(w.dir); err != nil {
		return err
	}
	err := w.disk.SyncDir(filepath.Dir(w.dir))
	if errors.Is(err, os.ErrPermission) {
		return nil // the parent directory belongs to another user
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

// A replay reconstructs the contents of the log from its records.
type replay struct {
	start walpb.Snapshot // the snapshot to start from
	found bool           // whether the record of the start snapshot has been read

	// baseTerm is the term of the entry that the log currently has at start.Index, or 0 if it has
	// none. Once a HardState has committed the start snapshot, baseTerm is start.Term.
	baseTerm uint64

	// replaced is true if the start snapshot appears to have replaced the entries in ents. They are
	// not dropped until that is certain. See [replay.snapshot].
	replaced bool

	metadata  []byte
	state     raftpb.HardState
	ents      []raftpb.Entry // the entries after the start snapshot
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
			return fmt.Errorf("%w: %.80q after %.80q; this is the log of another member or cluster",
				ErrMetadataConflict, rec.Data, r.metadata)
		}
		r.metadata = bytes.Clone(rec.Data)
	case SnapshotType:
		return r.snapshot(rec.Data)
	case CrcType: // checked by the decoder
	}
	return nil
}

// hardState handles a state record.
//
// The checksum does not cover a record's type, so a flipped bit could turn an entry into a state, or
// a state into an entry that overwrites others. This method and [replay.entry] therefore check that
// the data is plausible. A real HardState consists of exactly its three fields and has a nonzero term.
func (r *replay) hardState(data []byte) error {
	var st raftpb.HardState
	if err := st.Unmarshal(data); err != nil {
		return fmt.Errorf("%w: %w", ErrWrongType, err)
	}
	if st.Size() != len(data) || st.Term == 0 {
		return fmt.Errorf("%w: %x is not a HardState", ErrWrongType, data[:min(len(data), 64)])
	}

	r.state = st
	if r.found && r.start.Index <= st.Commit { // st commits the start snapshot
		r.dropReplaced()
		r.baseTerm = r.start.Term
	}
	return nil
}

// entry handles an entry record. An entry that the snapshot covers is not kept, but like any other
// entry it overwrites all entries with higher indexes. (etcd 3.4 just skips such an entry, which can
// bring a former leader's overwritten entries back to life.)
func (r *replay) entry(data []byte) error {
	var e raftpb.Entry
	if err := e.UnmarshalAliased(data); err != nil {
		return fmt.Errorf("%w: %w", ErrWrongType, err)
	}
	if !isPlausible(&e) {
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

// isPlausible reports whether Raft could have produced e. A real entry has a term and a known type, and a
// membership change is never empty.
func isPlausible(e *raftpb.Entry) bool {
	isEmptyChange := e.Type == raftpb.EntryConfChange && len(e.Data) == 0
	return e.Term != 0 && e.Type <= raftpb.EntryConfChangeV2 && !isEmptyChange
}

// place adds an entry that comes after the snapshot. If there is already an entry with the same
// index, e overwrites that entry and all that follow it (Raft §5.3). The entry's data has to be
// copied, because it points into the decoder's buffer.
func (r *replay) place(e raftpb.Entry) error {
	at := e.Index - r.start.Index - 1
	length := uint64(len(r.ents))
	if at > length {
		return fmt.Errorf("%w: entry %d follows entry %d", ErrSliceOutOfRange, e.Index, r.start.Index+length)
	}

	e.Data = bytes.Clone(e.Data)
	r.ents = r.ents[:at]
	if len(r.ents) == cap(r.ents) {
		r.ents = slices.Grow(r.ents, max(len(r.ents), 1024)) // append grows large slices too slowly
	}
	r.ents = append(r.ents, e)
	return nil
}

// snapshot handles a snapshot record. Only the record for r.start affects the entries.
//
// If the log has no entry at the snapshot's index, or one with a different term, then the snapshot
// came from the leader and replaced the whole log. Any entries after that index belong to a former
// leader and must be dropped, but not yet. The member may have crashed after writing this record but
// before writing the HardState that commits the snapshot, and then carried on with its old log. In
// that case an entry record comes next. So for now, the entries are only marked as replaced.
//
// A snapshot never replaces a log that is already committed beyond it. The v2 backup of etcd 3.4
// writes such a log, in which the snapshot's record comes after the entries that follow the snapshot.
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

	r.replaced = r.baseTerm != s.Term && r.state.Commit <= s.Index
	r.found = true
	return nil
}

// drop discards the entries collected so far.
func (r *replay) drop() {
	r.ents = r.ents[:0]
	r.replaced = false
}

// dropReplaced discards the entries collected so far if they are marked as replaced by the snapshot.
func (r *replay) dropReplaced() {
	if r.replaced {
		r.drop()
	}
}

// finish completes the replay after the last record. It fails if the log has no record of the
// starting snapshot.
func (r *replay) finish() error {
	r.dropReplaced()
	if !r.found {
		return fmt.Errorf("%w: index %d, term %d", ErrSnapshotNotFound, r.start.Index, r.start.Term)
	}
	return nil
}
