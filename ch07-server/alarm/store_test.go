package alarm

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch06-storage/backend"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var quiet = slog.New(slog.DiscardHandler)

// member is an AlarmStore with its own database file, as in an etcd member.
type member struct {
	t    *testing.T
	path string
	be   backend.Backend
	*AlarmStore
}

func (m *member) Backend() backend.Backend { return m.be }

// startMember opens the database at path. The backend commits only when it is told to.
func startMember(t *testing.T, path string) *member {
	be, err := backend.Open(backend.Config{
		Path: path, BatchInterval: 1000 * time.Hour, UnsafeNoFsync: true, Logger: quiet,
	})
	require.NoError(t, err)
	m := &member{t: t, path: path, be: be}
	m.AlarmStore, err = NewAlarmStore(quiet, m)
	require.NoError(t, err)
	return m
}

func newMember(t *testing.T) *member {
	m := startMember(t, filepath.Join(t.TempDir(), "db"))
	t.Cleanup(m.stop)
	return m
}

func (m *member) stop() { require.NoError(m.t, m.be.Close()) }

// restarted stops the member cleanly and starts it again.
func (m *member) restarted() *member {
	m.stop()
	return startMember(m.t, m.path)
}

// diskImage returns a copy of the file, as a crash at this moment would leave it.
func (m *member) diskImage() []byte {
	image, err := os.ReadFile(m.path)
	require.NoError(m.t, err)
	return image
}

// startOn starts a member on a disk image, calls fn with it and stops it.
func startOn(t *testing.T, image []byte, fn func(*member)) {
	path := filepath.Join(t.TempDir(), "db")
	require.NoError(t, os.WriteFile(path, image, 0o600))
	m := startMember(t, path)
	defer m.stop()
	fn(m)
}

// onDisk lists the keys of the bucket.
func (m *member) onDisk() (keys [][]byte) {
	tx := m.be.ReadTx()
	tx.Lock()
	defer tx.Unlock()
	err := tx.UnsafeForEach(backend.BucketAlarm, func(k, v []byte) error {
		require.Empty(m.t, v, "value of key %x", k)
		keys = append(keys, append([]byte(nil), k...))
		return nil
	})
	require.NoError(m.t, err)
	return keys
}

// plant writes a key directly into the bucket, bypassing the store.
func (m *member) plant(key []byte) {
	tx := m.be.BatchTx()
	tx.Lock()
	defer tx.Unlock()
	tx.UnsafePut(backend.BucketAlarm, key, nil)
}

func alarmOf(id uint64, at pb.AlarmType) *pb.AlarmMember {
	return &pb.AlarmMember{MemberID: id, Alarm: at}
}

// show formats alarms as strings, which are easier to read when a test fails.
func show(alarms []*pb.AlarmMember) []string {
	list := []string{}
	for _, m := range alarms {
		list = append(list, m.Alarm.String()+" of "+ids.ID(m.MemberID).String())
	}
	return list
}

const (
	none    = pb.AlarmType_NONE
	nospace = pb.AlarmType_NOSPACE
	corrupt = pb.AlarmType_CORRUPT
)

// An alarm type stays active until every member's alarm of that type has been deactivated.
func TestAnAlarmLastsUntilItIsDeactivated(t *testing.T) {
	m := newMember(t)
	require.False(t, m.Active(nospace))

	// The arguments of Activate and Deactivate are the index of the Raft entry, the member ID and the alarm type.
	require.Equal(t, alarmOf(7, nospace), m.Activate(1, 7, nospace))
	require.Equal(t, alarmOf(7, nospace), m.Activate(2, 7, nospace), "activating it again must give the same response")
	m.Activate(3, 8, nospace)
	require.True(t, m.Active(nospace))

	require.Equal(t, alarmOf(7, nospace), m.Deactivate(4, 7, nospace))
	require.True(t, m.Active(nospace), "member 8 still has no space")
	require.Nil(t, m.Deactivate(5, 7, nospace), "there is nothing to deactivate any more")
	require.Nil(t, m.Deactivate(5, 8, corrupt), "alarms of one member are independent")
	m.Deactivate(6, 8, nospace)
	require.False(t, m.Active(nospace))
	require.Empty(t, m.onDisk())
}

// Alarms are sorted by type, and then by member ID. The expected IDs are in hexadecimal.
func TestGetReturnsASortedCopy(t *testing.T) {
	m := newMember(t)
	for _, id := range []ids.ID{300, 2, 1 << 63, 40} {
		m.Activate(0, id, corrupt)
		m.Activate(0, id, nospace)
	}
	m.Activate(0, 5, none)
	want := []string{
		"NONE of 5",
		"NOSPACE of 2", "NOSPACE of 28", "NOSPACE of 12c", "NOSPACE of 8000000000000000",
		"CORRUPT of 2", "CORRUPT of 28", "CORRUPT of 12c", "CORRUPT of 8000000000000000",
	}
	require.Equal(t, want, show(m.Get(none)), "NONE asks for all")
	require.Equal(t, want[1:5], show(m.Get(nospace)))
	m.Get(none)[0].MemberID = 99
	require.Equal(t, want, show(m.Get(none)), "changing the returned list must not affect the store")
}

// TestAlarmResponsesMatchEtcd34 replays requests that were recorded through the gateway of etcd 3.4.23.
// That server lists alarms in no particular order, whereas ours sorts them.
func TestAlarmResponsesMatchEtcd34(t *testing.T) {
	m := newMember(t)
	get, activate, deactivate := pb.AlarmRequest_GET, pb.AlarmRequest_ACTIVATE, pb.AlarmRequest_DEACTIVATE
	for i, step := range []struct {
		proves string
		action pb.AlarmRequest_AlarmAction
		id     uint64
		alarm  pb.AlarmType
		want   []string
	}{
		{"a member need not exist", activate, 1, corrupt, []string{"CORRUPT of 1"}},
		{"activating twice gives the same response", activate, 1, corrupt, []string{"CORRUPT of 1"}},
		{"another type", activate, 2, nospace, []string{"NOSPACE of 2"}},
		{"NONE lists all", get, 0, none, []string{"NOSPACE of 2", "CORRUPT of 1"}},
		{"GET with a type lists only that type", get, 0, nospace, []string{"NOSPACE of 2"}},
		{"GET ignores the member", get, 1, nospace, []string{"NOSPACE of 2"}},
		{"deactivating returns the alarm", deactivate, 2, nospace, []string{"NOSPACE of 2"}},
		{"deactivating twice returns nothing", deactivate, 2, nospace, []string{}},
		{"deactivating an alarm that was never active", deactivate, 9, corrupt, []string{}},
		{"NONE can be active", activate, 7, none, []string{"NONE of 7"}},
		{"an unknown type can be active", activate, 7, 9, []string{"9 of 7"}},
		{"NONE and unknown types are listed", get, 0, none, []string{"NONE of 7", "CORRUPT of 1", "9 of 7"}},
		{"NONE deactivates only itself", deactivate, 7, none, []string{"NONE of 7"}},
		{"member 0 counts as a member", activate, 0, nospace, []string{"NOSPACE of 0"}},
		{"the alarm of member 0 is listed", get, 0, nospace, []string{"NOSPACE of 0"}},
		{"without member and type", deactivate, 0, none, []string{}},
	} {
		r := &pb.AlarmRequest{Action: step.action, MemberID: step.id, Alarm: step.alarm}
		require.NoError(t, Check(r), step.proves)
		require.Equal(t, step.want, show(m.Apply(uint64(i+1), r).Alarms), step.proves)
	}
}

// Both of these requests make etcd 3.4.23 panic. The second one ends up in its log, so it panics again on every
// restart. That request names neither a member nor a type, so its database key would be empty.
func TestRequestsThatPanicEtcd34ChangeNothing(t *testing.T) {
	m := newMember(t)
	for _, c := range []struct {
		name string
		r    *pb.AlarmRequest
		want error
	}{
		{"an unknown action", &pb.AlarmRequest{Action: 7, MemberID: 7, Alarm: nospace}, ErrUnknownAction},
		{"an alarm without a key", &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE}, ErrEmptyAlarm},
	} {
		require.ErrorIs(t, Check(c.r), c.want, c.name)
		require.Empty(t, m.Apply(5, c.r).Alarms, c.name)
		require.Empty(t, m.Get(none), c.name)
		require.Zero(t, m.be.ConsistentIndex(),
			"%s: a request without effect does not move the consistent index", c.name)
	}
}

// The recorded keys are those that etcd 3.4.23 wrote for the same alarms, sorted as they are in the bucket. Our
// store must write the same keys, and must be able to load and delete the keys that etcd wrote.
func TestTheBucketHasTheFormatOfEtcd34(t *testing.T) {
	recorded := [][]byte{
		// NOSPACE of 1
		{0x08, 0x01, 0x10, 0x01},
		// NONE of 7
		{0x08, 0x07},
		// NOSPACE of 12345678901234567890
		{0x08, 0xd2, 0x95, 0xfc, 0xd8, 0xce, 0xb1, 0xaa, 0xaa, 0xab, 0x01, 0x10, 0x01},
		// CORRUPT of 255
		{0x08, 0xff, 0x01, 0x10, 0x02},
		// NOSPACE of 0
		{0x10, 0x01},
	}
	written := newMember(t)
	written.Activate(0, 255, corrupt)
	written.Activate(0, 0, nospace)
	written.Activate(0, 1, nospace)
	written.Activate(0, 12345678901234567890, nospace)
	written.Activate(0, 7, none)
	require.Equal(t, recorded, written.onDisk())

	read := newMember(t)
	for _, key := range recorded {
		read.plant(key)
	}
	require.NoError(t, read.Restore())
	require.Equal(t, show(written.Get(none)), show(read.Get(none)))
	for _, m := range read.Get(none) {
		require.NotNil(t, read.Deactivate(0, ids.ID(m.MemberID), m.Alarm))
	}
	require.Empty(t, read.onDisk(), "deactivating an alarm that etcd 3.4 wrote must delete its key")
}

// Each key in the bucket is an alarm, encoded as a protobuf message. The last three keys can be decoded, but the
// store would encode those alarms differently. It could never delete such a key, so it must refuse it too.
func TestADamagedBucketIsRefused(t *testing.T) {
	for name, key := range map[string][]byte{
		"not a protobuf message":  {0xff, 0xff},
		"cut short":               {0x08},
		"fields in another order": {0x10, 0x01, 0x08, 0x01},
		"an explicit zero":        {0x08, 0x01, 0x10, 0x00},
		"a field unknown to 3.4":  {0x08, 0x01, 0x10, 0x01, 0x18, 0x01},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMember(t)
			m.Activate(0, 5, nospace)
			m.plant(key)
			_, err := NewAlarmStore(quiet, m)
			require.ErrorContains(t, err, "in bucket alarm is not an alarm")
			require.ErrorContains(t, err, "replace this member")
			require.ErrorContains(t, m.Restore(), "is not an alarm")
			require.Equal(t, []string{"NOSPACE of 5"}, show(m.Get(none)), "a failed Restore changes nothing")
		})
	}
}

// The gauge of an alarm is 1 while the alarm is active, and 0 otherwise. That must also hold after Restore has
// loaded the alarms of another database.
func TestMetricsFollowTheAlarms(t *testing.T) {
	gauge := func(id, at string) float64 {
		var read dto.Metric
		require.NoError(t, alarmsActive.WithLabelValues(id, at).Write(&read))
		return read.GetGauge().GetValue()
	}
	m := newMember(t)
	m.Activate(0, 0xabc, nospace)
	require.Equal(t, 1.0, gauge("abc", "NOSPACE"))
	m.Deactivate(0, 0xabc, nospace)
	require.Equal(t, 0.0, gauge("abc", "NOSPACE"))

	m.Activate(0, 0xabc, corrupt)
	own := m.be
	m.be = newMember(t).be // like installing a snapshot from a member without alarms
	require.NoError(t, m.Restore())
	require.Equal(t, 0.0, gauge("abc", "CORRUPT"))
	require.Empty(t, m.Get(none)) // Get(none) lists the alarms of every type.
	m.be = own
	require.NoError(t, m.Restore())
	require.Equal(t, 1.0, gauge("abc", "CORRUPT"))
}
