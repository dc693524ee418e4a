package embed

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch07-server/apply/quota"
)

func TestAServerThatEmulates36ReportsItsQuotaAndTheHashedRevision(t *testing.T) {
	cfg := config(t.TempDir())
	cfg.EmulatedEtcdVersion = "3.6.14"
	c := dial(t, running(t, cfg))
	c.put(t, "a", "1")
	c.put(t, "a", "2")

	s, err := c.Status(within(t), &pb.StatusRequest{})
	require.NoError(t, err)
	require.EqualValues(t, int64(quota.DefaultBytes), s.DbSizeQuota)

	// Revision 0 stands for the current revision, which is 3.
	for requested, hashed := range map[int64]int64{0: 3, 2: 2} {
		h, err := c.HashKV(within(t), &pb.HashKVRequest{Revision: requested})
		require.NoError(t, err)
		require.Equal(t, hashed, h.HashRevision)
	}
}

// Newer clients put "Bearer " before their token, and use the path /v3/maintenance/hashkv. They also ask whether
// authentication is enabled, which must work with any token or with none.
func TestTokensAndPathsOfNewerClients(t *testing.T) {
	w := newWeb(t)
	root, other := w.enableV3()

	w.expect(200, "Bearer "+root, "POST /v3/maintenance/hashkv", `{}`)
	w.expect(403, "Bearer "+other, "POST /v3/maintenance/hashkv", `{}`)
	w.expect(401, "Bearer ", "POST /v3/maintenance/hashkv", `{}`)
	w.expect(204, "Bearer "+root, "PUT /config/local/log", `{"Level":"INFO"}`)

	for _, token := range []string{root, other, "expired.1", ""} {
		require.Contains(t, string(w.expect(200, token, "POST /v3/auth/status", `{}`)), `"enabled":true`)
	}
}

// The server must accept calls that are compressed with gzip. The test does not import the gzip compressor. That
// import would register it for the whole process, and so hide a missing import in the server.
func TestCallsMayBeCompressed(t *testing.T) {
	c := dial(t, running(t, config(t.TempDir())))
	compressed := grpc.UseCompressor("gzip")

	_, err := c.Txn(within(t), &pb.TxnRequest{Success: []*pb.RequestOp{putOp("a", "1")}}, compressed)
	require.NoError(t, err)
	got, err := c.Range(within(t), &pb.RangeRequest{Key: []byte("a")}, compressed)
	require.NoError(t, err)
	require.Equal(t, "1", string(got.Kvs[0].Value))

	_, err = c.Put(within(t), &pb.PutRequest{Key: []byte("a"), Value: make([]byte, 8<<20)}, compressed)
	require.Equal(t, codes.ResourceExhausted, status.Code(err), "the size limit applies to the decompressed request")
}

func TestMethodsOfLaterVersionsAreUnimplemented(t *testing.T) {
	c := dial(t, running(t, config(t.TempDir())))
	_, err := c.Downgrade(within(t), &pb.DowngradeRequest{})
	require.Equal(t, codes.Unimplemented, status.Code(err))

	err = c.conn.Invoke(within(t), "/etcdserverpb.KV/RangeStream", &pb.RangeRequest{}, &pb.RangeResponse{})
	require.Equal(t, codes.Unimplemented, status.Code(err))
}
