//go:build unix

package drill

import (
	"crypto/tls"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/final/course/drill/incident"
)

// checkTheShell checks that etcdctl talks to the drill, with or without --endpoints. A test's drill does not use
// etcdctl's default port, 2379, where the reader may have a cluster that matters.
func (p player) checkTheShell() {
	p.t.Helper()
	for command, want := range map[string]string{
		"etcdctl endpoint status":                   p.m1.ClientURL,
		"sh -c 'etcdctl endpoint status'":           p.m1.ClientURL,
		"etcdctl --endpoints $M3 endpoint status":   p.m3.ClientURL,
		"etcdctl endpoint status --endpoints=$M3":   p.m3.ClientURL,
		"etcdctl get -w fields -- --endpoints=none": `"Revision"`,

		// The reader's own variables and aliases may lead to another cluster.
		"export ETCDCTL_ENDPOINTS=:1; . ./env\netcdctl endpoint status":  p.m1.ClientURL,
		"alias etcdctl=false; . ./env\netcdctl endpoint status":          p.m1.ClientURL,
		"export ETCD_WAL_DIR=/real; . ./env\necho ${ETCD_WAL_DIR-unset}": "unset",

		`PS1='> '; . ./env; . ./m2.env; echo "[$PS1]"`: "[(drill m2) > ]",
	} {
		require.Contains(p.t, p.run(command), want, command)
	}
}

// checkThePorts sends m1 the requests that a web page can send after DNS rebinding. Whoever is served at the peer
// port can write any entry. The test even accepts that port's certificate, which a browser would not.
func (p player) checkThePorts(moreURLs ...string) {
	p.t.Helper()
	browser := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	defer browser.CloseIdleConnections()

	urls := append([]string{p.m1.PeerURL + "/members"}, moreURLs...)
	if !p.fault.usesTLS { // a member ignores the Host header over TLS, because a browser checks the certificate
		urls = append(urls, p.m1.ClientURL+"/version")
	}
	for _, url := range urls {
		request, err := http.NewRequestWithContext(p.t.Context(), http.MethodGet, url, nil)
		require.NoError(p.t, err)
		request.Host = "rebound.example"

		response, err := browser.Do(request)
		if err == nil {
			response.Body.Close()
			require.Equal(p.t, http.StatusMisdirectedRequest, response.StatusCode, url)
		}
	}
}

// The runbook's scratch member must work even while the members' certificates are expired. It must refuse web
// pages, and must not outlive the drill.
func TestAScratchMemberStaysInsideTheDrill(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	p := play(t, "cannot-connect", ourPrograms(t))
	openACopy, _, _ := strings.Cut(incident.Find("no-leader").Solution(), "\nkill ")
	require.Contains(t, p.run(openACopy), "Snapshot saved")
	url := p.run("printf %s $SCRATCH")
	p.checkThePorts(url + "/version")

	p.Close()
	p.run("while etcdctl --endpoints $SCRATCH endpoint status; do sleep 1; done")
}

// When a drill ends, its directory is removed, but the reader's shell is still open. That shell must not fall back
// to the programs that are installed on the machine.
func TestTheShellOfAFinishedDrillRunsNoOtherProgram(t *testing.T) {
	testenv.Long(t)
	p := play(t, "no-prices", ourPrograms(t))
	output := p.run(`mv bin installed; PATH="$PWD/installed:$PATH"
		etcdctl version || echo refused
		systemctl status || echo refused`)
	require.Equal(t, 2, strings.Count(output, "refused"), output)
}

// Another etcd may have only the client port of a member, for example if it runs in a container. The drill must not
// mistake it for that member, and damage its data.
func TestADrillDoesNotStartOnThePortOfAnotherProgram(t *testing.T) {
	other, err := loopback.Listen()
	require.NoError(t, err)
	defer other.Close()
	port := other.Addr().(*net.TCPAddr).Port

	_, err = Start(t.Context(), Config{Incident: incident.Find("no-prices"), Dir: t.TempDir(), BasePort: port})
	require.ErrorContains(t, err, "127.0.0.1:"+strconv.Itoa(port)+" is in use")
}
