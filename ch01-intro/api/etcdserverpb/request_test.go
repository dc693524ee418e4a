package etcdserverpb_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/testenv/wiretest"
)

const layout = `
message Request {
  optional uint64 ID = 1;
  optional string Method = 2;
  optional string Path = 3;
  optional string Val = 4;
  optional bool Dir = 5;
  optional string PrevValue = 6;
  optional uint64 PrevIndex = 7;
  optional bool PrevExist = 8;
  optional int64 Expiration = 9;
  optional bool Wait = 10;
  optional uint64 Since = 11;
  optional bool Recursive = 12;
  optional bool Sorted = 13;
  optional bool Quorum = 14;
  optional int64 Time = 15;
  optional bool Stream = 16;
  optional bool Refresh = 17;
}
message Metadata {
  optional uint64 NodeID = 1;
  optional uint64 ClusterID = 2;
}
`

const recordedPath = "testdata/etcd-3.4.23.txt"

// The hand-written encoders must produce the same bytes as the protobuf library, for the given values and for
// random ones. The numbers 1 and 2 are the seeds of the random values.
func TestEncodingMatchesTheProtobufLibrary(t *testing.T) {
	s := wiretest.Compile(t, layout)
	wiretest.CheckWriting(t, s, "Request", 1, etcdserverpb.Request{},
		etcdserverpb.Request{Expiration: -1, PrevExist: new(false), Refresh: new(true)})
	wiretest.CheckWriting(t, s, "Metadata", 2, etcdserverpb.Metadata{})
}

// The v2 requests and the WAL metadata that etcd 3.4.23 wrote must decode to the right values. CheckBytes also
// checks that they encode to the same bytes again.
func TestRecordedRequests(t *testing.T) {
	recorded := wiretest.Recorded(t, recordedPath)
	var requests []string
	for _, b := range recorded["request"] {
		r := wiretest.CheckBytes[etcdserverpb.Request](t, b)
		requests = append(requests, r.Method+" "+r.Path)
	}
	require.Equal(t, []string{
		"PUT /0/members/2e1259d415f2a040/attributes",
		"PUT /0/version",
		"PUT /1/two",
		"PUT /1/two",
		"QGET /1/two",
	}, requests)

	require.Len(t, recorded["metadata"], 1)
	m := wiretest.CheckBytes[etcdserverpb.Metadata](t, recorded["metadata"][0])
	require.EqualValues(t, uint64(0x2e1259d415f2a040), m.NodeID)
	require.EqualValues(t, uint64(0x48276a8f75b6a87), m.ClusterID)
}

// Nothing in the Raft log marks which of the two kinds of request an entry holds. Data that does not
// decode as an InternalRaftRequest is taken to be a Request, so no Request may decode as one.
func TestStrictDecodingDistinguishesTheTwoKinds(t *testing.T) {
	recorded := wiretest.Recorded(t, recordedPath)
	sync := etcdserverpb.Request{Method: "SYNC", ID: 1, Time: 1}.AppendTo(nil)
	for _, b := range append(recorded["request"], sync) {
		require.Error(t, new(etcdserverpb.InternalRaftRequest).UnmarshalVT(b), "a Request: %x", b)
	}
	require.NotEmpty(t, recorded["internal"])
	for _, b := range recorded["internal"] {
		require.NoError(t, new(etcdserverpb.InternalRaftRequest).UnmarshalVT(b), "%x", b)
	}
}

func FuzzRequest(f *testing.F) {
	schema := wiretest.Compile(f, layout)
	seeds := wiretest.Recorded(f, recordedPath)["request"]
	wiretest.FuzzReading[etcdserverpb.Request](f, schema, "Request", seeds...)
}

func FuzzMetadata(f *testing.F) {
	schema := wiretest.Compile(f, layout)
	seeds := wiretest.Recorded(f, recordedPath)["metadata"]
	wiretest.FuzzReading[etcdserverpb.Metadata](f, schema, "Metadata", seeds...)
}
