//go:build ignore

// This is an alternative solution to lab 5B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package wal

func (w *WAL) finishTail() error {
	err := w.encoder.flush()
	if err == nil {
		err = w.tail().Truncate(w.encoder.end())
	}
	if err == nil && !w.unsafeNoFsync {
		err = w.tail().Sync()
	}
	return err
}

// fillHead writes and syncs the first records of a new segment in the spare file. This version closes
// the file in a deferred call.
func (w *WAL) fillHead(spare spareFile) (enc *encoder, err error) {
	defer func() { err = errors.Join(err, spare.Close()) }()
	enc = newEncoder(spare.File, 0, w.encoder.crc)
	if err := w.writeHead(enc, w.state); err != nil {
		return nil, err
	}
	if err := enc.flush(); err != nil {
		return nil, err
	}
	return enc, spare.Sync()
}

func (w *WAL) nameSegment(tmp string, name segmentName) (f fileutil.File, err error) {
	path := w.path(name)
	if err = w.disk.Rename(tmp, path); err == nil {
		err = w.disk.SyncDir(w.dir)
	}
	if err == nil {
		f, err = openSegment(w.disk, path)
	}
	return f, err
}
