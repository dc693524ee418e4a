package ctlv2

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv2"
)

// unhealthyCluster serves /v2/members and the members' health checks. Each member is described by a list
// of words, one for each of its client URLs. The word selects what that URL responds with.
func unhealthyCluster(t *testing.T, members ...string) *httptest.Server {
	answers := map[string]string{
		"well": `{"health":"true"}`,
		"old":  `{"health":true}`,
		"ill":  `{"health":"false"}`,
		"mad":  "?",
	}
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	for name, answer := range answers {
		mux.HandleFunc("/"+name+"/health", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) })
	}
	mux.HandleFunc("/v2/members", func(w http.ResponseWriter, _ *http.Request) {
		list := map[string][]clientv2.Member{}
		for i, names := range members {
			m := clientv2.Member{ID: fmt.Sprint(i + 1)}
			for _, name := range strings.Fields(names) {
				m.ClientURLs = append(m.ClientURLs, server.URL+"/"+name)
			}
			list["members"] = append(list["members"], m)
		}
		_ = json.NewEncoder(w).Encode(list)
	})
	return server
}

// The command cluster-health succeeds only if all members are healthy. If a member has several URLs, the first
// valid response decides.
//
// Each string is a member, and each word in it is one of its URLs. The URLs "well" and "old" report good health,
// "ill" reports bad health, and "mad" sends an invalid response.
func TestHealthCountsMembers(t *testing.T) {
	for _, row := range []struct {
		members []string
		status  int
	}{
		{[]string{"well", "old"}, exitSuccess},
		{[]string{"mad well"}, exitSuccess},
		{[]string{"well ill"}, exitSuccess},
		{[]string{"ill well"}, exitUnhealthy},
		{[]string{"well", "ill", "ill"}, exitUnhealthy},
		{[]string{"well", ""}, exitUnhealthy}, // The second member was added but never started.
		{[]string{"mad"}, exitUnhealthy},
	} {
		t.Run(strings.Join(row.members, ","), func(t *testing.T) {
			server := unhealthyCluster(t, row.members...)
			status := Run([]string{"--endpoints", server.URL, "cluster-health"}, func(string) string { return "" })
			require.Equal(t, row.status, status)
		})
	}
}
