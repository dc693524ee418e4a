package v2http

import (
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

// Server is what the v2 API needs from a member. All methods are safe for concurrent use.
type Server interface {
	// DoV2 sends a request through the raft log. Refusals are of type *v2store.Error.
	DoV2(ctx context.Context, r *pb.Request) (*v2store.Event, error)
	// GetV2 and WatchV2 use this member's own tree.
	GetV2(path string, recursive bool) (*v2store.Event, error)
	WatchV2(path string, recursive, stream bool, since uint64) (v2store.Watcher, error)
	// LinearizableReadNotify returns when this member has applied everything that was acknowledged
	// before the call.
	LinearizableReadNotify(ctx context.Context) error

	ID() ids.ID
	ClusterID() ids.ID
	Leader() ids.ID // 0: none known
	Term() uint64
	CommittedIndex() uint64

	// Members lists the members by ascending ID.
	Members(ctx context.Context, linearizable bool) ([]*membership.Member, error)
	AddMember(ctx context.Context, m membership.Member) ([]*membership.Member, error)
	RemoveMember(ctx context.Context, id ids.ID) ([]*membership.Member, error)
	UpdateMember(ctx context.Context, id ids.ID, peerURLs []string) ([]*membership.Member, error)

	// The statistics, in JSON.
	SelfStats() []byte
	LeaderStats() []byte
	StoreStats() []byte
}

// Guard checks permissions while authentication of the v2 API is on.
type Guard interface {
	// Enabled reports whether authentication is on.
	Enabled() bool
	// MayUseKey reports whether the client may read or write key and, with recursive, all keys below
	// it. key is clean, and as the client names it ("/a/b"); the request then uses exactly this key.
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

// NewHandler returns the handler of all paths below /v2/. A nil guard allows everything. auth
// serves /v2/auth/; if it is nil, these paths are not found. Watches end when serving ends. A nil
// lg means slog.Default().
func NewHandler(lg *slog.Logger, s Server, guard Guard, auth http.Handler, serving context.Context) http.Handler {
	if lg == nil {
		lg = slog.Default()
	}
	if guard == nil {
		guard = allowAll{}
	}
	keys := &keysHandler{lg: lg, server: s, guard: guard, serving: serving}
	members := &membersHandler{lg: lg, server: s, guard: guard}
	mux := http.NewServeMux() // answers 404 for every other path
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
	return etcdhttp.CleanPaths(waitForPermissions(s, guard, mux))
}

// waitForPermissions lets a request wait until this member has applied every change of permissions before
// it, because the entries of this API are not checked at apply. Requests that only read the member's
// own tree need not wait: they show an older state, in which the permission was valid.
func waitForPermissions(s Server, guard Guard, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reads := r.Method == http.MethodGet || r.Method == http.MethodHead
		if (!reads || r.URL.Query().Has("wait") || r.URL.Query().Has("quorum")) && guard.Enabled() {
			if err := s.LinearizableReadNotify(r.Context()); err != nil {
				WriteMessage(w, http.StatusInternalServerError, err.Error())
				return
			}
		}
		next.ServeHTTP(w, r)
	})
}

// allowAll is the Guard of a cluster without users.
type allowAll struct{}

func (allowAll) MayUseKey(*http.Request, string, bool, bool) bool { return true }
func (allowAll) MayManage(*http.Request) bool                     { return true }
func (allowAll) IsUser(*http.Request) bool                        { return false }
func (allowAll) Enabled() bool                                    { return false }

// Functions for all handlers of the v2 API, including those of package v2auth.

// AllowMethod refuses a method that is not in the list, which the refusal shows.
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

// WriteMessage answers with a text for people.
func WriteMessage(w http.ResponseWriter, status int, text string) {
	writeBody(w, status, encode(map[string]string{"message": text}))
}

// WriteJSON answers with numbers and strings.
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
	_, _ = w.Write(body) // an error says that the client has left
}

// maxBody is the limit that net/http has for a form, as in etcd 3.4.
const maxBody = 10 << 20

// ReadBody calls read, which reads the body of r, and discards the rest: net/http detects that a
// client has disconnected only after the whole body is read.
func ReadBody(w http.ResponseWriter, r *http.Request, read func() error) error {
	if err := read(); err != nil || r.ContentLength == 0 {
		return err
	}
	_, err := io.Copy(io.Discard, http.MaxBytesReader(w, r.Body, maxBody))
	return err
}
