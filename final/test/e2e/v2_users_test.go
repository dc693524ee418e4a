package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/final/localcluster"
)

// Users and roles of the v2 API are keys of the v2 tree. Both servers have to read those of the
// other, in a data directory and in a mixed cluster.

// askV2 sends one v2 request as user, which has the form "name:password", and returns the status and the
// body. It returns an error only if the connection fails.
func askV2(ctx context.Context, clientURL, user, method, path, body string) (answer string, err error) {
	r, err := http.NewRequestWithContext(ctx, method, clientURL+"/v2"+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	if name, password, ok := strings.Cut(user, ":"); ok {
		r.SetBasicAuth(name, password)
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	return fmt.Sprintf("%d %s", resp.StatusCode, strings.TrimSpace(string(text))), err
}

// newV2Cluster lists the requests that set up a cluster. They create root with the password "p0" and a
// role that may read the keys that begin with /k, and then enable authentication.
var newV2Cluster = [][3]string{
	{"PUT", "/keys/k", ""},
	{"PUT", "/auth/users/root", `{"user":"root","password":"p0"}`},
	{"PUT", "/auth/roles/guest", `{"role":"guest"}`},
	{"PUT", "/auth/roles/reader", `{"role":"reader","permissions":{"kv":{"read":["/k*"]}}}`},
	{"PUT", "/auth/enable", ""},
}

// Debian's etcd and our server alternate on one data directory. Each must accept the users that the
// other has created, and be able to change them. The turns cover both clean stops and kills, with the
// users either in the log or in a snapshot.
//
// The requests in newV2Cluster create the key /k, a role "reader" that may read it, and root with the password p0.
// They also enable authentication. Each turn then checks the earlier users, adds a reader, and changes root's
// password.
func TestV2UsersInADataDirectory(t *testing.T) {
	debian, own := reference(t), ours(t)
	for _, order := range [][]string{{own, debian}, {debian, own}} {
		first := map[string]string{own: "ours", debian: "debian"}[order[0]]
		t.Run(first+" first", func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(t.TempDir(), "data")
			for turn := range 4 {
				count := []string{"1000", "5"}[turn/2]
				flags := []string{"--enable-v2", "--snapshot-count", count}
				s := open(t, order[turn%2], dir, Options{FixedIdentity: true, Flags: flags})
				ask := func(user, method, path, body string) string {
					answer, err := askV2(t.Context(), "http://"+s.ClientAddr, user, method, path, body)
					require.NoError(t, err)
					return answer
				}
				if turn == 0 {
					for _, r := range newV2Cluster {
						require.Regexp(t, "^20", ask("", r[0], r[1], r[2]))
					}
				}
				root := fmt.Sprintf("root:p%d", turn)
				require.Regexp(t, "^401", ask("", "GET", "/keys/k", ""))
				for i := range turn {
					user := fmt.Sprintf("u%d:p", i)
					require.Regexp(t, "^200", ask(user, "GET", "/keys/k", ""), "%s of turn %d", user, i)
					require.Regexp(t, "^401", ask(user, "PUT", "/keys/k", ""))
				}
				user := fmt.Sprintf(`{"user":"u%d","password":"p","roles":["reader"]}`, turn)
				require.Regexp(t, "^200", ask(root, "PUT", fmt.Sprintf("/auth/users/u%d", turn), user))
				next := fmt.Sprintf(`{"user":"root","password":"p%d"}`, turn+1)
				require.Regexp(t, "^200", ask(root, "PUT", "/auth/users/root", next))
				require.Regexp(t, "^401", ask(root, "GET", "/auth/users", ""))
				if turn%2 == 0 {
					stop(t, s)
				}
				s.Close()
			}
		})
	}
}

// doneBefore matches the response to a change that was sent again because the first response was lost.
var doneBefore = regexp.MustCompile(`^409 .*(already (exists|enabled)|ungranted)`)

// A change to the users through one member takes effect on all members, whether they are ours (o) or Debian's (d).
//
// The requests in newV2Cluster create the key /k, a role "reader" that may read it, and root with the password p0.
// They also enable authentication.
func TestV2UsersInAMixedCluster(t *testing.T) {
	t.Parallel()
	reference(t)
	c := startCluster(t, "odo", "--enable-v2")
	// This helper repeats a request until the response begins with want, so "20" accepts both 200 and 201.
	// It has to retry because the member may be behind or have no leader. It also accepts the conflict
	// that a retry gets if an earlier attempt has succeeded (doneBefore).
	answered := func(m *localcluster.Member, want, user, method, path, body string) {
		t.Helper()
		what := fmt.Sprintf("%s %s by %q at %s is answered with %s", method, path, user, m.Name, want)
		c.eventually(what, func() error {
			ctx, cancel := context.WithTimeout(t.Context(), callTimeout)
			defer cancel()
			answer, err := askV2(ctx, m.ClientURL, user, method, path, body)
			if err == nil && !strings.HasPrefix(answer, want) && !doneBefore.MatchString(answer) {
				err = fmt.Errorf("the answer was %s", answer)
			}
			return err
		})
	}
	members := c.Members()
	for i, r := range newV2Cluster {
		answered(members[i%3], "20", "root:p0", r[0], r[1], r[2])
	}
	for i, maker := range members {
		user := fmt.Sprintf("u%d", i)
		answered(maker, "200", "root:p0", "PUT", "/auth/users/"+user,
			fmt.Sprintf(`{"user":%q,"password":"p","roles":["reader"]}`, user))
		for _, m := range members {
			answered(m, "200", user+":p", "GET", "/keys/k", "")
			answered(m, "401", user+":wrong", "GET", "/keys/k", "")
		}
		answered(members[(i+1)%3], "200", "root:p0", "PUT", "/auth/users/"+user,
			fmt.Sprintf(`{"user":%q,"revoke":["reader"]}`, user))
		for _, m := range members {
			answered(m, "401", user+":p", "GET", "/keys/k", "")
		}
	}
}
