package main

import (
	"bytes"
	"crypto/sha256"
	"io"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
)

func snapshots(s *env) {
	const mark = "this value is in the snapshot"
	s.put("a", mark)
	stream, err := s.client.Snapshot(s.ctx)
	s.must(err)
	image, err := io.ReadAll(stream)
	s.must(err)
	s.must(stream.Close())
	if len(image) < sha256.Size {
		s.record("a snapshot of %d bytes", len(image))
		return
	}

	database, hash := image[:len(image)-sha256.Size], image[len(image)-sha256.Size:]
	sum := sha256.Sum256(database)
	s.record("whole pages %t, hash matches %t, has the value %t",
		len(database)%512 == 0, bytes.Equal(sum[:], hash), bytes.Contains(database, []byte(mark)))
}

func maintenance(s *env) {
	s.put("a", "1")
	endpoint := s.server.Endpoint
	earlier, err := s.client.Status(s.ctx, endpoint)
	s.must(err)

	// A linearizable read waits until everything committed so far has been applied.
	_, err = s.client.Get(s.ctx, s.key("a"))
	s.must(err)
	status, err := s.client.Status(s.ctx, endpoint)
	s.must(err)

	s.record("version 3.4: %t, leader itself: %t, learner: %t, errors: %d",
		strings.HasPrefix(status.Version, "3.4."), status.Leader == status.Header.MemberId,
		status.IsLearner, len(status.Errors))
	caughtUp := status.RaftAppliedIndex >= earlier.RaftIndex && earlier.RaftIndex >= earlier.RaftAppliedIndex
	s.record("revision %s, caught up: %t, a term: %t",
		s.rev(status.Header.Revision), caughtUp, status.RaftTerm > 0)
	inUseFits := status.DbSizeInUse > 0 && status.DbSizeInUse <= status.DbSize
	s.record("database %t, size in use plausible %t", status.DbSize > 0, inUseFits)

	before, err := s.client.HashKV(s.ctx, endpoint, s.at(1))
	s.must(err)
	s.put("a", "2")
	after, err := s.client.HashKV(s.ctx, endpoint, s.at(1))
	s.must(err)
	now, err := s.client.HashKV(s.ctx, endpoint, 0)
	s.must(err)
	s.record("the old revision's hash is unchanged: %t, the current one differs: %t",
		before.Hash == after.Hash, before.Hash != now.Hash)
	_, err = s.client.HashKV(s.ctx, endpoint, s.at(100))
	s.record("hash at a future revision: %s", outcome(err))

	_, err = s.client.Defragment(s.ctx, endpoint)
	s.record("defragment: %s", outcome(err))
	s.get("after it", "a")

	alarms, err := s.client.AlarmList(s.ctx)
	s.must(err)
	s.record("%d alarms", len(alarms.Alarms))
	disarmed, err := s.client.AlarmDisarm(s.ctx, &clientv3.AlarmMember{})
	s.must(err)
	s.record("%d disarmed", len(disarmed.Alarms))

	_, err = s.client.MoveLeader(s.ctx, 12345)
	s.record("transfer leadership to an unknown member: %s", outcome(err))
	_, err = s.client.MoveLeader(s.ctx, status.Leader)
	s.record("transfer leadership to the leader: %s", outcome(err))
}

func cluster(s *env) {
	list, err := s.client.MemberList(s.ctx)
	s.must(err)
	for _, m := range list.Members {
		s.record("member %q, %d peer URLs, %d client URLs, learner %t, the one that answers %t",
			m.Name, len(m.PeerURLs), len(m.ClientURLs), m.IsLearner, m.ID == list.Header.MemberId)
	}

	s.record("endpoints from the member list: %s", outcome(s.client.Sync(s.ctx)))
	_, err = s.client.Put(clientv3.WithRequireLeader(s.ctx), s.key("a"), "1")
	s.record("put with a leader: %s", outcome(err))
	health, err := healthpb.NewHealthClient(s.client.ActiveConnection()).Check(s.ctx, &healthpb.HealthCheckRequest{})
	s.must(err)
	s.record("health: %s", health.Status)
}
