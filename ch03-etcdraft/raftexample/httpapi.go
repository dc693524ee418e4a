package raftexample

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
)

const maxValueBytes = 1 << 20

// httpKVAPI is the HTTP API for clients (book §3.3.2).
//
//	GET    /kv/KEY              returns the value, or 404
//	PUT    /kv/KEY              stores the body, and returns the previous value
//	PUT    /kv/KEY?prev=OLD     does so only if the value is OLD; otherwise returns 412 and the value
//	GET    /members             returns the members' addresses, as in {"1":"http://…"}
//	POST   /members/ID          adds a member, or a learner with ?learner=true; the body is its address
//	DELETE /members/ID          removes a member
//	GET    /status              returns the state of this member
//
// Status 503 means that the request was not executed, and 504 means that its outcome is unknown. Status 409
// means that a membership change is invalid, and 410 means that this member has been removed. A removed member
// often does not learn of its removal, because the leader stops sending to it. It then responds with 504.
type httpKVAPI struct {
	store *Server
}

// NewHTTPHandler returns a handler that serves the client API of s.
func NewHTTPHandler(s *Server) http.Handler {
	h := &httpKVAPI{store: s}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /kv/{key...}", h.get)
	mux.HandleFunc("PUT /kv/{key...}", h.put)
	mux.HandleFunc("GET /members", h.members)
	mux.HandleFunc("POST /members/{id}", h.addMember)
	mux.HandleFunc("DELETE /members/{id}", h.removeMember)
	mux.HandleFunc("GET /status", h.status)
	return mux
}

func (h *httpKVAPI) get(w http.ResponseWriter, r *http.Request) {
	result, err := h.store.Get(r.Context(), r.PathValue("key"))
	switch {
	case err != nil:
		fail(w, err)
	case !result.Found:
		http.Error(w, "no such key", http.StatusNotFound)
	default:
		_, _ = io.WriteString(w, result.Value)
	}
}

func (h *httpKVAPI) put(w http.ResponseWriter, r *http.Request) {
	val, ok := body(w, r)
	if !ok {
		return
	}

	key, query := r.PathValue("key"), r.URL.Query()
	var result Result
	var err error
	if query.Has("prev") {
		result, err = h.store.CompareAndSwap(r.Context(), key, query.Get("prev"), val)
	} else {
		result, err = h.store.Put(r.Context(), key, val)
	}
	if err != nil {
		fail(w, err)
		return
	}
	if result.Refused {
		w.WriteHeader(http.StatusPreconditionFailed)
	}
	_, _ = io.WriteString(w, result.Value)
}

func (h *httpKVAPI) members(w http.ResponseWriter, r *http.Request) {
	h.showStatus(w, r, func(s Status) any { return s.Members })
}

func (h *httpKVAPI) status(w http.ResponseWriter, r *http.Request) {
	h.showStatus(w, r, func(s Status) any { return s })
}

func (h *httpKVAPI) showStatus(w http.ResponseWriter, r *http.Request, pick func(Status) any) {
	status, err := h.store.Status(r.Context())
	if err != nil {
		fail(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(pick(status))
}

func (h *httpKVAPI) addMember(w http.ResponseWriter, r *http.Request) {
	id, ok := memberID(w, r)
	if !ok {
		return
	}
	address, ok := body(w, r)
	if !ok {
		return
	}

	if u, err := url.Parse(address); err != nil || u.Scheme == "" || u.Host == "" {
		msg := fmt.Sprintf("the body must be the address where the member listens, such as http://10.0.0.4:9121, not %q",
			address)
		http.Error(w, msg, http.StatusBadRequest)
		return
	}
	learner := r.URL.Query().Get("learner") == "true"
	h.done(w, h.store.AddMember(r.Context(), id, address, learner))
}

func (h *httpKVAPI) removeMember(w http.ResponseWriter, r *http.Request) {
	if id, ok := memberID(w, r); ok {
		h.done(w, h.store.RemoveMember(r.Context(), id))
	}
}

func (h *httpKVAPI) done(w http.ResponseWriter, err error) {
	if err != nil {
		fail(w, err)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// memberID parses the member ID in the request's path. If the ID is invalid, memberID writes an error
// response and returns false.
func memberID(w http.ResponseWriter, r *http.Request) (uint64, bool) {
	id, err := strconv.ParseUint(r.PathValue("id"), 10, 64)
	if err != nil || id == 0 || id > maxID {
		msg := fmt.Sprintf("the ID of a member is a number from 1 to %d, not %q", maxID, r.PathValue("id"))
		http.Error(w, msg, http.StatusBadRequest)
		return 0, false
	}
	return id, true
}

// body reads the request's body. If it returns false, it has already written an error response.
func body(w http.ResponseWriter, r *http.Request) (string, bool) {
	b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValueBytes))
	if err != nil {
		status := http.StatusBadRequest
		if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
			status = http.StatusRequestEntityTooLarge
		}
		http.Error(w, fmt.Sprintf("the body cannot be read: %v", err), status)
		return "", false
	}
	return string(b), true
}

// fail writes an error response whose status tells the client whether the request may have been executed.
func fail(w http.ResponseWriter, err error) {
	status := http.StatusGatewayTimeout
	switch {
	case errors.Is(err, ErrNotTaken):
		status = http.StatusServiceUnavailable
	case errors.Is(err, ErrRemoved):
		status = http.StatusGone
	case errors.Is(err, ErrNotMember), errors.Is(err, ErrIDRemoved), errors.Is(err, ErrLastMember):
		status = http.StatusConflict
	}
	http.Error(w, err.Error(), status)
}
