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

// In etcd 3.4 a member announces itself by a v2 request, and so does the
// leader with the cluster version, because members of all versions understand
// them.

const (
	announceRetry = 500 * time.Millisecond

	// maxV2Bytes is how long an encoded v2 request may be. A member of etcd 3.4 can write a record of
	// 10 MiB or more to its log, but cannot read it at the next start; 64 bytes are for the rest of
	// the record.
	maxV2Bytes = 10<<20 - 64
)

// DoV2 sends a v2 request (PUT, POST, DELETE, QGET or SYNC) through the raft log and returns its
// event, nil for SYNC and for the server's own keys below /0. Refusals of the tree are of type
// *v2store.Error. Keys that a snapshot could not restore are refused here; apply accepts them, as
// in etcd 3.4.
//
// r gets an ID; any other error leaves open whether the request took effect.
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

// GetV2 reads this member's tree as it is now; a linearizable read is a QGET by DoV2.
func (s *EtcdServer) GetV2(path string, recursive bool) (*v2store.Event, error) {
	return s.machine.Tree().Get(path, recursive)
}

// WatchV2 watches this member's tree: see v2store.Store.
func (s *EtcdServer) WatchV2(path string, recursive, stream bool, since uint64) (v2store.Watcher, error) {
	return s.machine.Tree().Watch(path, recursive, stream, since)
}

// SelfStats counts the messages that this member has sent and received, LeaderStats has the
// latencies of its followers, StoreStats counts the requests to the v2 tree. All are the JSON of
// /v2/stats.
func (s *EtcdServer) SelfStats() []byte   { return s.selfStats.JSON() }
func (s *EtcdServer) LeaderStats() []byte { return s.peerStats.JSON() }

// publish publishes this member's name and client URLs. The server is ready after that. A member
// whose client URLs are known has run before (lost_log.go).
func (s *EtcdServer) StoreStats() []byte { return s.machine.Tree().JsonStats() }

// publish announces this member's name and client URLs through the log, and then marks the server as
// ready. It waits for the lost-log check first, because peers take published client URLs as proof
// that a member has run (see lost_log.go).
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
	if s.Cfg.InitialCorruptCheck {
		if err := s.corrupt.CheckBeforeServing(s.ctx, s.Cfg.ReqTimeout()); err != nil {
			s.fail(err)
			return
		}
	}
	close(s.readych)
}

// proposeUntilApplied proposes r again until it is applied or the server
// stops.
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
		case errors.Is(err, ErrCanceled): // by repeatAnnouncement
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

// repeatAnnouncement makes publish propose again without waiting for its timeout. It is called
// AFTER the transport has replaced connections, which drops the messages that wait for them, and
// AFTER a snapshot, which may include the entry and has no results. A new member meets both just
// when it announces itself.
func (s *EtcdServer) repeatAnnouncement() {
	if cancel := s.announcing.Load(); cancel != nil && s.Leader() != 0 { // else nothing was sent yet
		(*cancel)()
	}
}
