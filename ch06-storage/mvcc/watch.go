package mvcc

import (
	"errors"

	"insideetcd/ch06-storage/interval"
)

var (
	// ErrWatcherNotExist means that the stream has no watcher with the given ID.
	ErrWatcherNotExist = errors.New("mvcc: watcher does not exist")

	// ErrEmptyWatcherRange means that the interval to be watched cannot contain any key.
	ErrEmptyWatcherRange = errors.New("mvcc: watcher range is empty")

	// ErrWatcherDuplicateID means that the requested ID is already in use on the stream.
	ErrWatcherDuplicateID = errors.New("mvcc: duplicate watch ID provided on the WatchStream")

	// ErrWatchStreamClosed is returned by Watch after the stream has been closed.
	ErrWatchStreamClosed = errors.New("mvcc: watch stream is closed")
)

// A WatchID identifies a watcher within its stream.
type WatchID int64

const (
	// AutoWatchID asks the stream to assign the next unused ID, counting up from 0.
	AutoWatchID WatchID = 0

	// InvalidWatchID is the ID that Watch returns along with an error. It is also the ID of the
	// response to RequestProgressAll, which applies to every watcher on the stream.
	InvalidWatchID WatchID = -1
)

// WatchOptions control which events a watcher receives. The zero value asks for all future changes.
type WatchOptions struct {
	ID       WatchID // the ID to give the watcher, or AutoWatchID
	StartRev int64   // first revision to report, or 0 to start after the current revision
	PrevKV   bool    // include each key's previous value in its events
	NoPut    bool    // omit puts
	NoDelete bool    // omit deletions
}

// A WatchResponse is a message for one watcher. It either carries the events of one or more complete
// transactions, or reports progress, or announces that a compaction has canceled the watcher. A watcher
// that is up to date gets a separate response for each transaction.
type WatchResponse struct {
	WatchID WatchID

	// Events lists the events in order. The slice may be shared with other watchers, so the receiver
	// may keep the slice but must not modify it.
	Events []Event

	// Revision says how far the watcher has come: all of its events up to this revision are in this
	// response or an earlier one (regression W1). If CompactRevision is set, Revision is merely the
	// store's current revision.
	Revision int64

	// CompactRevision is nonzero if the watcher has been canceled because the next revision that it
	// needed was compacted. No more responses follow for that watcher.
	CompactRevision int64
}

// IsProgress reports whether r is a progress response, which carries only a revision.
func (r WatchResponse) IsProgress() bool { return len(r.Events) == 0 && r.CompactRevision == 0 }

// A WatchStream delivers the responses for any number of watchers to a single receiver, in order. Its
// methods are safe for concurrent use, except that only one goroutine at a time may call Take.
type WatchStream interface {
	// Watch adds a watcher for the keys in iv, and returns its ID. Responses for the watcher may
	// appear on the stream even before Watch returns. Watch does not retain iv.
	//
	// Watch can fail with ErrEmptyWatcherRange, ErrWatcherDuplicateID or ErrWatchStreamClosed, or with
	// ErrCompacted if StartRev is negative. A StartRev that really has been compacted is not an
	// error, and is reported in a response instead.
	Watch(iv interval.Interval, o WatchOptions) (WatchID, error)

	// Cancel removes a watcher, or returns ErrWatcherNotExist. It also discards the watcher's
	// waiting responses, so the ID can be reused immediately.
	Cancel(id WatchID) error

	// Chan returns a channel that receives a value when there are responses to take. One value may
	// stand for many responses. Close closes the channel.
	Chan() <-chan struct{}

	// Take removes and returns all waiting responses, or nil if there are none. The slice is valid
	// until the next call to Take. A typical receiver looks like this:
	//
	//	for range stream.Chan() {
	//		for _, response := range stream.Take() {
	//			send(response)
	//		}
	//	}
	Take() []WatchResponse

	// RequestProgress asks for a progress response for one watcher. It does nothing if the watcher
	// is still catching up or starts at a future revision, so the client may have to ask again.
	RequestProgress(id WatchID)

	// RequestProgressAll asks for a single progress response, with InvalidWatchID, that covers all
	// watchers on the stream. The response is delayed until they have all caught up. No response is
	// sent if a watcher starts at a future revision, because the client would then resume that
	// watcher from the reported revision, which is too early.
	RequestProgressAll()

	// Rev returns the revision up to which all events have been sent to the watchers that are not
	// still catching up.
	Rev() int64

	// Close cancels all watchers and discards their responses. Calling it again has no effect.
	Close()
}

// Watchable is implemented by a store that can be watched.
type Watchable interface {
	// NewWatchStream returns a stream with no watchers, which the caller must close. The gRPC server
	// opens one for each Watch call from a client.
	NewWatchStream() WatchStream
}

// WatchableKV combines [KV] and [Watchable].
type WatchableKV interface {
	KV
	Watchable
}
