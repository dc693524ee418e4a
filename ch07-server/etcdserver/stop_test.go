package etcdserver

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Stop closes the stores only after all of the server's goroutines have finished with them. The hour of
// work in this test passes in virtual time.
func TestStopWaitsForTheServersGoroutines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newManualServer(t, quietConfig(t))
		ended := false
		s.goAttach(func() {
			<-s.StoppingNotify()
			time.Sleep(time.Hour)
			s.KV().Commit()
			ended = true
		})
		s.Stop()
		require.True(t, ended)
	})
}

func TestStopWaitsForTheEntryThatIsBeingApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := quietConfig(t)
		s, err := NewServer(cfg)
		require.NoError(t, err)
		begun, rev := make(chan struct{}), s.KV().Rev()
		beforeApply(s, func(*pb.InternalRaftRequest) {
			close(begun)
			time.Sleep(time.Minute)
		})
		s.Start()
		<-s.ReadyNotify()
		call := startCall(putOf(s, t.Context()))
		<-begun
		s.Stop()
		require.Equal(t, rev+1, s.KV().Rev(), "Stop must wait until the entry has been applied")
		require.ErrorIs(t, call.returned(t, "the server has stopped"), ErrStopped)
	})
}

// The channel that StopNotify returns is closed when the server has finished stopping, not when it begins
// to. A second call to Stop returns too.
func TestStopNotifyIsClosedAfterTheStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newManualServer(t, quietConfig(t))
		release := make(chan struct{})
		s.goAttach(func() { <-release })
		stop := startCall(func() error { s.Stop(); return nil })
		stop.waits(t, "a goroutine is still running")
		<-s.StoppingNotify()
		select {
		case <-s.StopNotify():
			t.Fatal("the channel of StopNotify was closed too early")
		default:
		}
		close(release)
		require.NoError(t, stop.returned(t, "everything has ended"))
		<-s.StopNotify()
		s.Stop()
	})
}
