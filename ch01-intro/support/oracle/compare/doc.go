// Package compare runs the same random requests against the model and against a real store or
// server, and reports the first difference between them.
//
// The implementation being tested is the [Target]. The input is a history, which is a list of
// [Step]s. A step is just a seed, from which package draw generates a request that suits the
// current state of the model. A history therefore still makes sense when steps are removed, and
// [Shrink] relies on this to shorten a failing history.
//
// Each request is sent to both sides, and their responses and errors must be equal. The events of
// open watches are compared from time to time. They are always compared before a compaction,
// because otherwise the result would depend on whether the watch or the compaction got to the old
// events first.
//
// A [Row] describes a difference that is known and accepted. The comparison counts such a difference
// and continues, or ends the history if the two sides now hold different data. Any other difference
// is reported as a [Divergence], which lists the requests that led to it.
package compare
