package v2http

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

// rights are a Guard that permits everything, or nothing.
type rights struct{ gone bool }

func (*rights) Enabled() bool                                      { return true }
func (g *rights) MayUseKey(*http.Request, string, bool, bool) bool { return !g.gone }
func (g *rights) IsUser(*http.Request) bool                        { return !g.gone }
func (g *rights) MayManage(*http.Request) bool                     { return !g.gone }

// A member that lags behind applies the revocation of a permission before it checks it. Only reads
// of its own, older state are permitted by the permissions of that state.
func TestARevokedPermissionIsKnownBeforeARequestUsesIt(t *testing.T) {
	for _, row := range []struct {
		method, target string
		want           int
	}{
		{"PUT", "/v2/keys/a?value=1", http.StatusUnauthorized},
		{"DELETE", "/v2/keys/a", http.StatusUnauthorized},
		{"GET", "/v2/keys/a?quorum=true", http.StatusUnauthorized},
		{"GET", "/v2/keys/a?wait=true", http.StatusUnauthorized},
		{"DELETE", "/v2/members/a1", http.StatusUnauthorized},
		{"GET", "/v2/keys/", http.StatusOK},
	} {
		guard, m := &rights{}, newTestMember(t)
		m.news = func() { guard.gone = true }
		h := NewHandler(nil, m, guard, nil, t.Context())
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(row.method, row.target, nil))
		require.Equal(t, row.want, w.Code, "a revoked permission is known before it is checked: %s %s", row.method, row.target)
	}
	m := newTestMember(t)
	m.refuses = errors.New("no leader")
	w := httptest.NewRecorder()
	NewHandler(nil, m, &rights{}, nil, t.Context()).ServeHTTP(w, httptest.NewRequest("DELETE", "/v2/keys/a", nil))
	require.Equal(t, http.StatusInternalServerError, w.Code, "a member that cannot catch up does not refuse the permission")
}
