package apply

import (
	"errors"

	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

// maxReadBytes limits the total size of the range reads in one transaction. Otherwise a single
// small request could make a member copy its whole database 128 times, and if the transaction also
// writes, every member would do so. The range that crosses the limit is still read in full, so a
// transaction with a single range can read as much as an ordinary range request can.
const maxReadBytes = 256 << 20

var (
	// ErrTxnReadsTooMuch is returned for a transaction that has exceeded maxReadBytes before changing
	// anything.
	ErrTxnReadsTooMuch = errors.New("etcdserver: the transaction reads too much; read its ranges one by one")

	// ErrResponseLost is returned for a transaction that has exceeded maxReadBytes while it was being
	// applied. All of the transaction's changes have still been made, on every member.
	ErrResponseLost = errors.New("etcdserver: the transaction was executed, but it reads too much for one response")
)

// boundedReads wraps a transaction and enforces maxReadBytes, by returning empty results once the
// limit has been exceeded. The limit applies only to reads whose results go into the response. Those
// reads have a FrameTag in their options. Reads that a write depends on are never limited.
type boundedReads struct {
	mvcc.TxnWrite
	bytes      int
	isExceeded bool
}

func (t *boundedReads) Range(iv interval.Interval, ro mvcc.RangeOptions) (mvcc.RangeResult, error) {
	if ro.FrameTag != 0 && t.bytes > maxReadBytes {
		t.isExceeded = true
		return mvcc.RangeResult{}, nil
	}
	res, err := t.TxnWrite.Range(iv, ro)
	t.bytes += len(res.Framed)
	return res, err
}
