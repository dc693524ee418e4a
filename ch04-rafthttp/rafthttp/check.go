package rafthttp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// The headers of requests between members.
const (
	fromHeader       = "X-Server-From"
	versionHeader    = "X-Server-Version"
	minVersionHeader = "X-Min-Cluster-Version"
	clusterIDHeader  = "X-Etcd-Cluster-ID"
	peerURLsHeader   = "X-PeerURLs"
	toHeader         = "X-Raft-To"
)

// The reasons to refuse a request. The texts are the bodies of the responses.
var (
	errIncompatibleVersion = errors.New("incompatible version")
	errClusterIDMismatch   = errors.New("cluster ID mismatch")
	errToMismatch          = errors.New("to field mismatch")
	errUnsupportedStream   = errors.New("unsupported stream type")
	errInvalidPath         = errors.New("invalid path")
	errInvalidFrom         = errors.New("invalid from")
	errPeerUnknown         = errors.New("error sender not found")
	errRemovedPeer         = errors.New("removed member")
)

// ErrMemberRemoved is sent to Transport.ErrorC when another member answers that this one was
// removed from the cluster. This member has to stop.
var ErrMemberRemoved = errors.New("the member has been permanently removed from the cluster")

// noVersion is the version of a member without a version header, as before 2.1.
var noVersion = version.Version{Major: 2}

// checkVersionCompatibility refuses a member whose protocol is too old for this one, or that requires a newer
// one. A header that is not a version is refused, too.
func checkVersionCompatibility(h http.Header) error {
	server, err := versionIn(h, versionHeader)
	if err != nil {
		return err
	}
	minCluster, err := versionIn(h, minVersionHeader)
	if err != nil {
		return err
	}
	if compareMinor(server, version.MustParse(version.MinCluster)) < 0 {
		return fmt.Errorf("%w: the sender is version %s, but at least %s is required",
			errIncompatibleVersion, server, version.MinCluster)
	}
	if compareMinor(minCluster, version.MustParse(version.Compatible)) > 0 {
		return fmt.Errorf("%w: the sender requires %s or later, but this is %s",
			errIncompatibleVersion, minCluster, version.Compatible)
	}
	return nil
}

func versionIn(h http.Header, name string) (version.Version, error) {
	text := h.Get(name)
	if text == "" {
		return noVersion, nil
	}
	v, err := version.Parse(text)
	if err != nil {
		return v, fmt.Errorf("%w: header %s: %w", errIncompatibleVersion, name, err)
	}
	return v, nil
}

// compareMinor compares major and minor versions: a patch version does not change the protocol.
func compareMinor(a, b version.Version) int {
	a.Patch, b.Patch = 0, 0
	switch {
	case a.Less(b):
		return -1
	case b.Less(a):
		return 1
	}
	return 0
}

// checkStreamSupport refuses a peer before version 2.1, which has no streams.
func checkStreamSupport(h http.Header) error {
	v, err := versionIn(h, versionHeader)
	if err != nil {
		return err
	}
	if compareMinor(v, version.Version{Major: 2, Minor: 1}) < 0 {
		return fmt.Errorf("%w: the peer is version %s", errUnsupportedStream, v)
	}
	return nil
}

// setHeaders sets the headers that identify this member.
func (t *Transport) setHeaders(h http.Header) {
	h.Set(fromHeader, t.ID.String())
	h.Set(versionHeader, version.Compatible)
	h.Set(minVersionHeader, version.MinCluster)
	h.Set(clusterIDHeader, t.ClusterID.String())
	if len(t.URLs) > 0 {
		h.Set(peerURLsHeader, strings.Join(t.URLs, ","))
	}
}

// newRequest returns a request of this member for a path below a peer's URL.
func (t *Transport) newRequest(
	ctx context.Context, method string, peer url.URL, path string, body io.Reader,
) (*http.Request, error) {
	peer.Path = strings.TrimSuffix(peer.Path, "/") + path
	req, err := http.NewRequestWithContext(ctx, method, peer.String(), body)
	if err != nil {
		return nil, err
	}
	t.setHeaders(req.Header)
	return req, nil
}

// checkRequest checks method, versions and cluster ID, for all three handlers. If it returns false, the
// request has been answered.
func (t *Transport) checkRequest(w http.ResponseWriter, r *http.Request, method string) bool {
	if r.Method != method {
		w.Header().Set("Allow", method)
		http.Error(w, "Method Not Allowed", http.StatusMethodNotAllowed)
		return false
	}
	w.Header().Set(clusterIDHeader, t.ClusterID.String())
	if err := checkVersionCompatibility(r.Header); err != nil {
		t.refuse(w, r, http.StatusPreconditionFailed, errIncompatibleVersion, err)
		return false
	}
	if got := r.Header.Get(clusterIDHeader); got != t.ClusterID.String() {
		err := fmt.Errorf("%w: the sender's is %.64q, ours %s", errClusterIDMismatch, got, t.ClusterID)
		t.refuse(w, r, http.StatusPreconditionFailed, errClusterIDMismatch, err)
		return false
	}
	return true
}

// refuse responds with the text of public, and logs reason, which may say more.
func (t *Transport) refuse(w http.ResponseWriter, r *http.Request, status int, public, reason error) {
	t.lg.Log(r.Context(), levelOf(reason), "refused a peer", "path", r.URL.Path, "remote", r.RemoteAddr,
		"from", truncate(r.Header.Get(fromHeader)), "status", status, "error", reason)
	refused.WithLabelValues(http.StatusText(status)).Inc()
	http.Error(w, public.Error(), status)
}

// levelOf returns the log level for a refusal. Two are usual in a healthy cluster: a starting member
// does not know its peers until it has applied the list of members (the other end has only the text of
// that error), and a stopping one stops raft before its transport.
func levelOf(reason error) slog.Level {
	if strings.Contains(fmt.Sprint(reason), errPeerUnknown.Error()) || errors.Is(reason, raft.ErrStopped) {
		return slog.LevelInfo
	}
	return slog.LevelWarn
}

// truncate limits the length of foreign text in the log.
func truncate(s string) string {
	const maxLen = 64
	if len(s) > maxLen {
		return s[:maxLen] + "…"
	}
	return s
}

// sender returns the member in the From header of a request; false if there is none.
func sender(h http.Header) (ids.ID, bool) {
	id, err := ids.Parse(h.Get(fromHeader))
	return id, err == nil && id != 0
}

// allowMessage calls checkMessage, and answers the request if the message is refused. Then it returns false.
func (t *Transport) allowMessage(w http.ResponseWriter, r *http.Request, m *pb.Message) bool {
	err := t.checkMessage(m)
	switch {
	case err == nil:
		return true
	case errors.Is(err, errRemovedSender):
		// This answer makes the sender stop permanently.
		body, _ := json.Marshal(map[string]string{"message": errRemovedSender.Error()})
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusForbidden)
		_, _ = w.Write(body)
		t.lg.Warn("refused a message", "remote", r.RemoteAddr, "from", ids.ID(m.From), "type", m.Type, "error", err)
	case errors.Is(err, errWrongType):
		t.refuse(w, r, http.StatusBadRequest, errWrongType, err)
	default:
		t.refuse(w, r, http.StatusPreconditionFailed, errToMismatch, err)
	}
	return false
}

// processPosted passes a message to raft. If it returns false, the request has been answered.
func (t *Transport) processPosted(w http.ResponseWriter, r *http.Request, m pb.Message, failed string) bool {
	if !t.allowMessage(w, r, &m) {
		return false
	}
	if err := t.process(context.WithValue(r.Context(), postedKey{}, true), m); err != nil {
		t.lg.Log(r.Context(), levelOf(err), "raft rejected a message",
			"from", ids.ID(m.From), "type", m.Type, "error", err)
		http.Error(w, failed, http.StatusInternalServerError)
		_ = http.NewResponseController(w).Flush()
		// As in etcd, the connection is closed, so that other requests do not wait on it.
		panic(http.ErrAbortHandler)
	}
	return true
}

type postedKey struct{}

// IsPosted reports whether the message of a Raft.Process call with ctx was sent in a POST request.
// Without TLS any program that reaches the port can do that. All other messages come over streams
// that this member has opened at a peer's URL.
func IsPosted(ctx context.Context) bool { return ctx.Value(postedKey{}) != nil }

// addRemoteFromRequest remembers the address of an unknown sender, because raft may have to answer it.
func (t *Transport) addRemoteFromRequest(r *http.Request) {
	from, ok := sender(r.Header)
	urls := r.Header.Get(peerURLsHeader)
	if ok && urls != "" && !t.Raft.IsIDRemoved(uint64(from)) {
		t.addRemote(from, strings.Split(urls, ","), true)
	}
}

// Why a message is not passed to raft.
var (
	errOtherMember   = errors.New("cannot process message to another member")
	errRemovedSender = errors.New("cannot process message from removed member")
)

// checkMessage returns an error if a message must not be passed to raft. A message for another member
// means that a URL is wrong (etcd checks this since 3.4.32).
func (t *Transport) checkMessage(m *pb.Message) error {
	switch {
	case m.To != uint64(t.ID):
		refused.WithLabelValues("other member").Inc()
		return fmt.Errorf("%w: it is for %s", errOtherMember, ids.ID(m.To))
	case raft.IsLocalMsg(m.Type):
		refused.WithLabelValues("local message").Inc()
		return fmt.Errorf("%w: a node sends %s only to itself", errWrongType, m.Type)
	case t.Raft.IsIDRemoved(m.From):
		refused.WithLabelValues("removed sender").Inc()
		return fmt.Errorf("%w: %s", errRemovedSender, ids.ID(m.From))
	}
	return nil
}
