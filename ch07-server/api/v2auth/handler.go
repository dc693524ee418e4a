package v2auth

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/api/v2http"
)

// errNotRoot refuses a caller who lacks the root role.
var errNotRoot = &Error{Status: http.StatusUnauthorized, Text: "Insufficient credentials"}

// NewHandler returns the handler for the paths under /v2/auth/:
//
//	enable                  GET PUT DELETE  whether authentication is enabled
//	users, roles            GET             all users or roles
//	users/NAME, roles/NAME  GET PUT DELETE  one user or role
//
// While authentication is enabled, everything except GET enable requires the root role.
func NewHandler(s *Store) http.Handler {
	h := handler{s}
	mux := http.NewServeMux()
	mux.HandleFunc("/v2/auth/enable", func(w http.ResponseWriter, r *http.Request) {
		h.serve(w, r, h.enable, "", "GET", "PUT", "DELETE")
	})
	mux.HandleFunc("/v2/auth/users/", h.directory(h.users, h.user))
	mux.HandleFunc("/v2/auth/users", h.directory(h.users, h.user))
	mux.HandleFunc("/v2/auth/roles/", h.directory(h.roles, h.role))
	mux.HandleFunc("/v2/auth/roles", h.directory(h.roles, h.role))
	return mux
}

type handler struct{ *Store }

// An endpoint handles a request for the named user or role. It returns the status and the body of
// the response, or a nil body if there is none.
type endpoint func(r *http.Request, name string) (status int, body any, err error)

// directory returns the handler for /v2/auth/users or /v2/auth/roles. A request for the whole list
// goes to the first endpoint, and a request for a single user or role goes to the second.
func (h handler) directory(all, one endpoint) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		const prefix = "/v2/auth/users" // "/v2/auth/roles" has the same length
		switch name := strings.Trim(r.URL.Path[len(prefix):], "/"); {
		case name == "":
			h.serve(w, r, all, "", "GET")
		case strings.Contains(name, "/"):
			v2http.WriteMessage(w, http.StatusBadRequest, "Invalid path")
		default:
			h.serve(w, r, one, name, "GET", "PUT", "DELETE")
		}
	}
}

func (h handler) serve(w http.ResponseWriter, r *http.Request, do endpoint, name string, methods ...string) {
	if !v2http.AllowMethod(w, r, methods...) || !v2http.BufferBody(w, r) {
		return
	}
	isStatusQuery := r.URL.Path == "/v2/auth/enable" && r.Method == http.MethodGet
	if !isStatusQuery && !h.MayManage(r) {
		h.fail(w, r, errNotRoot)
		return
	}

	w.Header().Set("X-Etcd-Cluster-Id", h.server.ClusterID().String())
	status, body, err := do(r, name)
	switch {
	case err != nil:
		h.fail(w, r, err)
	case body != nil:
		v2http.WriteJSON(w, status, body)
	default:
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
	}
}

// fail writes an error response. The details of an internal error are logged but not sent to the
// client.
func (h handler) fail(w http.ResponseWriter, r *http.Request, err error) {
	var refused *Error
	var byTree *v2store.Error
	switch {
	case errors.As(err, &refused):
		v2http.WriteMessage(w, refused.Status, err.Error())
	case errors.As(err, &byTree):
		v2http.WriteMessage(w, byTree.StatusCode(), err.Error())
	default:
		h.lg.Warn("a request for v2 users or roles failed", "method", r.Method, "path", r.URL.Path, "error", err)
		v2http.WriteMessage(w, http.StatusInternalServerError, "Internal Server Error")
	}
}

func (h handler) enable(r *http.Request, _ string) (int, any, error) {
	switch r.Method {
	case http.MethodPut:
		return http.StatusOK, nil, h.Enable(r.Context())
	case http.MethodDelete:
		return http.StatusOK, nil, h.Disable(r.Context())
	}
	return http.StatusOK, map[string]bool{"enabled": h.Enabled()}, nil
}

// userWithRoles is a user as it appears in a response. It has the full definition of each role
// instead of just the name, and no password.
type userWithRoles struct {
	User  string `json:"user"`
	Roles []Role `json:"roles,omitempty"`
}

// users lists all users, leaving out any of their roles that no longer exist.
func (h handler) users(*http.Request, string) (int, any, error) {
	users, err := h.Users()
	var shown []userWithRoles
	for _, u := range users {
		with := userWithRoles{User: u.User}
		for _, name := range u.Roles {
			if role, err := h.Role(name); err == nil {
				with.Roles = append(with.Roles, role)
			}
		}
		shown = append(shown, with)
	}
	return http.StatusOK, map[string][]userWithRoles{"users": shown}, err
}

func (h handler) user(r *http.Request, name string) (int, any, error) {
	switch r.Method {
	case http.MethodPut:
		return h.putUser(r, name)
	case http.MethodDelete:
		return http.StatusOK, nil, h.DeleteUser(r.Context(), name)
	}
	u, err := h.User(name)
	if err != nil {
		return 0, nil, err
	}

	shown := userWithRoles{User: u.User}
	for _, name := range u.Roles {
		role, err := h.Role(name)
		if err != nil {
			return 0, nil, err
		}
		shown.Roles = append(shown.Roles, role)
	}
	return http.StatusOK, shown, nil
}

// putUser creates or updates a user. A request that lists roles creates the user, and a request that
// grants or revokes roles updates the user. Any other request changes the password if the user
// exists, and otherwise creates the user. The status is 201 in that last case, and 200 in all others.
func (h handler) putUser(r *http.Request, name string) (status int, body any, err error) {
	var wanted, stored User
	if err := readBody(r, &wanted); err != nil {
		return 0, nil, err
	}

	if wanted.Password != "" {
		wanted.Password, err = h.passwords.hash(r.Context(), wanted.Password)
		if err != nil {
			return 0, nil, err
		}
		if !h.MayManage(r) { // the caller may have lost the role while the hash waited for a CPU
			return 0, nil, errNotRoot
		}
	}

	changes := len(wanted.Grant)+len(wanted.Revoke) > 0
	status = http.StatusOK
	_, lookupErr := h.User(name)
	switch {
	case wanted.User != name:
		return 0, nil, badBody("User JSON name does not match the name in the URL")
	case changes && len(wanted.Roles) > 0:
		return 0, nil, badBody("User JSON contains both roles and grant/revoke")
	case len(wanted.Roles) > 0:
		stored, err = h.CreateUser(r.Context(), wanted)
	case changes || lookupErr == nil:
		stored, err = h.UpdateUser(r, wanted)
	default:
		stored, err = h.CreateUser(r.Context(), wanted)
		status = http.StatusCreated
	}

	stored.Password = ""
	return status, stored, err
}

func (h handler) roles(*http.Request, string) (int, any, error) {
	roles, err := h.Roles()
	return http.StatusOK, map[string][]Role{"roles": roles}, err
}

func (h handler) role(r *http.Request, name string) (int, any, error) {
	switch r.Method {
	case http.MethodPut:
		return h.putRole(r, name)
	case http.MethodDelete:
		return http.StatusOK, nil, h.DeleteRole(r.Context(), name)
	}
	role, err := h.Role(name)
	return http.StatusOK, role, err
}

// putRole updates a role if the request grants or revokes patterns, and creates it otherwise.
func (h handler) putRole(r *http.Request, name string) (int, any, error) {
	var wanted Role
	if err := readBody(r, &wanted); err != nil {
		return 0, nil, err
	}

	changes := !wanted.Grant.patterns().isEmpty() || !wanted.Revoke.patterns().isEmpty()
	switch {
	case wanted.Role != name:
		return 0, nil, badBody("Role JSON name does not match the name in the URL")
	case changes && !wanted.Permissions.KV.isEmpty():
		return 0, nil, badBody("Role JSON contains both permissions and grant/revoke")
	case changes:
		stored, err := h.UpdateRole(r, wanted)
		return http.StatusOK, stored, err
	}
	return http.StatusCreated, wanted, h.CreateRole(r.Context(), wanted)
}

func badBody(text string) error { return &Error{Status: http.StatusBadRequest, Text: text} }

// readBody decodes the JSON request body. Its error gives no details, because the body may contain
// a password.
func readBody(r *http.Request, into any) error {
	if json.NewDecoder(r.Body).Decode(into) != nil {
		return badBody("Invalid JSON in request body.")
	}
	return nil
}
