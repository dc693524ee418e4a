package snappb_test

import (
	"hash/crc32"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv/wiretest"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/snap/snappb"
)

const layout = `
message snapshot {
  optional uint32 crc = 1;
  optional bytes data = 2;
}
`

// The hand-written encoder must produce the same bytes as the protobuf library, for nil data, for empty data,
// and for random values drawn with seed 1.
func TestEncodingMatchesTheProtobufLibrary(t *testing.T) {
	s := wiretest.Compile(t, layout)
	wiretest.CheckWriting(t, s, "snapshot", 1, snappb.Snapshot{}, snappb.Snapshot{Data: []byte{}})
}

// A snapshot file from etcd must encode back to the same bytes, have a correct checksum, and contain a Raft
// snapshot. etcd took this snapshot at index 11.
func TestRecordedFile(t *testing.T) {
	b, err := os.ReadFile("testdata/etcd-3.4.23.snap")
	require.NoError(t, err)
	file := wiretest.CheckBytes[snappb.Snapshot](t, b)
	require.Equal(t, crc32.Checksum(file.Data, crc32.MakeTable(crc32.Castagnoli)), file.Crc)
	inner := wiretest.CheckBytes[raftpb.Snapshot](t, file.Data)
	require.EqualValues(t, 11, inner.Metadata.Index)
}

func FuzzSnapshot(f *testing.F) {
	wiretest.FuzzReading[snappb.Snapshot](f, wiretest.Compile(f, layout), "snapshot")
}
