package etcdserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/membership"
)

// In etcd 3.4, members use v2 requests to publish their client URLs and to set the cluster version,
// because members of every version understand v2 requests.

const (
	// announceRetry is how long to wait after a failed attempt to publish this member's attributes.
	announceRetry = 500 * time.Millisecond

	// maxV2Bytes is the maximum size of an encoded v2 request. An etcd 3.4 member will write a log
	// record of 10 MiB or more, but then cannot read the record back after a restart. The 64 bytes
	// leave room for the rest of the record.
	maxV2Bytes = 10<<20 - 64
)

// DoV2 assigns an ID to a v2 request (PUT, POST, DELETE, QGET or SYNC), sends it through the Raft
// log, and returns the resulting event. The event is nil for SYNC and for the server's own keys
// under /0.
//
// An error of type [*v2store.Error] means that the request was rejected. After any other error, the
// request may or may not have taken effect.
//
// Some keys cannot be restored from a snapshot. DoV2 rejects them before proposing the request,
// because an etcd 3.4 member would accept them once they were in the log.
func (s *EtcdServer) DoV2(ctx context.Context, r *pb.Request) (*v2store.Event, error) {
	if err := v2store.CheckSavable(r.Path, r.Val); err != nil {
		return nil, err
	}

	r.ID = s.callers.ids.Next()
	data, err := r.Marshal()
	if err != nil {
		return nil, err
	}
	if len(data) > maxV2Bytes {
		cause := fmt.Sprintf("the request has %d bytes; the maximum is %d", len(data), maxV2Bytes)
		return nil, v2store.NewError(v2store.EcodeInvalidForm, cause, 0)
	}

	res, err := s.proposeAndWait(ctx, r.ID, data)
	if err != nil {
		return nil, err
	}
	event, _ := res.Resp.(*v2store.Event)
	return event, res.Err
}

// GetV2 reads from this member's v2 tree, which may be stale. For a linearizable read, send a QGET
// request with DoV2.
func (s *EtcdServer) GetV2(path string, recursive bool) (*v2store.Event, error) {
	return s.machine.Tree().Get(path, recursive)
}

// WatchV2 watches this member's v2 tree. See [v2store.Store] for the meaning of the arguments.
func (s *EtcdServer) WatchV2(path string, recursive, stream bool, since uint64) (v2store.Watcher, error) {
	return s.machine.Tree().Watch(path, recursive, stream, since)
}

// SelfStats returns the JSON for /v2/stats/self, which counts the messages sent and received.
func (s *EtcdServer) SelfStats() []byte { return s.selfStats.JSON() }

// LeaderStats returns the JSON for /v2/stats/leader, which reports the latency of each follower.
func (s *EtcdServer) LeaderStats() []byte { return s.peerStats.JSON() }

// StoreStats returns the JSON for /v2/stats/store, which counts the requests to the v2 tree.
func (s *EtcdServer) StoreStats() []byte { return s.machine.Tree().JsonStats() }

// publish announces this member's name and client URLs through the log, and then marks the server as
// ready. It first waits until the member has passed its [lostLogCheck], because peers take published
// client URLs as proof that a member has run before.
func (s *EtcdServer) publish() {
	select {
	case <-s.r.lostLog.passed:
	case <-s.ctx.Done():
		return
	}

	attributes, err := json.Marshal(s.attributes)
	if err != nil {
		s.fail(err)
		return
	}
	published := s.proposeUntilApplied(pb.Request{
		Method: "PUT",
		Path:   membership.MemberAttributesStorePath(s.id),
		Val:    string(attributes),
	})
	if !published {
		return
	}
	s.lg.Info("published local member to cluster through raft",
		"local-member-id", s.id.String(), "name", s.attributes.Name,
		"client-urls", s.attributes.ClientURLs, "cluster-id", s.ClusterID().String())
	close(s.readych)
}

// proposeUntilApplied keeps proposing r until it has been applied. It returns false if the server
// stops first.
func (s *EtcdServer) proposeUntilApplied(r pb.Request) bool {
	for {
		attempt, cancel := context.WithCancel(s.ctx)
		s.announcing.Store(&cancel)
		_, err := s.DoV2(attempt, &r)
		cancel()
		switch {
		case err == nil:
			return true
		case errors.Is(err, ErrStopped):
			return false
		case errors.Is(err, ErrCanceled): // repeatAnnouncement canceled the attempt
			continue
		}

		s.lg.Warn("failed to publish local member to cluster", "error", err)
		select {
		case <-time.After(announceRetry):
		case <-s.ctx.Done():
			return false
		}
	}
}

// repeatAnnouncement makes [EtcdServer.publish] propose this member's attributes again immediately,
// instead of waiting for a timeout. It is called after two events that are common while a new member
// is starting. When the transport replaces its connections, it drops the queued messages, including
// the proposal. And a snapshot that is installed may already include the proposed entry, whose result
// then never arrives.
func (s *EtcdServer) repeatAnnouncement() {
	// Without a leader, the proposal has not been sent yet and so cannot have been lost.
	if cancel := s.announcing.Load(); cancel != nil && s.Leader() != 0 {
		(*cancel)()
	}
}
