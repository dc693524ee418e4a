package main

import (
	"bytes"
	"encoding/xml"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// measured returns one side of a comparison. Each value in cpu is the result of one round, in
// microseconds of CPU time per operation.
func measured(name string, cpu ...float64) side {
	s := side{server: server{name: name, reference: strings.HasPrefix(name, "etcd")}}
	s.cpu, s.perSecond = cpu, []float64{1000}
	return s
}

var exampleTable = []comparison{
	{row{"put", named("put"), shapes[0]}, []side{
		measured("ours", 20, 30, 80), measured("before", 40, 30, 40), measured("etcd 1", 90, 90, 90),
		measured("etcd 2", 10, 60, 80)}},
	{row{"get-3m", named("get"), shapes[1]}, []side{measured("ours"), measured("etcd 1")}},
}

// A row shows the median and the range of the CPU time, the operations per second, and the ratio of our CPU time
// to that of the server in the row. The example has no CPU times for get-3m.
//
// Ratios are taken round by round. Our times are 20, 30 and 80, and those of etcd 2 are 10, 60 and 80. The ratios
// are 2, 1/2 and 1, so their median is 1, although the ratio of the medians is 1/2.
func TestTheTableShowsMediansAndRatiosPerRound(t *testing.T) {
	var out bytes.Buffer
	printTable(&out, exampleTable)
	require.Equal(t, []string{
		"put ours 30.0 (20.0–80.0) 1000 1.00 (1.00–1.00)",
		"put before 40.0 (30.0–40.0) 1000 1.00 (0.50–2.00)",
		"put etcd 1 90.0 (90.0–90.0) 1000 0.33 (0.22–0.89)",
		"put etcd 2 60.0 (10.0–80.0) 1000 1.00 (0.50–2.00)",
		"get-3m ours n/a 1000 n/a",
		"get-3m etcd 1 n/a 1000 n/a",
	}, rowsOf(out.String())[2:])
}

// The best reference is the etcd release with the lowest median CPU time. Our earlier build ("before") needs
// even less than etcd 2, but it is not a release.
func TestTheBestReferenceIsTheCheapestRelease(t *testing.T) {
	require.Equal(t, "etcd 2", exampleTable[0].best().name)
}

// In the example, the ratios of the put row range from 0.5 to 2.0, with a median of 1.0. Bars begin at x=220, and
// the largest ratio gets the full length of 490. So 0.5 is at x=342.5, and 2.0 is at x=710.
func TestThePictureHasABarForEachRatio(t *testing.T) {
	svg := picture(exampleTable, "a < b\nsecond note")
	require.NoError(t, xml.Unmarshal([]byte(svg), new(struct{})))
	require.Equal(t, 1, strings.Count(svg, `class="bar"`), "the get row has no ratio, so it has no bar")
	require.Contains(t, svg, `width="245.0" height="14" class="bar"`, "a ratio of 1.0 is half of the full length")
	require.Contains(t, svg, `M342.5 104v6m0 -3H710.0`, "the range extends from 0.5 to 2.0")
	require.Contains(t, svg, ">a &lt; b<")
	require.Contains(t, svg, ">second note<")
}

// wholeTable names the benchmarks that "benchmark compare" runs by default. Each must be a valid argument too.
func TestAllDefaultRowsExist(t *testing.T) {
	require.Subset(t, compareCommand().ValidArgs, wholeTable)
}

func TestADifferentServerGoesFirstInEachRound(t *testing.T) {
	c := runner{rounds: 3, servers: make([]server, 3), log: io.Discard}
	var order []int
	require.NoError(t, c.inTurn("put", func(i int) error {
		order = append(order, i)
		return nil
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

// TestCompareRealServers compares Debian's etcd with itself. It checks that the command works, and
// ignores the speeds that it reports.
func TestCompareRealServers(t *testing.T) {
	testenv.Long(t)
	etcd, dir := testenv.Reference(t), t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir) // for Windows
	var out, log bytes.Buffer
	cmd := command()
	cmd.SetArgs([]string{
		"compare", "put-1-3m", "put-tls", "--ours", etcd, "--reference", etcd, "--rounds", "2", "--total",
		"200",
	})
	cmd.SetOut(&out)
	cmd.SetErr(&log)
	require.NoError(t, cmd.ExecuteContext(t.Context()), log.String())
	require.Equal(t, 2*2, strings.Count(log.String(), " round "), "rows × rounds\n%s", log.String())
	require.Contains(t, log.String(), "put-tls, round 2 of 2")
	require.Regexp(t, `put-tls +ours `, out.String())

	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left, "the data directories are gone")
}

func TestCompareSaysWhyAServerDidNotStart(t *testing.T) {
	const notAServer = "go" // exits when it sees the flags of etcd
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir) // for Windows
	cmd := command()
	cmd.SetArgs([]string{"compare", "put", "--ours", notAServer, "--reference", notAServer})
	cmd.SetOut(new(bytes.Buffer))
	cmd.SetErr(new(bytes.Buffer))
	require.ErrorContains(t, cmd.ExecuteContext(t.Context()), "ended before it was ready")
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}
