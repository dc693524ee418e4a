package v2http

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/api/etcdhttp"
	"insideetcd/ch07-server/membership"
)

// Server is the part of a cluster member that the v2 API uses. Its methods must be safe for
// concurrent use.
type Server interface {
	// DoV2 sends a request through the Raft log. If the store rejects the request, the error is a
	// *v2store.Error.
	DoV2(ctx context.Context, r *pb.Request) (*v2store.Event, error)

	// GetV2 and WatchV2 read and watch this member's own v2 tree, without going through the log.
	GetV2(path string, recursive bool) (*v2store.Event, error)
	WatchV2(path string, recursive, stream bool, since uint64) (v2store.Watcher, error)

	ID() ids.ID
	ClusterID() ids.ID
	Leader() ids.ID // 0 if no leader is known
	AppliedTerm() uint64
	CommittedIndex() uint64

	// Members returns the members, sorted by ID.
	Members(ctx context.Context, linearizable bool) ([]*membership.Member, error)
	AddMember(ctx context.Context, m membership.Member) ([]*membership.Member, error)
	RemoveMember(ctx context.Context, id ids.ID) ([]*membership.Member, error)
	UpdateMember(ctx context.Context, id ids.ID, peerURLs []string) ([]*membership.Member, error)

	// These methods return statistics as JSON.
	SelfStats() []byte
	LeaderStats() []byte
	StoreStats() []byte
}

// A Guard checks the permissions of v2 requests.
type Guard interface {
	// Enabled reports whether v2 authentication is enabled.
	Enabled() bool

	// MayUseKey reports whether the client may read key or, if write is set, write it. If recursive
	// is set, the client must have the same permission for everything below key. The key is a clean
	// path as the client sees it, such as "/a/b".
	MayUseKey(r *http.Request, key string, write, recursive bool) bool

	// MayManage reports whether the client may change members, users and roles.
	MayManage(r *http.Request) bool

	// IsUser reports whether the client has authenticated as a user.
	IsUser(r *http.Request) bool
}

const (
	keysPrefix    = "/v2/keys"
	membersPrefix = "/v2/members"
	authPrefix    = "/v2/auth"

	clusterIDHeader = "X-Etcd-Cluster-Id"
)

// NewHandler returns the handler for all paths under /v2/. If guard is nil, everything is allowed.
// Requests under /v2/auth/ are passed to auth, or get status 404 if auth is nil. All watches end when
// the serving context is canceled. If lg is nil, slog.Default() is used.
func NewHandler(lg *slog.Logger, s Server, guard Guard, auth http.Handler, serving context.Context) http.Handler {
	if lg == nil {
		lg = slog.Default()
	}
	if guard == nil {
		guard = allowAll{}
	}

	keys := &keysHandler{lg: lg, server: s, guard: guard, serving: serving}
	members := &membersHandler{lg: lg, server: s, guard: guard}
	mux := http.NewServeMux()
	mux.Handle(keysPrefix, keys)
	mux.Handle(keysPrefix+"/", keys)
	mux.Handle(membersPrefix, members)
	mux.Handle(membersPrefix+"/", members)
	mux.HandleFunc(membersPrefix+"/leader", members.leader)
	mux.HandleFunc("/v2/machines", machines(s))
	mux.HandleFunc("/v2/stats/self", etcdhttp.OnlyGET(showStats(s.SelfStats)))
	mux.HandleFunc("/v2/stats/store", etcdhttp.OnlyGET(showStats(s.StoreStats)))
	mux.HandleFunc("/v2/stats/leader", etcdhttp.OnlyGET(leaderStats(s)))
	if auth != nil {
		mux.Handle(authPrefix, auth) // otherwise the mux would redirect the client to the path with a slash
		mux.Handle(authPrefix+"/", auth)
	}
	return etcdhttp.CleanPaths(mux)
}

// allowAll is a Guard that permits everything.
type allowAll struct{}

func (allowAll) MayUseKey(*http.Request, string, bool, bool) bool { return true }
func (allowAll) MayManage(*http.Request) bool                     { return true }
func (allowAll) IsUser(*http.Request) bool                        { return false }
func (allowAll) Enabled() bool                                    { return false }

// The following helpers are shared by all v2 handlers, including those in package v2auth.

// AllowMethod reports whether r uses one of the given methods. If not, AllowMethod responds with
// status 405 and lists those methods in the Allow header.
func AllowMethod(w http.ResponseWriter, r *http.Request, methods ...string) bool {
	if slices.Contains(methods, r.Method) {
		return true
	}
	w.Header().Set("Allow", strings.Join(methods, ","))
	methodNotAllowed(w)
	return false
}

func methodNotAllowed(w http.ResponseWriter) {
	http.Error(w, "Method Not Allowed", http.StatusMethodNotAllowed)
}

// WriteMessage responds with the given status and the JSON body {"message":text}.
func WriteMessage(w http.ResponseWriter, status int, text string) {
	writeBody(w, status, encode(map[string]string{"message": text}))
}

// WriteJSON writes a response with the given status and a JSON-encoded body. It panics if the value
// cannot be encoded.
func WriteJSON(w http.ResponseWriter, status int, what any) {
	writeBody(w, status, append(encode(what), '\n'))
}

func encode(what any) []byte {
	body, err := json.Marshal(what)
	if err != nil {
		panic("v2http: numbers and strings always have an encoding: " + err.Error())
	}
	return body
}

func writeBody(w http.ResponseWriter, status int, body []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(body) // an error only means that the client has gone away
}

// maxBufferedBody limits the size of the body that describes a member, a user or a role.
const maxBufferedBody = 1 << 20

// BufferBody reads the whole body of r into memory, from where the handler can read it again. If the body
// is too long or cannot be read, BufferBody responds with status 400 and returns false.
//
// A handler must call it before it checks a permission, because the client decides when the body arrives
// (regression A8).
func BufferBody(w http.ResponseWriter, r *http.Request) bool {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBufferedBody))
	if err != nil {
		WriteMessage(w, http.StatusBadRequest, err.Error())
		return false
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	return true
}
