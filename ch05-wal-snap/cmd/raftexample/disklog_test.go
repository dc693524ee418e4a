package main

import (
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch03-etcdraft/raftexample"
	"insideetcd/ch03-etcdraft/raftpb"
)

// A log that was cut off between two records looks complete, but its commit index shows that entries are
// missing. The test imitates such a log by saving a commit index of 9 with only entry 1.
func TestALostTailIsRefused(t *testing.T) {
	quiet, dir := slog.New(slog.DiscardHandler), filepath.Join(t.TempDir(), "member")
	log, err := openLog(quiet, dir, "-id 1")
	require.NoError(t, err)
	_, err = log.Load()
	require.NoError(t, err)
	require.NoError(t, log.Save(raftpb.HardState{Term: 2, Commit: 9}, []raftpb.Entry{{Term: 2, Index: 1}}))
	require.NoError(t, log.Close())
	log, err = openLog(quiet, dir, "-id 1")
	require.NoError(t, err)
	defer log.Close()
	_, err = raftexample.Start(raftexample.Config{
		ID: 1, Peers: map[uint64]string{1: "http://127.0.0.1:1"}, Log: log,
		Transport: raftexample.NewHTTPTransport(quiet, nil), Logger: quiet,
	})
	require.ErrorIs(t, err, raftexample.ErrLost)
}

func TestAnotherMembersLogIsRefused(t *testing.T) {
	quiet, dir := slog.New(slog.DiscardHandler), filepath.Join(t.TempDir(), "member")
	load := func(id uint64) (raftexample.Saved, error) {
		log, err := openLog(quiet, dir, options{id: id}.owner())
		require.NoError(t, err)
		defer log.Close()
		saved, err := log.Load()
		if err == nil && len(saved.Entries) == 0 {
			require.NoError(t, log.Save(raftpb.HardState{Term: 2, Commit: 1}, []raftpb.Entry{{Term: 2, Index: 1}}))
		}
		return saved, err
	}
	_, err := load(1)
	require.NoError(t, err)
	saved, err := load(2)
	require.ErrorIs(t, err, errForeign)
	require.ErrorContains(t, err, dir)
	require.Empty(t, saved)
	saved, err = load(1)
	require.NoError(t, err, "the member that wrote the log should still be able to open it")
	require.Len(t, saved.Entries, 1)
}
