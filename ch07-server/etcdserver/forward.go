package etcdserver

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/leasepb"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch06-storage/lease"
	"insideetcd/ch07-server/api/peerhttp"
)

// Only the leader knows how much time a lease has left and how far a learner has caught up. The other
// members forward requests that need this knowledge to the leader over HTTP. Package peerhttp
// implements both ends.

// leaderRetry is how long to wait before trying again to reach the leader.
const leaderRetry = 50 * time.Millisecond

const (
	// maxPeerConns is the number of requests, other than renewals, that may be in flight to one peer.
	maxPeerConns = 32

	// maxNewRenewals is the number of lease renewals that may be in flight to the leader, not
	// counting those that have already taken longer than slowRenewal.
	maxNewRenewals = 64

	// slowRenewal is the time after which a renewal no longer counts toward maxNewRenewals.
	slowRenewal = 25 * time.Millisecond

	// idleRenewalConns is the number of connections that are kept open for later renewals.
	idleRenewalConns = 256
)

// newPeerPools returns two pools of connections to the peers: one for lease renewals, and one for all
// other requests.
//
// The pool for other requests is small, and requests wait for a free connection. Otherwise a burst of
// client calls would open thousands of connections to the leader.
//
// Renewals must not wait behind those requests, because the leases could expire meanwhile. The
// pool for renewals has no limit, but a semaphore in renewAtLeader keeps that pool small.
func newPeerPools(cfg *ServerConfig) (others, renewals *http.Transport, err error) {
	client := transport.Client{TLS: cfg.PeerTLSInfo, DialTimeout: cfg.peerDialTimeout(), Dial: cfg.PeerDial}

	others, err = transport.NewTransport(client)
	if err != nil {
		return nil, nil, err
	}
	others.MaxConnsPerHost = maxPeerConns
	others.MaxIdleConnsPerHost = maxPeerConns

	renewals, err = transport.NewTransport(client)
	if err != nil {
		return nil, nil, err
	}
	renewals.MaxIdleConnsPerHost = idleRenewalConns
	return others, renewals, nil
}

// onLeader runs a request on whichever member is the leader. The here function handles the request
// locally, and atLeader forwards the request to the leader. The leader can change at any time, so
// onLeader calls the two in turn for as long as they fail with "not leader".
func onLeader[A any](here, atLeader func() (A, error)) (response A, err error) {
	for {
		response, err = here()
		if !isNotLeader(err) {
			return response, err
		}
		response, err = atLeader()
		if !isNotLeader(err) {
			return response, err
		}
	}
}

func isNotLeader(err error) bool {
	return errors.Is(err, lease.ErrNotPrimary) || errors.Is(err, ErrNotLeader)
}

// An askFunc sends a request to one of the leader's peer URLs. It reports whether the leader
// responded, so that the caller can tell whether err came from the leader or means that the leader
// could not be reached.
type askFunc func(ctx context.Context, peerURL string) (responded bool, err error)

// askLeader calls ask repeatedly until the leader responds, the request times out or ctx is done. It
// returns ErrNotLeader if this member has become the leader in the meantime, in which case the caller
// should handle the request locally.
func (s *EtcdServer) askLeader(ctx context.Context, ask askFunc) error {
	ctx, cancel := context.WithTimeout(ctx, s.Cfg.ReqTimeout())
	defer cancel()

	for {
		responded, err := s.askOnce(ctx, ask)
		if responded {
			return err
		}

		s.lg.Debug("failed to ask the leader", "error", err)
		select {
		case <-time.After(leaderRetry):
			if s.Leader() == s.id {
				return ErrNotLeader
			}
		case <-ctx.Done():
			switch {
			case s.Leader() == 0:
				return ErrNoLeader
			case ctx.Err() == context.DeadlineExceeded:
				return ErrTimeout
			}
			return ErrCanceled
		case <-s.ctx.Done():
			return ErrStopped
		}
	}
}

// askOnce tries each of the leader's peer URLs until one of them responds.
func (s *EtcdServer) askOnce(ctx context.Context, ask askFunc) (responded bool, err error) {
	leader := s.Cluster().Member(s.Leader())
	if leader == nil || leader.ID == s.id {
		return false, ErrNoLeader
	}

	err = fmt.Errorf("the leader, member %s, has no peer URL", leader.ID)
	for _, u := range leader.PeerURLs {
		responded, err = ask(ctx, u)
		if responded {
			return true, err
		}
	}
	return false, err
}

// renewAtLeader forwards a lease renewal to the leader. A semaphore makes a burst of renewals share
// a few connections. A slow renewal releases the semaphore early, because an etcd 3.4 leader blocks
// the renewal of an expired lease until it has revoked that lease. That can take many seconds,
// during which the leases whose renewals are queued behind the slow one would expire too.
func (s *EtcdServer) renewAtLeader(ctx context.Context, id lease.ID) (ttl int64, err error) {
	s.renewals <- struct{}{}
	release := sync.OnceFunc(func() { <-s.renewals })
	defer release()
	timer := time.AfterFunc(slowRenewal, release)
	defer timer.Stop()

	var resp pb.LeaseKeepAliveResponse
	request := &pb.LeaseKeepAliveRequest{ID: int64(id)}
	if err := s.askAboutLease(ctx, s.Cfg.renewalClient, peerhttp.LeasePrefix, request, &resp); err != nil {
		return -1, err
	}
	return resp.TTL, nil
}

func (s *EtcdServer) timeToLiveAtLeader(ctx context.Context,
	r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error) {
	var resp leasepb.LeaseInternalResponse
	request := &leasepb.LeaseInternalRequest{LeaseTimeToLiveRequest: r}
	err := s.askAboutLease(ctx, s.Cfg.client, peerhttp.LeaseInternalPrefix, request, &resp)
	if err != nil {
		return nil, err
	}

	if resp.LeaseTimeToLiveResponse == nil {
		return nil, fmt.Errorf("etcdserver: the leader sent an empty response about lease %x", r.ID)
	}
	if resp.LeaseTimeToLiveResponse.Header == nil {
		resp.LeaseTimeToLiveResponse.Header = &pb.ResponseHeader{}
	}
	return resp.LeaseTimeToLiveResponse, nil
}

func (s *EtcdServer) askAboutLease(ctx context.Context, client *http.Client, path string,
	request, response peerhttp.Message) error {
	body, err := request.MarshalVT()
	if err != nil {
		return err
	}
	return s.askLeader(ctx, func(ctx context.Context, peerURL string) (responded bool, err error) {
		err = peerhttp.Ask(ctx, client, peerURL+path, body, response)
		return err == nil || err == lease.ErrLeaseNotFound, err
	})
}
