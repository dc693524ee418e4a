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

// These errors are the reasons for rejecting a request. Their text is sent as the response body.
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

// ErrMemberRemoved is sent to Transport.ErrorC when another member responds that the local member has
// been removed from the cluster. The local member must then stop.
var ErrMemberRemoved = errors.New("the member has been permanently removed from the cluster")

// noVersion is the version assumed for a member that sends no version header. Versions of etcd before 2.1
// send none.
var noVersion = version.Version{Major: 2}

// checkVersionCompatibility returns an error if the version headers show that the sender is too old or too
// new for this member, or that this member is too old for the sender. It also returns an error if a
// version cannot be parsed.
func checkVersionCompatibility(h http.Header) error {
	server, err := versionIn(h, versionHeader)
	if err != nil {
		return err
	}
	minCluster, err := versionIn(h, minVersionHeader)
	if err != nil {
		return err
	}

	if server.Less(version.MustParse(version.MinCluster)) {
		return fmt.Errorf("%w: the sender is version %s, but at least %s is required",
			errIncompatibleVersion, server, version.MinCluster)
	}
	minCluster.Patch = 0 // a patch release never changes the protocol
	if version.MustParse(version.Compatible).Less(minCluster) {
		return fmt.Errorf("%w: the sender requires %s or later, but this is %s",
			errIncompatibleVersion, minCluster, version.Compatible)
	}
	return checkNotTooNew(server)
}

// checkNotTooNew returns an error if a peer runs version.TooNew or later. Such a peer claims to work with
// any version since 3.0, but once its first proposal was committed, this member could never start again.
func checkNotTooNew(peer version.Version) error {
	if peer.Less(version.MustParse(version.TooNew)) {
		return nil
	}
	return fmt.Errorf("%w: the peer runs etcd %s, which cannot share a cluster with 3.4; stop it, and "+
		"remove it with 'etcdctl member remove ID'. To use that version, first upgrade all members to 3.5",
		errIncompatibleVersion, peer)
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

// checkStreamSupport returns an error if the headers show that the peer is older than etcd 2.1, the
// first version to support the streams that this package uses, or that it is too new.
func checkStreamSupport(h http.Header) error {
	v, err := versionIn(h, versionHeader)
	if err != nil {
		return err
	}
	if v.Less(version.Version{Major: 2, Minor: 1}) {
		return fmt.Errorf("%w: the peer is version %s", errUnsupportedStream, v)
	}
	return checkNotTooNew(v)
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

// newRequest returns a request for the given path under a peer's URL, with the headers that identify this
// member.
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

// checkRequest checks a request's method, version headers and cluster ID for the pipeline, stream and snapshot
// handlers. If a check fails, checkRequest writes an error response and returns false.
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
		t.refuse(w, r, http.StatusPreconditionFailed, errClusterIDMismatch, t.clusterIDError(got))
		return false
	}
	return true
}

// clusterIDError explains that a peer belongs to the cluster with the given ID, and what to do about it.
func (t *Transport) clusterIDError(theirs string) error {
	return fmt.Errorf("%w: the peer's is %.64q, ours is %s. One of the two has an old data directory, or was "+
		"first started with the wrong --initial-cluster, --initial-cluster-token or --initial-cluster-state. "+
		"Stop the member that differs from the rest, move its data directory aside, and start it with the "+
		"correct flags. If the cluster is already running, use --initial-cluster-state=existing",
		errClusterIDMismatch, theirs, t.ClusterID)
}

// refusalError returns the error for a response with which a peer has rejected a request.
func (t *Transport) refusalError(peer ids.ID, resp *http.Response, body []byte) error {
	reason := errors.New(truncate(strings.TrimSpace(string(body))))
	if reason.Error() == errClusterIDMismatch.Error() {
		reason = t.clusterIDError(resp.Header.Get(clusterIDHeader))
	}
	return fmt.Errorf("rafthttp: peer %s at %s responded with %s: %w", peer, resp.Request.URL.Host, resp.Status, reason)
}

// refuse rejects a request with the given status, and counts the refusal in the metrics. It sends public to
// the client, and logs reason, which may contain more detail.
func (t *Transport) refuse(w http.ResponseWriter, r *http.Request, status int, public, reason error) {
	refused.WithLabelValues(http.StatusText(status)).Inc()
	t.writeError(w, r, status, public, reason)
}

// writeError responds to a request with an error status. It sends public to the client, and logs reason,
// which may contain more detail. A peer that is refused keeps asking, so repetitions are logged at debug level.
func (t *Transport) writeError(w http.ResponseWriter, r *http.Request, status int, public, reason error) {
	from := truncate(r.Header.Get(fromHeader))
	level := slog.LevelDebug
	if t.refusals.Occurred(from + ": " + reason.Error()) {
		level = levelOf(reason)
	}
	t.lg.Log(r.Context(), level, "refused a peer",
		"path", r.URL.Path, "remote", r.RemoteAddr, "from", from, "status", status, "error", reason)
	http.Error(w, public.Error(), status)
}

// levelOf returns the level at which to log a failure. Most failures are warnings, but two are normal in a
// healthy cluster. A member that is starting does not know its peers until it has applied the membership
// entries (errPeerUnknown), and a member that is stopping shuts down raft before its transport
// (raft.ErrStopped). errPeerUnknown is matched by its text, because only the text reaches the other end of
// the connection.
func levelOf(reason error) slog.Level {
	if strings.Contains(fmt.Sprint(reason), errPeerUnknown.Error()) || errors.Is(reason, raft.ErrStopped) {
		return slog.LevelInfo
	}
	return slog.LevelWarn
}

// truncate shortens text that came from a peer, so that it cannot flood the log.
func truncate(s string) string {
	const maxLen = 64
	if len(s) > maxLen {
		return s[:maxLen] + "…"
	}
	return s
}

// sender returns the member ID in a request's X-Server-From header, or false if it is missing or invalid.
func sender(h http.Header) (ids.ID, bool) {
	id, err := ids.Parse(h.Get(fromHeader))
	return id, err == nil && id != 0
}

// allowMessage reports whether m may be passed to raft, as determined by checkMessage. Before returning false,
// allowMessage writes an error response.
func (t *Transport) allowMessage(w http.ResponseWriter, r *http.Request, m *pb.Message) bool {
	err := t.checkMessage(m)
	switch {
	case err == nil:
		return true
	case errors.Is(err, errRemovedSender):
		// This response makes the sender shut down permanently.
		body, _ := json.Marshal(map[string]string{"message": errRemovedSender.Error()})
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusForbidden)
		_, _ = w.Write(body)
		t.lg.Warn("refused a message", "remote", r.RemoteAddr, "from", ids.ID(m.From), "type", m.Type, "error", err)
	case errors.Is(err, errWrongType):
		t.writeError(w, r, http.StatusBadRequest, errWrongType, err)
	default:
		t.writeError(w, r, http.StatusPreconditionFailed, errToMismatch, err)
	}
	return false
}

// processPosted checks a message from a POST request and passes the message to raft. If the check fails,
// processPosted writes an error response and returns false. If raft rejects the message, processPosted
// responds with status 500, and then aborts the handler by panicking with
// http.ErrAbortHandler.
func (t *Transport) processPosted(w http.ResponseWriter, r *http.Request, m pb.Message) bool {
	if !t.allowMessage(w, r, &m) {
		return false
	}

	if err := t.process(context.WithValue(r.Context(), postedKey{}, true), m); err != nil {
		t.writeError(w, r, http.StatusInternalServerError, errProcessingMessage, err)
		_ = http.NewResponseController(w).Flush()
		// Close the connection, as etcd does, so that other requests do not queue up on it.
		panic(http.ErrAbortHandler)
	}
	return true
}

type postedKey struct{}

// IsPosted reports whether a message arrived in a POST to /raft, given the context that Raft.Process received
// with the message. A posted message is less trustworthy, because without TLS any program that can reach the
// port can post one. Messages on a stream, by contrast, come from a peer URL that this member dialed itself.
func IsPosted(ctx context.Context) bool { return ctx.Value(postedKey{}) != nil }

// addRemoteFromRequest remembers the address of r's sender if that member is not known yet, because raft may
// need to send it a response.
func (t *Transport) addRemoteFromRequest(r *http.Request) {
	from, ok := sender(r.Header)
	urls := r.Header.Get(peerURLsHeader)
	if ok && urls != "" && !t.Raft.IsIDRemoved(uint64(from)) {
		t.addRemote(from, strings.Split(urls, ","), true)
	}
}

// These errors are the reasons for not passing a message to raft.
var (
	errOtherMember   = errors.New("cannot process message to another member")
	errRemovedSender = errors.New("cannot process message from removed member")
)

// checkMessage returns an error if m is addressed to another member, is of a local type, or comes from a
// removed member. A wrong recipient indicates a misconfigured URL. (etcd has checked the recipient since 3.4.32.)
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
