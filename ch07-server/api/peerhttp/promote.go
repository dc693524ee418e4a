package peerhttp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch07-server/membership"
)

// promotePath is the path for promoting a learner. It is followed by the learner's ID in decimal.
const promotePath = "/members/promote/"

// maxMembersResponse is the maximum size of a member list in a response, in bytes.
const maxMembersResponse = 1 << 20

// A Promoter promotes a learner if this member is the leader. It is implemented by
// etcdserver.EtcdServer.
type Promoter interface {
	PromoteHere(ctx context.Context, id ids.ID) ([]*membership.Member, error)
}

// promote serves POST /members/promote/ID. It responds with the new member list or, on failure,
// with the same status and text as etcd 3.4.
func (h *handler) promote(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		http.Error(w, "Method Not Allowed", http.StatusMethodNotAllowed)
		return
	}
	w.Header().Set(clusterIDHeader, h.cluster.ID().String())

	text := strings.TrimPrefix(r.URL.Path, promotePath)
	id, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		http.Error(w, fmt.Sprintf("member %s not found in cluster", text), http.StatusNotFound)
		return
	}

	members, err := h.self.PromoteHere(r.Context(), ids.ID(id))
	switch {
	case errors.Is(err, membership.ErrIDNotFound):
		http.Error(w, membership.ErrIDNotFound.Error(), http.StatusNotFound)
	case errors.Is(err, membership.ErrMemberNotLearner):
		http.Error(w, membership.ErrMemberNotLearner.Error(), http.StatusPreconditionFailed)
	case errors.Is(err, membership.ErrLearnerNotReady):
		http.Error(w, membership.ErrLearnerNotReady.Error(), http.StatusPreconditionFailed)
	case err != nil:
		h.lg.Warn("failed to promote a member for a peer", "member", ids.ID(id).String(), "error", err)
		http.Error(w, `{"message":"Internal Server Error"}`, http.StatusInternalServerError)
	default:
		h.list(w, r, members)
	}
}

// AskPromotion asks the member at peerURL to promote a learner, and returns the new member list. If
// the promotion is refused, the error is membership.ErrIDNotFound, ErrMemberNotLearner or
// ErrLearnerNotReady. After any other error, it is worth trying again, possibly with another
// member.
func AskPromotion(ctx context.Context, client *http.Client, peerURL string, id ids.ID) ([]*membership.Member, error) {
	url := peerURL + promotePath + strconv.FormatUint(uint64(id), 10)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
	if err != nil {
		return nil, err
	}

	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxMembersResponse))
	if err != nil {
		return nil, fmt.Errorf("read the response from %s: %w", url, err)
	}

	refusals := []error{membership.ErrIDNotFound, membership.ErrLearnerNotReady, membership.ErrMemberNotLearner}
	for _, refusal := range refusals {
		if resp.StatusCode != http.StatusOK && strings.TrimSpace(string(body)) == refusal.Error() {
			return nil, refusal
		}
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s responded with %s: %.200s", url, resp.Status, body)
	}

	var members []*membership.Member
	if err := json.Unmarshal(body, &members); err != nil {
		return nil, fmt.Errorf("decode the response from %s: %w", url, err)
	}
	return members, nil
}
