//go:build ignore

// This is an alternative solution to lab 8A, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package clientv3

func (c *watchCore) progressOfAll(r *pb.WatchResponse) []report {
	out := make([]report, len(c.open))
	for i, w := range sortedByID(c.open) {
		out[i].to = w
		out[i].response.Header = r.Header
	}
	return out
}

func (w *watchState) events(r *pb.WatchResponse) (report, bool) {
	out := report{to: w, response: WatchResponse{Header: r.Header}}
	w.pieces = append(w.pieces, r.Events...)
	if r.Fragment {
		return out, false
	}
	if len(w.pieces) == 0 {
		w.resume = max(w.resume, r.Header.Revision+1)
		return out, true
	}

	from := w.next
	for _, e := range w.pieces {
		if e.Kv.ModRevision >= from {
			out.response.Events = append(out.response.Events, e)
			w.next = e.Kv.ModRevision + 1
		}
	}
	w.pieces = nil
	w.resume = max(w.resume, w.next)
	return out, w.next > from
}
