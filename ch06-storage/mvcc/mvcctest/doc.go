// Package mvcctest checks that watchers were sent the right events. A test records the history of
// all changes, and the responses that its watches received, whether directly from the store, over
// gRPC, or through a client that reconnects. [Check] compares the two and reports every broken
// guarantee.
//
// There are seven guarantees:
//
//   - Ordered: the revisions of a watch's events never decrease.
//   - Unique: no event is sent twice.
//   - Reliable: no event is left out.
//   - Atomic: the events of a transaction arrive in the same response.
//   - Resumable: a watch can start at any revision that has not been compacted.
//   - Bookmarkable: no event up to revision r follows a response at r. etcd promises this only of
//     progress responses, but clients also rely on it for responses with events.
//   - Faithful: every event was requested, and has the right key, value, revisions and prev_kv.
//
// A test uses the package like this:
//
//	history := mvcctest.NewHistory()
//	history.Add(events...) // for each transaction, in order
//	history.Compacted(rev) // for each compaction
//	violations := mvcctest.Check(history, watch, responses)
//
// The package works only with API messages, and shares no code with the implementation of watches, so
// that the two cannot have the same bugs.
package mvcctest
