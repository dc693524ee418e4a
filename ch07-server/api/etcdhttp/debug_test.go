package etcdhttp

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func serve(h http.Handler, method, target, body string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(method, target, strings.NewReader(body)))
	return w
}

// A valid request sets the log level, and an invalid one gets status 400 and leaves the level as it was. The
// requests are sent in order, and the last column is the level afterward. The responses were recorded from etcd
// 3.4.23.
func TestTheLogLevelChanges(t *testing.T) {
	var level slog.LevelVar
	h := LogLevelHandler(slog.New(slog.DiscardHandler), &level, func(*http.Request) bool { return true })
	for _, c := range []struct {
		body     string
		status   int
		response string
		level    slog.Level
	}{
		{`{"Level":"DEBUG"}`, 204, "", slog.LevelDebug},
		{`{"Level":"warning"}`, 204, "", slog.LevelWarn},
		{`{"level":"CRITICAL"}`, 204, "", slog.LevelError},
		{`{"Level":"WARN"}`, 400, `{"message":"Invalid log level WARN"}`, slog.LevelError},
		{`{}`, 400, `{"message":"Invalid log level "}`, slog.LevelError},
		{`{"Level":5}`, 400, `{"message":"Invalid json body"}`, slog.LevelError},
		{``, 400, `{"message":"Invalid json body"}`, slog.LevelError},
		// This body is valid JSON, but it is too long.
		{`{"Level":"INFO"` + strings.Repeat(" ", maxLogLevelBody) + `}`, 400,
			`{"message":"Invalid json body"}`, slog.LevelError},
	} {
		w := serve(h, "PUT", LogLevelPath, c.body)
		require.Equal(t, c.status, w.Code, "%.40s", c.body)
		require.Equal(t, c.response, w.Body.String())
		require.Equal(t, c.level, level.Level(), "%.40s", c.body)
	}

	// The response to any other method says that only PUT is allowed.
	require.Equal(t, "PUT", serve(h, "GET", LogLevelPath, "").Header().Get("Allow"))
}

func TestDebugVarsAreJSON(t *testing.T) {
	w := ask(t, &member{}, "GET", "/debug/vars")
	require.Equal(t, "application/json; charset=utf-8", w.Header().Get("Content-Type"))
	var vars map[string]any
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &vars), w.Body.String())
	for _, name := range []string{"cmdline", "memstats", "file_descriptor_limit", "raft.status"} {
		require.Contains(t, vars, name)
	}
}

// Only root may use the paths under /debug/inside/, and only from this machine. Requests from web pages are
// refused.
func TestOnlyLocalRootMayUseDebugInside(t *testing.T) {
	// A request without an Authorization header counts as coming from root. The protected handler always responds
	// with 404, so that status means that the request was let through.
	isRoot := func(r *http.Request) bool { return r.Header.Get("Authorization") == "" }
	for name, row := range map[string]struct {
		change func(*http.Request)
		want   int
	}{
		"root":            {func(*http.Request) {}, http.StatusNotFound},
		"another user":    {func(r *http.Request) { r.Header.Set("Authorization", "token") }, http.StatusUnauthorized},
		"another machine": {func(r *http.Request) { r.RemoteAddr = "192.0.2.1:1" }, http.StatusForbidden},
		"a web page": {
			func(r *http.Request) { r.Header.Set("Origin", "http://example.com") },
			http.StatusForbidden,
		},
	} {
		request := httptest.NewRequest(http.MethodGet, InsidePath, nil)
		request.RemoteAddr = "127.0.0.1:1"
		row.change(request)
		response := httptest.NewRecorder()
		Inside(isRoot, http.NotFoundHandler()).ServeHTTP(response, request)
		require.Equal(t, row.want, response.Code, name)
	}
}
