package peerhttp

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch06-storage/mvcc"
)

// hashPath is where members fetch each other's hashes. A GET with the body {"revision":R} returns the
// hash of the member's history up to revision R.
const hashPath = "/members/hashkv"

// maxHashMessage is the maximum size of a hash request or response, in bytes.
const maxHashMessage = 4 << 10

// A Hash is a checksum of a member's history up to some revision. Two hashes are comparable only if
// they have the same CompactRevision, because otherwise they cover different records.
type Hash struct {
	Sum             uint32
	Revision        int64 // the member's current revision, not the one that was requested
	CompactRevision int64 // -1 if the member has never compacted
}

// A Hasher computes the hash of this member's history. It is implemented by etcdserver.EtcdServer.
type Hasher interface {
	// HashHere hashes the history up to revision, where 0 means the current one. It returns
	// mvcc.ErrCompacted or mvcc.ErrFutureRev if that revision is not available.
	HashHere(revision int64) (Hash, error)
}

// hashRequest and hashResponse define the JSON messages, which are the same as in etcd 3.4.
type hashRequest struct {
	Revision int64 `json:"revision"`
}

type hashResponse struct {
	Header struct {
		Revision int64 `json:"revision"`
	} `json:"header"`
	Hash            uint32 `json:"hash"`
	CompactRevision int64  `json:"compact_revision"`
}

func (h *handler) hash(w http.ResponseWriter, r *http.Request) {
	own := h.cluster.ID().String()
	w.Header().Set(clusterIDHeader, own)
	if theirs := r.Header.Get(clusterIDHeader); theirs != "" && theirs != own {
		http.Error(w, "cluster ID mismatch", http.StatusPreconditionFailed)
		return
	}

	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxHashMessage))
	if err != nil {
		http.Error(w, "error reading body", http.StatusBadRequest)
		return
	}
	var request hashRequest
	if json.Unmarshal(body, &request) != nil {
		http.Error(w, "error unmarshalling request", http.StatusBadRequest)
		return
	}

	hash, err := h.self.HashHere(request.Revision)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	response := hashResponse{Hash: hash.Sum, CompactRevision: hash.CompactRevision}
	response.Header.Revision = hash.Revision
	body, err = json.Marshal(response)
	if err != nil {
		panic("peerhttp: four numbers cannot be encoded: " + err.Error())
	}
	h.respond(w, r, body)
}

// AskHash asks the member at peerURL for the hash of its history up to revision, where 0 means the
// member's current revision. It returns mvcc.ErrCompacted or mvcc.ErrFutureRev if the member
// responds with one of those errors.
func AskHash(ctx context.Context, client *http.Client, peerURL string, cluster ids.ID, revision int64) (Hash, error) {
	request, err := json.Marshal(hashRequest{Revision: revision})
	if err != nil {
		return Hash{}, err
	}
	url := peerURL + hashPath
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, bytes.NewReader(request))
	if err != nil {
		return Hash{}, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(clusterIDHeader, cluster.String())

	resp, err := client.Do(req)
	if err != nil {
		return Hash{}, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxHashMessage))
	if err != nil {
		return Hash{}, fmt.Errorf("read the response from %s: %w", url, err)
	}

	for _, refusal := range []error{mvcc.ErrCompacted, mvcc.ErrFutureRev} {
		if resp.StatusCode != http.StatusOK && strings.TrimSpace(string(body)) == refusal.Error() {
			return Hash{}, refusal
		}
	}
	if resp.StatusCode != http.StatusOK {
		return Hash{}, fmt.Errorf("%s responded with %s: %.200q", url, resp.Status, body)
	}
	if theirs := resp.Header.Get(clusterIDHeader); theirs != cluster.String() {
		return Hash{}, fmt.Errorf("%s belongs to cluster %.20q, not to %s", url, theirs, cluster)
	}

	var response hashResponse
	if err := json.Unmarshal(body, &response); err != nil {
		return Hash{}, fmt.Errorf("decode the response from %s: %w", url, err)
	}
	return Hash{Sum: response.Hash, Revision: response.Header.Revision, CompactRevision: response.CompactRevision}, nil
}
