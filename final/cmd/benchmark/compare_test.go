package main

import (
	"bytes"
	"encoding/xml"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// measured returns a side whose rounds took these µs of CPU time for each operation.
func measured(name string, cpu ...int) side {
	s := side{server: server{name: name, reference: strings.HasPrefix(name, "etcd")}}
	for _, us := range cpu {
		s.rounds = append(s.rounds, result{operations: 1000, elapsed: time.Second, cpu: time.Duration(us) * time.Millisecond})
	}
	return s
}

var exampleTable = []comparison{
	{row{named("put"), oneMember}, []side{
		measured("ours", 20, 30, 80), measured("before", 40, 30, 40), measured("etcd 1", 90, 90, 90),
		measured("etcd 2", 10, 60, 80)}},
	{row{named("get"), shapes[1]}, []side{measured("ours", 5), measured("etcd 1", 0)}},
}

func TestTheTableShowsMedians(t *testing.T) {
	var out bytes.Buffer
	printTable(&out, exampleTable)
	rows := rowsOf(out.String())
	require.Equal(t, "put ours 30.0 (20.0–80.0) 1000", rows[2])
	require.Equal(t, []string{"get-3m etcd 1 n/a 1000"}, rows[7:])
}

// The ratios to etcd 2 are 2, 1/2 and 1: their median is not the ratio of the medians. The commit
// before is cheaper than etcd 2, but it is not a reference.
func TestRatiosAreComputedPerRound(t *testing.T) {
	var out bytes.Buffer
	printRatios(&out, exampleTable)
	require.Equal(t, []string{
		"",
		"row best reference ours / best ours / before",
		"put etcd 2 1.00 (0.50–2.00) 1.00 (0.50–2.00)",
		"get-3m n/a n/a n/a",
	}, rowsOf(out.String()))
}

func TestThePictureHasABarForEachRatio(t *testing.T) {
	svg := picture(exampleTable, "a < b")
	require.NoError(t, xml.Unmarshal([]byte(svg), new(struct{})))
	require.Equal(t, 1, strings.Count(svg, `class="bar"`), "get has no ratio")
	require.Contains(t, svg, `width="245.0" height="14" class="bar"`, "1.0, where 2.0 is the whole length")
	require.Contains(t, svg, `M342.5 104v6m0 -3H710.0`, "from 0.5 to 2.0")
	require.Contains(t, svg, ">a &lt; b<")
}

func TestAllDefaultRowsExist(t *testing.T) {
	for _, name := range wholeTable {
		_, err := rowNamed(name)
		require.NoError(t, err)
	}
}

func TestADifferentServerGoesFirstInEachRound(t *testing.T) {
	c := runner{rounds: 3, servers: make([]server, 3), log: io.Discard}
	var order []int
	require.NoError(t, c.inTurn("put", 0, func(i int) (string, error) {
		order = append(order, i)
		return "", nil
	}))
	require.Equal(t, []int{0, 1, 2, 1, 2, 0, 2, 0, 1}, order)
}

// rowsOf returns the rows of a printed table, with one space between cells.
func rowsOf(table string) (rows []string) {
	for line := range strings.Lines(table) {
		rows = append(rows, strings.Join(strings.Fields(line), " "))
	}
	return rows
}

func TestMedian(t *testing.T) {
	require.Equal(t, 2.0, median([]float64{3, 1, 2}))
	require.Equal(t, 2.5, median([]float64{4, 1, 3, 2}))
	require.Equal(t, 7.0, median([]float64{7}))
}

// TestCompareRealServers compares Debian's etcd with itself: it tests the command, not the
// speed.
func TestCompareRealServers(t *testing.T) {
	testenv.Long(t)
	etcd, dir := testenv.Reference(t), t.TempDir()
	t.Setenv("TMPDIR", dir)
	var out, log bytes.Buffer
	cmd := command()
	cmd.SetArgs([]string{"compare", "put-1-3m", "put-tls", "--ours", etcd, "--reference", etcd, "--rounds", "2", "--total", "200"})
	cmd.SetOut(&out)
	cmd.SetErr(&log)
	require.NoError(t, cmd.ExecuteContext(t.Context()), log.String())
	require.Equal(t, 2*2*2, strings.Count(log.String(), " round "), "rows × rounds × servers\n%s", log.String())
	require.Contains(t, log.String(), "row 2 of 2, put-tls, round 2 of 2")
	require.Regexp(t, `put-tls +ours `, out.String())

	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left, "the data directories are gone")
}

func TestCompareSaysWhyAServerDidNotStart(t *testing.T) {
	falseProgram, err := exec.LookPath("false")
	if err != nil {
		return // Windows has none
	}
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	cmd := command()
	cmd.SetArgs([]string{"compare", "put", "--ours", falseProgram, "--reference", falseProgram})
	cmd.SetOut(new(bytes.Buffer))
	cmd.SetErr(new(bytes.Buffer))
	require.ErrorContains(t, cmd.ExecuteContext(t.Context()), "ended before it was ready")
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}
