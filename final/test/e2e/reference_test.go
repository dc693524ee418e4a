package e2e

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// table returns the rows of the table below a heading of REFERENCE.md, without the table's head.
func table(t *testing.T, page, heading string) (rows [][]string) {
	t.Helper()
	_, section, found := strings.Cut(page, "\n## "+heading+"\n")
	require.True(t, found, heading)
	section, _, _ = strings.Cut(section, "\n## ")
	for line := range strings.Lines(section) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "|") {
			rows = append(rows, strings.Split(strings.Trim(line, "|"), "|"))
		}
	}
	require.Greater(t, len(rows), 2, heading)
	return rows[2:]
}

var inBackticks = regexp.MustCompile("`([^`]+)`")

// namesIn returns the texts between backticks.
func namesIn(text string) (names []string) {
	for _, match := range inBackticks.FindAllStringSubmatch(text, -1) {
		names = append(names, match[1])
	}
	return names
}

// The flags and limits in REFERENCE.md must match the server's help. Its metrics and paths must exist on a
// running server, and the log lines that it quotes must be in the source.
func TestTheReferenceIsAccurate(t *testing.T) {
	text, err := os.ReadFile("../../REFERENCE.md")
	require.NoError(t, err)
	page, _, _ := strings.Cut(string(text), "\n## Differences from etcd") // the rest is about other programs
	help, err := exec.Command(ours(t), "--help").Output()
	require.NoError(t, err)

	for _, name := range namesIn(page) {
		if strings.HasPrefix(name, "--") && name != "--help" {
			require.Regexp(t, `(?m)^ +`+name+`[\[ ]`, string(help), "REFERENCE.md names a flag that --help does not list")
		}
	}

	// The columns are what is limited, the default value, and the flag.
	for _, row := range table(t, page, "Limits") {
		flag, limit := namesIn(row[2])[0], strings.TrimSpace(row[1])
		require.Regexp(t, `(?m)^ +`+flag+` .*(default|means) `+limit+`\b`, string(help),
			"REFERENCE.md gives another limit than --help")
	}

	s := start(t, ours(t), Options{Flags: []string{"--enable-v2", "--enable-pprof"}})
	metrics := body(t, s, "/metrics")
	for _, row := range table(t, page, "Metrics for alerts") {
		for _, name := range namesIn(row[0] + row[1]) {
			require.True(t, strings.HasPrefix(name, "--") || strings.Contains(metrics, "\n# TYPE "+name+" "), "REFERENCE.md names a metric that the server lacks: %s", name)
		}
	}
	for _, row := range table(t, page, "Ports and paths") {
		for _, path := range namesIn(row[0]) {
			body(t, s, path) // This fails the test if the status is 404.
		}
	}
	source := sources(t)
	for _, row := range table(t, page, "Log lines for alerts") {
		require.Contains(t, source, `"`+namesIn(row[0])[0], "REFERENCE.md quotes a log line that is not in the source")
	}
}

// body returns the answer to a GET of path, which must exist.
func body(t *testing.T, s *Server, path string) string {
	t.Helper()
	resp, err := http.Get("http://" + s.ClientAddr + path)
	require.NoError(t, err)
	defer resp.Body.Close()
	require.NotEqual(t, http.StatusNotFound, resp.StatusCode, path)
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return string(text)
}

// sources returns the source text of the server's packages.
func sources(t *testing.T) string {
	t.Helper()
	var all strings.Builder
	for _, pattern := range []string{"ch0[4-8]-*/*/*.go", "ch0[4-8]-*/*/*/*.go", "final/embed/*.go"} {
		files, err := filepath.Glob(filepath.Join(top, pattern))
		require.NoError(t, err)
		require.NotEmpty(t, files, pattern)
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			all.Write(text)
		}
	}
	return all.String()
}
