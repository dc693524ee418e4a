// Package peerhttp serves the requests that members send to each other over plain HTTP on the peer
// URLs, beside the Raft streams (book §7.3.2): for the members of the cluster, the server's
// version and the hash of its data, and, at the leader, for leases and the promotion of learners.
// A new member sends the first two before it starts.
//
// The responses are byte for byte those of etcd 3.4, because members of that version read them. The
// paths below /raft belong to rafthttp.
package peerhttp

import (
	"encoding/json"
	"log/slog"
	"net/http"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch04-rafthttp/rafthttp"
	"insideetcd/ch07-server/api/etcdhttp"
	"insideetcd/ch07-server/api/limit"
	"insideetcd/ch07-server/membership"
)

const (
	membersPath = "/members"
	versionPath = "/version"

	clusterIDHeader = "X-Etcd-Cluster-ID"

	// OriginHeader says with which keys a member began. etcd does not know it, so it is only sent to
	// members that name themselves in their request, as those of this project do.
	OriginHeader = "X-Inside-Origin"
)

// Cluster has the data for the responses. membership.RaftCluster implements it.
type Cluster interface {
	ID() ids.ID
	Members() []*membership.Member // by ascending ID
	Version() *version.Version     // nil while it is not decided
}

// Member answers requests for this member; Lessor and Promoter only answer while
// it leads.
type Member interface {
	Lessor
	Promoter
	Hasher
}

// NewPeerHandler returns the handler of the peer listener. Paths below /raft go to raft, which is
// rafthttp's; nil for a member without peers. A nil lg means slog.Default().
func NewPeerHandler(lg *slog.Logger, cluster Cluster, self Member, raft http.Handler) http.Handler {
	if lg == nil {
		lg = slog.Default()
	}
	h := &handler{lg: lg, cluster: cluster, self: self}
	mux := http.NewServeMux() // answers 404 for every other path
	if raft != nil {
		mux.Handle(rafthttp.RaftPrefix, raft)
		mux.Handle(rafthttp.RaftPrefix+"/", raft)
	}
	mux.HandleFunc(membersPath, etcdhttp.OnlyGET(h.members))
	mux.HandleFunc(promotePath, closeIfCrowded(h.promote))
	mux.HandleFunc(hashPath, closeIfCrowded(etcdhttp.OnlyGET(h.hash)))
	mux.HandleFunc(LeasePrefix, closeIfCrowded(h.renew))
	mux.HandleFunc(LeaseInternalPrefix, closeIfCrowded(h.timeToLive))
	mux.HandleFunc(versionPath, etcdhttp.VersionHandler(version.Compatible, cluster.Version))
	return mux
}

// sparing makes h close its connection when the peer port is crowded. A member opens a connection for
// each request that it forwards at the same time, and keeps it: its clients would take all slots,
// and raft could not connect.
func closeIfCrowded(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if limit.ConnOf(r.Context()).IsCrowded() {
			w.Header().Set("Connection", "close")
		}
		h(w, r)
	}
}

type handler struct {
	lg      *slog.Logger
	cluster Cluster
	self    Member
}

// members lists the members. Their IDs are decimal here; everywhere else in HTTP they
// are hexadecimal, as is the cluster's in the header.
func (h *handler) members(w http.ResponseWriter, r *http.Request) {
	w.Header().Set(clusterIDHeader, h.cluster.ID().String())
	if c, ok := h.cluster.(interface{ Origin() string }); ok && r.Header.Get("X-Server-From") != "" {
		w.Header().Set(OriginHeader, c.Origin())
	}
	h.list(w, r, h.cluster.Members())
}

func (h *handler) list(w http.ResponseWriter, r *http.Request, members []*membership.Member) {
	if members == nil {
		members = []*membership.Member{}
	}
	body, err := json.Marshal(members)
	if err != nil {
		h.lg.Error("cannot encode the members", "error", err)
		http.Error(w, "cannot encode the members", http.StatusInternalServerError)
		return
	}
	h.respond(w, r, append(body, '\n'))
}

func (h *handler) respond(w http.ResponseWriter, r *http.Request, body []byte) {
	w.Header().Set("Content-Type", "application/json")
	if _, err := w.Write(body); err != nil {
		h.lg.Warn("failed to send a response to a peer", "peer", r.RemoteAddr, "path", r.URL.Path, "error", err)
	}
}
