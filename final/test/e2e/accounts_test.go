package e2e

import (
	"context"
	"encoding/hex"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

var (
	accountHistories = flag.Int("accounts.histories", 1, "how many random histories the tests of users and roles run")
	accountSeed      = flag.Uint64("accounts.seed", 1, "the seed of the first history")
	accountLimit     = flag.Duration("accounts.limit", 10*time.Minute, "do not start another history after this time")
)

// accountOptions keep the whole log: one of these tests replays it from its first entry.
var accountOptions = Options{Flags: []string{"--bcrypt-cost", "4"}, FixedIdentity: true}

// TestAccountsAreSwapped makes the same random calls to Debian's etcd and to ours: changes of
// users, roles and permissions, and reads and writes that these permit or forbid. Each call has the
// same outcome on both. Afterwards both databases are equal byte for byte, except for the salts of
// passwords. Then each server continues with the other's data directory, and then with its own
// again.
//
//	go test ./final/test/e2e -run Accounts -v --accounts.histories 10
func TestAccountsAreSwapped(t *testing.T) {
	t.Parallel()
	programs := [2]string{reference(t), ours(t)}
	forEachAccountHistory(t, func(seed uint64) string {
		h := &accountHistory{random: rand.New(rand.NewPCG(seed, 0))}
		var dirs [2]string
		for i := range dirs {
			dirs[i] = filepath.Join(t.TempDir(), "data")
		}
		for turn := range 3 {
			var clients [2]*accountClient
			for i := range clients {
				server := open(t, programs[i], dirs[(i+turn)%2], accountOptions)
				clients[i] = &accountClient{server: server, tokens: map[string]string{}}
			}
			for step, a := range h.draw(turn, 60) {
				want, got := clients[0].do(t, a), clients[1].do(t, a)
				require.Equalf(t, want, got, "seed %d, turn %d, step %d: %s", seed, turn, step, a)
				h.count(want)
			}
			for _, c := range clients {
				stop(t, c.server)
				c.server.Close()
			}
			require.Equalf(t, stored(t, dirs[0], h), stored(t, dirs[1], h),
				"seed %d, turn %d: the databases differ", seed, turn)
		}
		return h.String()
	})
}

// Debian's etcd proposes some requests that our server refuses, such as nested transactions whose permissions
// were not checked, or grants for empty intervals. Once such an entry is in the log, our server has to apply
// it as Debian's does. The test gives our server Debian's log without a database, and the replay must produce
// the same database.
func TestEntriesFromDebianHaveTheSameResult(t *testing.T) {
	t.Parallel()
	debian, own := reference(t), ours(t)
	forEachAccountHistory(t, func(seed uint64) string {
		h := &accountHistory{random: rand.New(rand.NewPCG(seed, 1)), hostile: true}
		theirs, replayed := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "data")
		c := &accountClient{server: open(t, debian, theirs, accountOptions), tokens: map[string]string{}}
		for _, a := range h.draw(0, 250) {
			h.count(c.do(t, a))
		}
		stop(t, c.server)
		c.server.Close()
		theirLog := os.DirFS(filepath.Join(theirs, "member", "wal"))
		require.NoError(t, os.CopyFS(filepath.Join(replayed, "member", "wal"), theirLog))
		s := open(t, own, replayed, accountOptions)
		stop(t, s)
		s.Close()
		require.Equalf(t, stored(t, theirs, h), stored(t, replayed, h), "seed %d: the databases differ after the same entries", seed)
		return h.String()
	})
}

func forEachAccountHistory(t *testing.T, one func(seed uint64) string) {
	begin := time.Now()
	end := *accountSeed + uint64(*accountHistories)
	for seed := *accountSeed; seed < end && time.Since(begin) < *accountLimit; seed++ {
		t.Logf("seed %d: %s, all equal after %s", seed, one(seed), time.Since(begin).Round(time.Second))
	}
}

// accountHistory generates random calls and counts their outcomes. If hostile is set, the calls include
// those that only Debian's etcd accepts.
type accountHistory struct {
	random         *rand.Rand
	hostile        bool
	passed, failed int
}

func (h *accountHistory) String() string {
	return fmt.Sprintf("%d calls passed, %d were refused", h.passed, h.failed)
}

func (h *accountHistory) count(outcome string) {
	if outcome == "OK" {
		h.passed++
	} else {
		h.failed++
	}
}

// accountCall is one call by a user. If user is empty, the call is made without a token.
type accountCall struct {
	user, method string
	request      proto.Message
}

func (a accountCall) String() string {
	text, _ := proto.Marshal(a.request)
	return fmt.Sprintf("%s as %q: %q", a.method, a.user, text)
}

const authService, kvService, leaseService = "/etcdserverpb.Auth/", "/etcdserverpb.KV/", "/etcdserverpb.Lease/"

// passwordOf derives the password from the name, so that every test client knows it.
func passwordOf(user string) string { return "password of " + user }

func (h *accountHistory) draw(turn, n int) (calls []accountCall) {
	if turn == 0 {
		for _, r := range []struct {
			method  string
			request proto.Message
		}{
			{"UserAdd", &pb.AuthUserAddRequest{Name: "root", Password: passwordOf("root")}},
			{"UserGrantRole", &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}},
			{"RoleAdd", &pb.AuthRoleAddRequest{Name: "a"}},
			{"RoleAdd", &pb.AuthRoleAddRequest{Name: "b"}},
			{"UserAdd", &pb.AuthUserAddRequest{Name: "u", Password: passwordOf("u")}},
			{"UserAdd", &pb.AuthUserAddRequest{Name: "v", Password: passwordOf("v")}},
			{"UserGrantRole", &pb.AuthUserGrantRoleRequest{User: "u", Role: "a"}},
			{"AuthEnable", &pb.AuthEnableRequest{}},
		} {
			calls = append(calls, accountCall{"root", authService + r.method, r.request})
		}
	}
	for range n {
		if h.random.IntN(2) == 0 {
			calls = append(calls, h.manage())
		} else {
			calls = append(calls, h.use())
		}
	}
	// The next turn has to sign in, so authentication is on at the end.
	return append(calls, accountCall{"root", authService + "AuthEnable", &pb.AuthEnableRequest{}})
}

func pick[T any](h *accountHistory, from ...T) T { return from[h.random.IntN(len(from))] }

func (h *accountHistory) user() string { return pick(h, "u", "u", "u", "v", "w", "root") }
func (h *accountHistory) role() string { return pick(h, "a", "a", "a", "b", "c", "root") }

// interval picks one of a few intervals, so that permissions often overlap. In a hostile history, the
// interval may be empty.
func (h *accountHistory) interval() (key, end []byte) {
	k := byte('a' + h.random.IntN(8))
	key = []byte{k}
	switch h.random.IntN(6) {
	case 0, 1:
		return key, nil
	case 2:
		return key, []byte{0}
	case 3:
		return key, []byte{k, 0}
	case 4:
		if h.hostile {
			return key, []byte{byte('a' + h.random.IntN(8))}
		}
	}
	return key, []byte{k + 1 + byte(h.random.IntN(4))}
}

// manage returns a random call to the Auth service, which is usually made by root.
func (h *accountHistory) manage() accountCall {
	a := accountCall{user: pick(h, "root", "root", "root", "root", "root", "root", "root", "root", "u", "")}
	set := func(method string, r proto.Message) accountCall {
		a.method, a.request = authService+method, r
		return a
	}
	switch n := h.random.IntN(22); n {
	case 0:
		name := h.user()
		return set("UserAdd", &pb.AuthUserAddRequest{Name: name, Password: passwordOf(name)})
	case 1:
		return set("UserAdd", &pb.AuthUserAddRequest{Name: "n", Options: &authpb.UserAddOptions{NoPassword: true}})
	case 2:
		return set("UserDelete", &pb.AuthUserDeleteRequest{Name: pick(h, "v", "w", "n", "root")})
	case 3:
		name := pick(h, h.user(), "n")
		return set("UserChangePassword", &pb.AuthUserChangePasswordRequest{Name: name, Password: passwordOf(name)})
	case 4, 5, 6:
		return set("UserGrantRole", &pb.AuthUserGrantRoleRequest{User: pick(h, h.user(), "n"), Role: pick(h, "a", "a", "b", "c")})
	case 7:
		return set("UserRevokeRole", &pb.AuthUserRevokeRoleRequest{Name: h.user(), Role: h.role()})
	case 8:
		return set("RoleAdd", &pb.AuthRoleAddRequest{Name: pick(h, h.role(), "")})
	case 9:
		return set("RoleDelete", &pb.AuthRoleDeleteRequest{Role: pick(h, "b", "c", "root")})
	case 10, 11, 12:
		key, end := h.interval()
		return set("RoleRevokePermission", &pb.AuthRoleRevokePermissionRequest{Role: h.role(), Key: key, RangeEnd: end})
	case 13:
		return set(pick(h, "AuthEnable", "AuthDisable"), &pb.AuthEnableRequest{})
	case 14:
		return set("UserGet", &pb.AuthUserGetRequest{Name: h.user()})
	case 15:
		return set("RoleGet", &pb.AuthRoleGetRequest{Role: h.role()})
	default:
		key, end := h.interval()
		if h.hostile && h.random.IntN(10) == 0 {
			key = nil
		}
		return set("RoleGrantPermission", &pb.AuthRoleGrantPermissionRequest{Name: h.role(), Perm: &authpb.Permission{
			PermType: authpb.Permission_Type(h.random.IntN(3)), Key: key, RangeEnd: end}})
	}
}

// use returns a random read or write, which is usually made by a user with few permissions.
func (h *accountHistory) use() accountCall {
	a := accountCall{user: pick(h, "u", "u", "u", "u", "u", "v", "w", "root", "")}
	switch n := h.random.IntN(9); n {
	case 0, 1:
		a.method, a.request = kvService+"Put", h.put(true)
	case 2:
		a.method, a.request = kvService+"DeleteRange", h.delete()
	case 3, 4:
		a.method, a.request = kvService+"Range", h.rangeOf()
	case 5:
		// Our server lets only signed-in users grant and revoke leases; Debian's lets anyone.
		id := int64(1 + h.random.IntN(2))
		a.user = pick(h, "u", "root")
		a.method, a.request = leaseService+"LeaseGrant", &pb.LeaseGrantRequest{ID: id, TTL: 10000}
		if h.random.IntN(3) == 0 {
			a.method, a.request = leaseService+"LeaseRevoke", &pb.LeaseRevokeRequest{ID: id}
		}
	default:
		a.method, a.request = kvService+"Txn", h.txn(2)
	}
	return a
}

func (h *accountHistory) put(whole bool) *pb.PutRequest {
	r := &pb.PutRequest{Key: []byte{byte('a' + h.random.IntN(8))}, Value: fmt.Append(nil, h.random.IntN(1000))}
	if whole {
		r.PrevKv = h.random.IntN(4) == 0
		if h.random.IntN(4) == 0 {
			r.Lease = int64(1 + h.random.IntN(2))
		}
	}
	return r
}

func (h *accountHistory) delete() *pb.DeleteRangeRequest {
	r := &pb.DeleteRangeRequest{PrevKv: h.random.IntN(4) == 0}
	r.Key, r.RangeEnd = h.interval()
	return r
}

func (h *accountHistory) rangeOf() *pb.RangeRequest {
	r := &pb.RangeRequest{Serializable: h.random.IntN(2) == 0}
	r.Key, r.RangeEnd = h.interval()
	return r
}

// txn returns a random transaction. It puts each key at most once, because etcd would refuse it otherwise.
func (h *accountHistory) txn(depth int) *pb.TxnRequest {
	r := &pb.TxnRequest{}
	if h.random.IntN(2) == 0 {
		key, end := h.interval()
		r.Compare = []*pb.Compare{{
			Key: key, RangeEnd: end,
			Target: pb.Compare_VERSION, Result: pb.Compare_GREATER, TargetUnion: &pb.Compare_Version{},
		}}
	}
	for _, ops := range []*[]*pb.RequestOp{&r.Success, &r.Failure} {
		switch n := h.random.IntN(5); {
		case n == 0:
			*ops = append(*ops, &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: h.rangeOf()}})
		case n == 1:
			deleteRange := &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: h.delete()}
			*ops = append(*ops, &pb.RequestOp{Request: deleteRange})
		case n == 2 && h.hostile && depth > 0:
			*ops = append(*ops, &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: h.txn(depth - 1)}})
		default:
			*ops = append(*ops, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: h.put(h.hostile)}})
		}
	}
	return r
}

// accountClient makes the calls to one server.
type accountClient struct {
	server *Server
	tokens map[string]string
}

// do makes a call and returns its outcome. It signs in again if the token has become invalid.
func (c *accountClient) do(t *testing.T, a accountCall) string {
	t.Helper()
	if a.user == "" {
		return c.invoke(t, "", a)
	}
	outcome := ""
	for range 2 {
		if c.tokens[a.user] == "" {
			c.tokens[a.user] = c.signIn(t, a.user)
		}
		outcome = c.invoke(t, c.tokens[a.user], a)
		if !strings.Contains(outcome, "invalid auth token") {
			break
		}
		delete(c.tokens, a.user)
	}
	return outcome
}

// signIn returns "" if authentication is off or the user does not exist.
func (c *accountClient) signIn(t *testing.T, user string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), stepTimeout)
	defer cancel()
	var resp pb.AuthenticateResponse
	err := c.server.Conn.Invoke(ctx, authService+"Authenticate",
		&pb.AuthenticateRequest{Name: user, Password: passwordOf(user)}, &resp)
	require.NotEqual(t, codes.DeadlineExceeded, status.Code(err), "sign in: %v", err)
	return resp.Token
}

func (c *accountClient) invoke(t *testing.T, token string, a accountCall) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), stepTimeout)
	defer cancel()
	if token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "token", token)
	}
	var resp pb.AuthEnableResponse // it has only the header; other fields are ignored
	if err := c.server.Conn.Invoke(ctx, a.method, a.request, &resp); err != nil {
		require.NotContains(t, []codes.Code{codes.DeadlineExceeded, codes.Unavailable}, status.Code(err),
			"%s: %v", a, err)
		return fmt.Sprintf("%s: %s", status.Code(err), status.Convert(err).Message())
	}
	return "OK"
}

// stored returns the keys, leases, users and roles in a database. Password hashes are replaced by
// the passwords.
func stored(t *testing.T, dir string, h *accountHistory) map[string]string {
	t.Helper()
	db, err := bolt.Open(filepath.Join(dir, "member", "snap", "db"),
		0o600, &bolt.Options{ReadOnly: true, Timeout: time.Second})
	require.NoError(t, err)
	defer db.Close()
	pairs := map[string]string{}
	require.NoError(t, db.View(func(tx *bolt.Tx) error {
		for _, bucket := range []string{"auth", "authUsers", "authRoles", "lease", "key"} {
			err := tx.Bucket([]byte(bucket)).ForEach(func(k, v []byte) error {
				if bucket == "authUsers" {
					v = knownPassword(t, v)
				}
				pairs[fmt.Sprintf("%s/%x", bucket, k)] = hex.EncodeToString(v)
				return nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	}))
	require.Greater(t, len(pairs), 8, "the history stored nothing")
	return pairs
}

// knownPassword replaces the hash of a password by the password, after checking it.
func knownPassword(t *testing.T, record []byte) []byte {
	t.Helper()
	var u authpb.User
	require.NoError(t, proto.Unmarshal(record, &u))
	if len(u.Password) == 0 {
		return record
	}
	known := []byte(passwordOf(string(u.Name)))
	require.NoError(t, bcrypt.CompareHashAndPassword(u.Password, known), "the password of user %s", u.Name)
	return []byte(strings.Replace(string(record), string(u.Password), string(known), 1))
}
