package main

import (
	"flag"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch05-wal-snap/wal"
)

var update = flag.Bool("update", false, "write the golden file")

var quiet = slog.New(slog.DiscardHandler)

// singleSpaced removes the extra spaces that package prototext inserts in some builds.
func singleSpaced(text string) string {
	return regexp.MustCompile(` +`).ReplaceAllString(text, " ")
}

// dataDir returns a data directory whose only segment has the given content.
func dataDir(t *testing.T, segment []byte) string {
	dir := t.TempDir()
	walDir := filepath.Join(dir, "member", "wal")
	require.NoError(t, os.MkdirAll(walDir, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(walDir, "0000000000000000-0000000000000000.wal"), segment, 0o600))
	return dir
}

func segmentOfEtcd(t *testing.T) []byte {
	segment, err := os.ReadFile("../../wal/testdata/etcd-3.4.23.wal")
	require.NoError(t, err)
	return segment
}

// The listing of a log segment that etcd 3.4.23 wrote must match testdata/list.txt, apart from spacing.
func TestDescribesEtcdsLog(t *testing.T) {
	var out strings.Builder
	require.NoError(t, dump(&out, dataDir(t, segmentOfEtcd(t))))
	if *update {
		require.NoError(t, os.WriteFile("testdata/list.txt", []byte(out.String()), 0o644))
	}
	want, err := os.ReadFile("testdata/list.txt")
	require.NoError(t, err)
	require.Equal(t, singleSpaced(string(want)), singleSpaced(out.String()))
}

func TestADirectoryWithoutALogIsAnError(t *testing.T) {
	require.ErrorContains(t, dump(new(strings.Builder), t.TempDir()), "there is no log in")
}

func TestDamageEndsTheListing(t *testing.T) {
	const offsetOfEntry6 = 680
	segment := segmentOfEtcd(t)
	segment[offsetOfEntry6+100] ^= 0x20

	var out strings.Builder
	err := dump(&out, dataDir(t, segment))
	require.ErrorIs(t, err, wal.ErrCRCMismatch)
	require.Contains(t, out.String(), "index 5,")
	require.NotContains(t, out.String(), "index 6,")
}

// The log of a running member is locked; reading it needs no lock.
func TestReadsTheLogOfARunningMember(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "wal")
	w, err := wal.Create(quiet, dir, []byte("not etcd"))
	require.NoError(t, err)
	defer w.Close()
	require.NoError(t, w.Save(raftpb.HardState{Term: 1}, []raftpb.Entry{{Index: 1, Term: 1}}))

	var out strings.Builder
	require.NoError(t, dump(&out, dir))
	require.Contains(t, out.String(), "8 bytes in an unknown format")
	require.Contains(t, out.String(), "index 1, term 1: empty")
}

func encode(t *testing.T, r *pb.InternalRaftRequest) []byte {
	data, err := r.MarshalVTStrict()
	require.NoError(t, err)
	return data
}

func TestSecretsAreNeverPrinted(t *testing.T) {
	const secret = "s3cret"
	userV2 := pb.Request{Method: "PUT", Path: "/2/users/ann", Val: secret, PrevValue: secret}.AppendTo(nil)
	for _, r := range []*pb.InternalRaftRequest{
		{AuthUserAdd: &pb.AuthUserAddRequest{Name: "ann", Password: secret, HashedPassword: secret}},
		{AuthUserChangePassword: &pb.AuthUserChangePasswordRequest{
			Name: "ann", Password: secret, HashedPassword: secret,
		}},
		{Authenticate: &pb.InternalAuthenticateRequest{Name: "ann", Password: secret, SimpleToken: secret}},
		{V2: userV2},
	} {
		text := describeEntry(raftpb.Entry{Data: encode(t, r)})
		require.Contains(t, text, "ann")
		require.NotContains(t, text, secret)
	}

	// The secret must also stay hidden in a bare v2 request, in an unknown field, and in data that is not a
	// request at all.
	unknownField := protowire.AppendString(protowire.AppendTag(nil, 9999, protowire.BytesType), secret)
	for _, data := range [][]byte{userV2, unknownField, []byte(secret)} {
		require.NotContains(t, describeEntry(raftpb.Entry{Data: data}), secret)
	}
}

// The description of a v2 request includes the conditions under which the request takes effect.
func TestConditionsOfV2Requests(t *testing.T) {
	r := pb.Request{Method: "DELETE", Path: "/1/a", PrevValue: "w", PrevIndex: 4, PrevExist: new(true)}
	require.Equal(t, "v2 DELETE \"/1/a\" prevValue=`w` prevIndex=4 prevExist=true", describeV2(r))
}
