//go:build ignore

// Another solution of lab 4.3. `go run ./labs verify` proves that it passes, too.
package rafthttp

import (
	"errors"
	"net/http"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// allowMessage writes the answer by hand.
func (t *Transport) allowMessage(w http.ResponseWriter, r *http.Request, m *pb.Message) bool {
	err := t.checkMessage(m)
	if err == nil {
		return true
	}
	if errors.Is(err, errWrongType) {
		t.refuse(w, r, 400, errWrongType, err)
		return false
	}
	if !errors.Is(err, errRemovedSender) {
		t.refuse(w, r, 412, errToMismatch, err)
		return false
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(403)
	_, _ = w.Write([]byte(`{"message":"` + errRemovedSender.Error() + `"}`))
	return false
}
