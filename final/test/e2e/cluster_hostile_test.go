package e2e

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/prototext"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/v3rpc/stub"
	"insideetcd/final/localcluster"
)

// hostile are transactions that etcd 3.4 proposes, although it should refuse some of them. If differs
// names an entry in DIFFERS.md, our server refuses the transaction. Once a transaction is in the log, it
// must have the same result on every member.
var hostile = []struct{ name, differs, txn string }{
	{"deletes all keys from one on, and puts one of them", "S9",
		`success { request_delete_range { key: "a" range_end: "\000" } } success { request_put { key: "c" value: "1" } }`},
	{"puts a key, and deletes all keys from a smaller one on", "S9",
		`success { request_put { key: "c" value: "2" } } success { request_delete_range { key: "b" range_end: "\000" } }`},
	{"one nested transaction puts what the next one deletes", "SIBLINGS",
		`success { request_txn { success { request_put { key: "n" value: "1" } } } }
		 success { request_txn { success { request_delete_range { key: "n" } } } }`},
	{"nested transactions whose compares see the state before all", "",
		`success { request_put { key: "x" value: "1" } }
		 success { request_txn { compare { key: "x" target: VERSION version: 0 } success { request_put { key: "y" value: "new" } } failure { request_put { key: "z" value: "old" } } } }`},
	{"deletes keys that do not exist, and puts with a lease that does not exist", "",
		`success { request_delete_range { key: "nothing" range_end: "nowhere" } } success { request_put { key: "l" value: "1" lease: 4711 } }`},
	{"keeps the value of a key that does not exist", "",
		`success { request_put { key: "p" value: "1" } } success { request_put { key: "not there" ignore_value: true } }`},
	{"a compare with an interval, and bytes of all kinds", "",
		`compare { key: "a" range_end: "\000" target: VALUE result: NOT_EQUAL value: "\377" } success { request_put { key: "\000\377" value: "\000" } } failure { request_put { key: "\377\000" } }`},
	{"reads and puts one key", "",
		`success { request_range { key: "a" } } success { request_put { key: "a" value: "3" } }`},
}

func parseTxn(t *testing.T, text string) *pb.TxnRequest {
	t.Helper()
	txn := &pb.TxnRequest{}
	require.NoError(t, prototext.Unmarshal([]byte(text), txn))
	return txn
}

// txn returns the outcome of a transaction. It retries while the leader is changing, which is safe
// because it does no harm to apply the transactions of these tests twice.
func (c *testCluster) txn(m *localcluster.Member, r *pb.TxnRequest) (refusal error) {
	c.t.Helper()
	c.eventually("a transaction", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		_, refusal = stub.NewKVClient(c.conn(m)).Txn(ctx, r)
		if status.Code(refusal) == codes.Unavailable {
			return refusal
		}
		return nil
	})
	return refusal
}

// alarm raises or clears the NOSPACE alarm for the member of, by sending a request to the member via.
func (c *testCluster) alarm(via, of *localcluster.Member, action pb.AlarmRequest_AlarmAction) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	_, err := stub.NewMaintenanceClient(c.conn(via)).Alarm(ctx,
		&pb.AlarmRequest{Action: action, MemberID: uint64(of.ID), Alarm: pb.AlarmType_NOSPACE})
	require.NoError(c.t, err)
}

// Unusual or invalid transactions must leave all members of a mixed cluster with the same data, with or without a
// NOSPACE alarm. The test sends each transaction through Debian's member ("there"), and then through ours ("here").
// The status codes must be equal unless the row names a difference, in which case only our member refuses the
// transaction as invalid.
func TestHostileEntries(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "odd") // m1 is ours, and m2 and m3 are Debian's.
	own, debian := c.Member("m1"), c.Member("m2")
	for _, full := range []bool{false, true} {
		if full {
			c.alarm(debian, debian, pb.AlarmRequest_ACTIVATE)
		}
		for _, row := range hostile {
			c.t.Logf("full: %v; %s", full, row.name)
			txn := parseTxn(t, row.txn)
			there := c.txn(debian, txn)
			c.requireSameData()
			here := c.txn(own, txn)
			c.requireSameData()
			if row.differs != "" {
				require.Equalf(t, codes.InvalidArgument, status.Code(here), "%s (%s)", row.name, row.differs)
				require.NotEqual(t, codes.InvalidArgument, status.Code(there), row.name)
				continue
			}
			require.Equal(t, status.Code(there), status.Code(here), "%s: %v, %v", row.name, there, here)
		}
	}

	// etcd 3.4 does not count the size of nested transactions (regression Q1 in final/test/REGRESSIONS.md). While the
	// alarm is raised, it therefore refuses a put, but not a put in a nested transaction.
	plain := c.txn(debian, parseTxn(t, `success { request_put { key: "full" value: "1" } }`))
	require.Equal(t, codes.ResourceExhausted, status.Code(plain), "%v", plain)
	nested := c.txn(debian, parseTxn(t, `success { request_txn { success { request_put { key: "full" value: "`+strings.Repeat("x", 2000)+`" } } } }`))
	require.NoError(t, nested)
	c.requireSameData()
	c.alarm(own, debian, pb.AlarmRequest_DEACTIVATE)
	require.NoError(t, c.txn(debian, parseTxn(t, `success { request_put { key: "full" value: "2" } }`)))
	c.requireSameData()
}

// In etcd 3.4, only the member that received a transaction executes its reads. If a read fails because its revision
// is compacted or in the future, the transaction fails on that member only, and Debian's members then hold
// different data (regression S10 in final/test/REGRESSIONS.md). Our members refuse such a transaction before they
// propose it.
func TestHistoricalReadsInTransactions(t *testing.T) {
	reference(t)
	t.Parallel()
	c := startCluster(t, "odd") // m1 is ours, and m2 and m3 are Debian's.
	own, debian := c.Member("m1"), c.Member("m2")
	c.write(20)
	c.compact(10)
	for _, read := range []string{"revision: 5", "revision: 5000"} {
		txn := parseTxn(t, `success { request_range { key: "key1" `+read+` } } success { request_put { key: "key1" value: "torn" } }`)
		require.Equal(t, codes.OutOfRange, status.Code(c.txn(own, txn)), read)
		c.requireSameData()
	}

	// Now send such a transaction through Debian's member m2, where it fails. Our member does not apply the put
	// either. Only m3, Debian's other member, applies it.
	ours, theirs := c.hash(own), c.hash(debian)
	require.Equal(t, ours, theirs)
	require.Equal(t, codes.OutOfRange, status.Code(c.txn(debian,
		parseTxn(t, `success { request_range { key: "key1" revision: 5 } } success { request_put { key: "key1" value: "torn" } }`))))
	c.eventually("Debian's other member holds different data", func() error {
		if c.hash(c.Member("m3")) == theirs {
			return errStillEqual
		}
		return nil
	})
	require.Equal(t, theirs, c.hash(debian), "the member that received the transaction applied none of it")
	require.Equal(t, theirs, c.hash(own), "our member does the same")
}
