package v2http

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/membership"
)

// membersHandler serves /v2/members.
type membersHandler struct {
	lg     *slog.Logger
	server Server
	guard  Guard
}

// member is the JSON form of a [membership.Member] in the v2 API.
type member struct {
	ID         string   `json:"id"`
	Name       string   `json:"name"`
	PeerURLs   []string `json:"peerURLs"`
	ClientURLs []string `json:"clientURLs"`
}

func show(m *membership.Member) member {
	return member{
		ID:         m.ID.String(),
		Name:       m.Name,
		PeerURLs:   append([]string{}, m.PeerURLs...), // an empty list must be encoded as [], not null
		ClientURLs: append([]string{}, m.ClientURLs...),
	}
}

func (h *membersHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !AllowMethod(w, r, "GET", "POST", "DELETE", "PUT") || !BufferBody(w, r) {
		return
	}
	if r.Method != http.MethodGet && !h.guard.MayManage(r) {
		WriteMessage(w, http.StatusUnauthorized, "Insufficient credentials")
		return
	}

	w.Header().Set(clusterIDHeader, h.server.ClusterID().String())
	switch r.Method {
	case http.MethodGet:
		h.list(w, r)
	case http.MethodPost:
		h.add(w, r)
	case http.MethodDelete:
		h.remove(w, r)
	case http.MethodPut:
		h.update(w, r)
	}
}

func (h *membersHandler) list(w http.ResponseWriter, r *http.Request) {
	if memberInPath(r) != "" {
		WriteMessage(w, http.StatusNotFound, "Not found")
		return
	}
	members, err := h.server.Members(r.Context(), false)
	if err != nil {
		h.fail(w, err)
		return
	}

	shown := []member{}
	for _, m := range members {
		shown = append(shown, show(m))
	}
	WriteJSON(w, http.StatusOK, map[string][]member{"members": shown})
}

// leader serves /v2/members/leader, which describes the current leader.
func (h *membersHandler) leader(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet {
		h.ServeHTTP(w, r)
		return
	}
	w.Header().Set(clusterIDHeader, h.server.ClusterID().String())
	members, err := h.server.Members(r.Context(), false)
	if err != nil {
		h.fail(w, err)
		return
	}

	for _, m := range members {
		if m.ID == h.server.Leader() {
			WriteJSON(w, http.StatusOK, show(m))
			return
		}
	}
	WriteMessage(w, http.StatusServiceUnavailable, "During election")
}

// add adds a member to the cluster.
func (h *membersHandler) add(w http.ResponseWriter, r *http.Request) {
	urls, ok := h.readPeerURLs(w, r)
	if !ok {
		return
	}

	now := time.Now()
	m := membership.NewMember("", urls, "", &now)
	if _, err := h.server.AddMember(r.Context(), *m); err != nil {
		h.fail(w, err)
		return
	}
	WriteJSON(w, http.StatusCreated, show(m))
}

func (h *membersHandler) remove(w http.ResponseWriter, r *http.Request) {
	id, ok := h.readID(w, r)
	if !ok {
		return
	}
	_, err := h.server.RemoveMember(r.Context(), id)
	h.changed(w, id, err)
}

// update changes the peer URLs of a member.
func (h *membersHandler) update(w http.ResponseWriter, r *http.Request) {
	id, ok := h.readID(w, r)
	if !ok {
		return
	}
	urls, ok := h.readPeerURLs(w, r)
	if !ok {
		return
	}
	_, err := h.server.UpdateMember(r.Context(), id, urls)
	h.changed(w, id, err)
}

// changed writes the response to a request to remove or update the member with the given ID.
func (h *membersHandler) changed(w http.ResponseWriter, id ids.ID, err error) {
	switch {
	case errors.Is(err, membership.ErrIDRemoved):
		WriteMessage(w, http.StatusGone, "Member permanently removed: "+id.String())
	case errors.Is(err, membership.ErrIDNotFound):
		WriteMessage(w, http.StatusNotFound, "No such member: "+id.String())
	case err != nil:
		h.fail(w, err)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

// fail writes an error response. The details of an internal error are logged but not sent to the
// client.
func (h *membersHandler) fail(w http.ResponseWriter, err error) {
	if errors.Is(err, membership.ErrIDExists) || errors.Is(err, membership.ErrPeerURLexists) {
		WriteMessage(w, http.StatusConflict, err.Error())
		return
	}
	if errors.Is(err, auth.ErrUserEmpty) { // a v2 request has no way to identify a v3 user
		h.lg.Warn("refused a v2 request to change the members: authentication of the v3 API is on")
		countFailed("MEMBERS", http.StatusUnauthorized)
		WriteMessage(w, http.StatusUnauthorized,
			"Authentication of the v3 API is on: change the members through that API, as root")
		return
	}
	if !errors.Is(err, context.Canceled) {
		h.lg.Warn("a v2 request for the members failed", "error", err)
	}
	WriteMessage(w, http.StatusInternalServerError, "Internal Server Error")
}

// memberInPath returns the part of the path after /v2/members.
func memberInPath(r *http.Request) string {
	return strings.TrimPrefix(r.URL.Path[len(membersPrefix):], "/")
}

func (h *membersHandler) readID(w http.ResponseWriter, r *http.Request) (ids.ID, bool) {
	text := memberInPath(r)
	if text == "" {
		methodNotAllowed(w)
		return 0, false
	}
	id, err := ids.Parse(text)
	if err != nil {
		WriteMessage(w, http.StatusNotFound, "No such member: "+text)
		return 0, false
	}
	return id, true
}

// readPeerURLs parses a body of the form {"peerURLs":["http://HOST:PORT"]}. If that fails, it
// writes an error response and returns false.
func (h *membersHandler) readPeerURLs(w http.ResponseWriter, r *http.Request) ([]string, bool) {
	given := r.Header.Get("Content-Type")
	if kind, _, _ := mime.ParseMediaType(given); kind != "application/json" {
		text := fmt.Sprintf("Bad Content-Type %s, accept application/json", given)
		WriteMessage(w, http.StatusUnsupportedMediaType, text)
		return nil, false
	}

	urls, err := peerURLs(r)
	if err != nil {
		WriteMessage(w, http.StatusBadRequest, err.Error())
		return nil, false
	}
	return urls, true
}

func peerURLs(r *http.Request) ([]string, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}

	var wanted struct {
		PeerURLs []string `json:"peerURLs"`
	}
	if err := json.Unmarshal(body, &wanted); err != nil {
		return nil, err
	}
	if len(wanted.PeerURLs) == 0 {
		return nil, errors.New("no valid URLs given")
	}
	return membership.ParsePeerURLs(wanted.PeerURLs)
}

// machines returns the handler for /v2/machines, which lists the members' client URLs for very old
// clients.
func machines(s Server) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !AllowMethod(w, r, "GET", "HEAD") {
			return
		}
		members, err := s.Members(r.Context(), false)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}

		var urls []string
		for _, m := range members {
			urls = append(urls, m.ClientURLs...)
		}
		slices.Sort(urls)
		_, _ = io.WriteString(w, strings.Join(urls, ", "))
	}
}

// showStats returns a handler that responds with the JSON that stats returns.
func showStats(stats func() []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(stats())
	}
}

// leaderStats returns the handler for /v2/stats/leader, which works only on the leader.
func leaderStats(s Server) http.HandlerFunc {
	show := showStats(s.LeaderStats)
	return func(w http.ResponseWriter, r *http.Request) {
		if s.Leader() != s.ID() {
			WriteMessage(w, http.StatusForbidden, "not current leader")
			return
		}
		show(w, r)
	}
}
