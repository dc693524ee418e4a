// Package peerhttp implements the plain HTTP requests that members send to each other's peer URLs,
// alongside the Raft streams (book §7.3.2). Any member can be asked for the member list, its version
// and a hash of its data. A new member asks for the first two before it starts. In addition, the
// leader serves the lease requests and learner promotions that other members forward to it.
//
// The responses match those of etcd 3.4 byte for byte, because members running that version read
// them. The paths under /raft belong to package rafthttp.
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
)

// A Cluster provides the cluster ID, member list and version that a member reports to its peers. It
// is implemented by [membership.RaftCluster].
type Cluster interface {
	ID() ids.ID
	Members() []*membership.Member // sorted by ID
	Version() *version.Version     // nil until the cluster version has been set
}

// A Member executes the requests that peers send. Its Lessor and Promoter methods succeed only while
// it is the leader.
type Member interface {
	Lessor
	Promoter
	Hasher
	Origin() Origin
}

// NewPeerHandler returns the handler for the peer URLs. It passes the paths under /raft to raft,
// which may be nil if the member has no peers. If lg is nil, slog.Default() is used.
func NewPeerHandler(lg *slog.Logger, cluster Cluster, self Member, raft http.Handler) http.Handler {
	if lg == nil {
		lg = slog.Default()
	}

	h := &handler{lg: lg, cluster: cluster, self: self}
	mux := http.NewServeMux()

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

// closeIfCrowded wraps h so that the connection is closed after the response if the peer port is
// nearing its connection limit. A member opens one connection for each concurrent request that it
// forwards, and keeps those connections open. Without closeIfCrowded, that member's clients could
// use up the limit and leave Raft unable to connect.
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

// members serves GET /members. The member IDs in the body are decimal, although IDs are hexadecimal
// everywhere else in the HTTP API, including the cluster ID in this response's header.
func (h *handler) members(w http.ResponseWriter, r *http.Request) {
	w.Header().Set(clusterIDHeader, h.cluster.ID().String())
	if r.Header.Get("X-Server-From") != "" {
		h.self.Origin().write(w.Header())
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
