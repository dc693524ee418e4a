package apply

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// unlimited is a SizeLimit that has room for everything.
type unlimited struct{}

func (unlimited) NeedsSpace(*pb.InternalRaftRequest) bool       { return false }
func (unlimited) AvailableAtApply(*pb.InternalRaftRequest) bool { return true }

func TestTheCorruptAlarmRejectsEveryChangeToKeysAndLeases(t *testing.T) {
	m := newMember(t)
	m.a = Guard(m.a, m.alarms, unlimited{}, nil)
	setAlarm := func(action pb.AlarmRequest_AlarmAction) {
		r := &pb.AlarmRequest{Action: action, MemberID: 1, Alarm: pb.AlarmType_CORRUPT}
		require.NoError(t, m.apply(&pb.InternalRaftRequest{Alarm: r}).Err)
	}

	for _, r := range []*pb.InternalRaftRequest{
		{Put: &pb.PutRequest{Key: []byte("k")}},
		{DeleteRange: &pb.DeleteRangeRequest{Key: []byte("k")}},
		{Txn: &pb.TxnRequest{}},
		{Compaction: &pb.CompactionRequest{Revision: 1}},
		{LeaseGrant: &pb.LeaseGrantRequest{ID: 7, TTL: 60}},
		{LeaseRevoke: &pb.LeaseRevokeRequest{ID: 7}},
	} {
		setAlarm(pb.AlarmRequest_ACTIVATE)
		require.ErrorIs(t, m.apply(r).Err, ErrCorrupt, "%v", r)

		setAlarm(pb.AlarmRequest_DEACTIVATE)
		require.NoError(t, m.apply(r).Err, "%v", r)
	}
}
