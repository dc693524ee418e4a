package apply

import (
	"errors"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/interval"
	"insideetcd/ch06-storage/mvcc"
)

// maxReadBytes limits the total size of the range reads in one transaction. Otherwise a single
// small request could make a member copy its whole database 128 times, and if the transaction also
// writes, every member would do so. The range that crosses the limit is still read in full, so a
// transaction with a single range can read as much as an ordinary range request can.
const maxReadBytes = 256 << 20

// decodedPairBytes is roughly the memory that a decoded key-value pair needs in addition to its
// contents. It counts toward maxReadBytes, because a range may consist of millions of tiny pairs.
const decodedPairBytes = 128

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
// are the reads that borrow their records. Reads that a write depends on are never limited.
type boundedReads struct {
	mvcc.TxnWrite
	bytes      int
	isExceeded bool
}

func (t *boundedReads) Range(iv interval.Interval, ro mvcc.RangeOptions) (mvcc.RangeResult, error) {
	borrow := ro.Borrow
	if borrow == nil {
		return t.TxnWrite.Range(iv, ro)
	}
	if t.bytes > maxReadBytes {
		t.isExceeded = true
		return mvcc.RangeResult{}, nil
	}

	ro.Borrow = func(records []mvccpb.RawKeyValue) {
		t.bytes += sizeKvs(records) + len(records)*decodedPairBytes
		borrow(records)
	}
	return t.TxnWrite.Range(iv, ro)
}
