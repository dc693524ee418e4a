package alarm

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch06-storage/backend"
)

// Each test in this file is named after a row in final/test/REGRESSIONS.md.

// everyState returns every combination of alarms that members 1 and 2 can have, including alarms of an
// unknown type.
func everyState() (states [][]*pb.AlarmMember) {
	var single []*pb.AlarmMember
	for _, id := range []uint64{1, 2} {
		for _, at := range []pb.AlarmType{none, nospace, corrupt, 9} {
			single = append(single, alarmOf(id, at))
		}
	}
	for set := range 1 << len(single) {
		var state []*pb.AlarmMember
		for i, m := range single {
			if set>>i&1 == 1 {
				state = append(state, m)
			}
		}
		states = append(states, state)
	}
	return states
}

// Whichever alarms are active, a member must have the same ones after a crash and after a clean stop, and must be
// able to deactivate them all (row M5 in final/test/REGRESSIONS.md). The test tries every combination of four alarm
// types on two members. Get(none) lists the alarms of every type.
func TestRegression_M5_RestartInEveryAlarmState(t *testing.T) {
	m := startMember(t, filepath.Join(t.TempDir(), "db"))
	defer func() { m.stop() }()
	for _, state := range everyState() {
		for _, a := range state {
			m.Activate(0, ids.ID(a.MemberID), a.Alarm)
		}
		want := show(m.Get(none))
		require.Len(t, want, len(state))
		m.be.ForceCommit()
		startOn(t, m.diskImage(), func(again *member) {
			require.Equal(t, want, show(again.Get(none)), "after a crash")
		})
		m = m.restarted()
		require.Equal(t, want, show(m.Get(none)), "after a clean stop")
		for _, a := range state {
			require.Equal(t, a, m.Deactivate(0, ids.ID(a.MemberID), a.Alarm), "in state %v", want)
		}
		require.Empty(t, m.Get(none), "after all of %v was deactivated", want)
	}
	m = m.restarted()
	require.Empty(t, m.onDisk())
}

// eager is a backend that commits every time its batch is unlocked, and then calls afterCommit.
type eager struct {
	backend.Backend
	afterCommit func()
}

type eagerTx struct {
	backend.BatchTx
	afterCommit func()
}

func (e eager) BatchTx() backend.BatchTx { return eagerTx{e.Backend.BatchTx(), e.afterCommit} }

func (e eagerTx) Unlock() {
	e.BatchTx.Unlock()
	e.Commit()
	e.afterCommit()
}

// The test simulates a power failure after every possible commit. The file must reflect exactly the entries up to
// its consistent index, and applying the rest of the log must bring the member back to where it was. M5 is a row
// in final/test/REGRESSIONS.md.
func TestRegression_M5_PowerOffWhileAlarmsChange(t *testing.T) {
	activate, deactivate := pb.AlarmRequest_ACTIVATE, pb.AlarmRequest_DEACTIVATE
	log := []*pb.AlarmRequest{
		{Action: activate, MemberID: 1, Alarm: nospace},
		{Action: activate, MemberID: 2, Alarm: nospace},
		{Action: activate, MemberID: 2, Alarm: nospace}, // changes nothing
		{Action: deactivate, MemberID: 1, Alarm: nospace},
		{Action: activate, MemberID: 1, Alarm: corrupt},
		{Action: activate}, // has neither a member nor a type
		{Action: deactivate, MemberID: 2, Alarm: nospace},
		{Action: activate, MemberID: 1, Alarm: nospace},
		{Action: deactivate, MemberID: 1, Alarm: corrupt},
	}
	after := [][]string{{}} // after[n] lists the alarms after the first n entries
	reference := newMember(t)
	for i, r := range log {
		reference.Apply(uint64(i+1), r)
		after = append(after, show(reference.Get(none)))
	}

	m := newMember(t)
	var images [][]byte

	// The eager backend commits after every write, and then the callback copies the file. Seven of the nine
	// entries change something.
	m.be = eager{m.be, func() { images = append(images, m.diskImage()) }}
	for i, r := range log {
		m.Apply(uint64(i+1), r)
	}
	require.GreaterOrEqual(t, len(images), 7, "each entry that changes something is written")
	for n, image := range images {
		startOn(t, image, func(again *member) {
			index := again.be.ConsistentIndex()
			require.Equal(t, after[index], show(again.Get(none)),
				"power off after commit %d: the alarms on disk must be those after entries 1..%d", n+1, index)
			for i := index; i < uint64(len(log)); i++ {
				again.Apply(i+1, log[i])
			}
			require.Equal(t, after[len(log)], show(again.Get(none)),
				"after the log was applied again from entry %d", index+1)
		})
	}
}
