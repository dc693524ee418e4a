package e2e

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func script(t *testing.T, text string) Scenario {
	t.Helper()
	s, err := ParseScenario("sample", "title: t\nproves: p\n"+text)
	require.NoError(t, err)
	return s
}

func transcriptOf(s Scenario, outputs ...string) Transcript {
	var t Transcript
	for i, output := range outputs {
		t = append(t, Entry{s.Steps[i], output})
	}
	return t
}

// servers returns the transcripts of a script that does not call etcdctl.
func servers(debian, ours Transcript) map[Combo]Transcript {
	return map[Combo]Transcript{Reference: debian, {Debian, Ours}: ours}
}

// Judge complains if the two servers give different output for a step, and Diff shows the lines that differ. J1 is
// the name of the rule that the outputs must be equal. The step is on line 3, because script adds two header
// lines.
func TestJudgeRequiresEqualTranscripts(t *testing.T) {
	s := script(t, "etcdctl get a\n")
	require.Empty(t, Judge(s, servers(transcriptOf(s, "a\n1\n"), transcriptOf(s, "a\n1\n")), nil))
	complaints := Judge(s, servers(transcriptOf(s, "a\n1\n"), transcriptOf(s, "a\n2\n")), nil)
	require.Equal(t, []string{"J1: line 3: etcdctl get a: the servers differ: Debian's etcdctl on Debian's etcd, Debian's etcdctl on our etcd"}, complaints)
	require.Contains(t, Diff(transcriptOf(s, "a\n1\n"), transcriptOf(s, "a\n2\n"), "x"), "-1\n+2\n")
}

// The line "differs: S9" marks the next step as an intended difference, whose ID in DIFFERS.md is S9. Judge
// accepts the mark only if the outputs really differ (its rule J2), and if reasons has an entry for S9. The marked
// step is on line 5, because script adds two header lines.
func TestJudgeRequiresMarkedStepsToDiffer(t *testing.T) {
	s := script(t, "etcdctl get a\ndiffers: S9\netcdctl get b\n")
	same, other := transcriptOf(s, "1\n", "2\n"), transcriptOf(s, "1\n", "3\n")
	reasons := map[string]string{"S9": "because"}
	require.Empty(t, Judge(s, servers(same, other), reasons))
	require.Contains(t, Judge(s, servers(same, same), reasons)[0], "J2: line 5: etcdctl get b: marked S9, but the servers give the same output")
	require.Contains(t, Judge(s, servers(same, other), nil)[0], "no row in DIFFERS.md")
}

// A line that begins with "=" gives text that a step's output must contain, on both servers or on the named one.
// Judge complains once for each server that does not print its text.
func TestJudgeRequiresTheExpectedText(t *testing.T) {
	s := script(t, "etcdctl get a\n= yes\ndiffers: S9\netcdctl get b\n=debian old\n=ours new\n")
	reasons := map[string]string{"S9": "because"}
	require.Empty(t, Judge(s, servers(transcriptOf(s, "yes\n", "old\n"), transcriptOf(s, "yes\n", "new\n")), reasons))

	// Neither server prints "yes". The output "newer" is fine, because it contains "new".
	require.Len(t, Judge(s, servers(transcriptOf(s, "no\n", "old\n"), transcriptOf(s, "no\n", "newer\n")), reasons), 2)

	// Debian's server does not print "old", and ours does not print "new".
	require.Len(t, Judge(s, servers(transcriptOf(s, "yes\n", "x\n"), transcriptOf(s, "yes\n", "y\n")), reasons), 2)
}

// Equal transcripts prove nothing if they hold only placeholders and success statuses, so Judge complains
// about them under its rule J4.
func TestJudgeRefusesAnEmptyOrMaskedTranscript(t *testing.T) {
	s := script(t, "etcdctl get a\n")
	for _, nothing := range []string{"", "\n", "[exit 0]\n", "[OK]\n", "$EP, <member>, <version>\n[exit 0]\n"} {
		complaints := Judge(s, servers(transcriptOf(s, nothing), transcriptOf(s, nothing)), nil)
		require.Lenf(t, complaints, 1, "output %q", nothing)
		require.Contains(t, complaints[0], "J4")
	}
}

// The script has two steps, but the transcripts have only one. Even though the transcripts are equal, Judge must
// complain under J1, its rule for comparing the output of each step.
func TestJudgeRequiresEveryStep(t *testing.T) {
	s := script(t, "etcdctl get a\netcdctl get b\n")
	require.Contains(t, Judge(s, servers(transcriptOf(s, "1\n"), transcriptOf(s, "1\n")), nil)[0], "J1")
}

// A mark in a script declares that a step is meant to differ from Debian's output. "differs:" allows a difference
// between the servers, and "etcdctl-differs:" allows one between the etcdctl programs.
//
// Judge compares the servers twice, once with each etcdctl, and the etcdctl programs twice, once on each server.
// Without a mark, every pair that differs gets a complaint. With a mark, at least one of the two pairs must
// differ.
func TestAMarkCoversEitherServerOrEtcdctl(t *testing.T) {
	reasons := map[string]string{"S": "server", "C": "client"}
	rows := []struct {
		name, marks           string
		dd, server, ctl, both string // the output with neither program ours, our server, our etcdctl, and both
		want                  []string
	}{
		{"all equal", "", "1", "1", "1", "1", nil},
		{"etcdctl differs", "", "1", "1", "2", "2", []string{"the etcdctl programs differ: Debian's etcdctl on Debian's", "the etcdctl programs differ: Debian's etcdctl on our"}},
		{"only both together differ", "", "1", "1", "1", "2", []string{"the servers differ: our etcdctl", "the etcdctl programs differ: Debian's etcdctl on our"}},
		{"server marked", "differs: S\n", "1", "2", "1", "2", nil},
		{"server marked, seen by one etcdctl only", "differs: S\netcdctl-differs: C\n", "1", "2", "3", "3", nil},
		{"server marked, etcdctl differs", "differs: S\n", "1", "1", "2", "2",
			[]string{"marked S, but the servers", "etcdctl programs differ", "etcdctl programs differ"}},
		{"etcdctl marked", "etcdctl-differs: C\n", "1", "1", "2", "2", nil},
		{"etcdctl marked without a difference", "etcdctl-differs: C\n", "1", "1", "1", "1", []string{"marked C, but the etcdctl programs give the same output"}},
		{"unknown", "etcdctl-differs: X\n", "1", "1", "2", "2", []string{`mark "X" has no row`}},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			s := script(t, row.marks+"etcdctl get a\n")
			complaints := Judge(s, map[Combo]Transcript{
				Reference:      transcriptOf(s, row.dd),
				{Debian, Ours}: transcriptOf(s, row.server),
				{Ours, Debian}: transcriptOf(s, row.ctl),
				{Ours, Ours}:   transcriptOf(s, row.both),
			}, reasons)
			require.Len(t, complaints, len(row.want), "%q", complaints)
			for i, text := range row.want {
				require.Contains(t, complaints[i], text)
			}
		})
	}
}

// A Combo is {etcdctl, server}, and Reference uses Debian's for both. A scenario runs with our etcdctl only if
// it calls etcdctl, and with our server only if it needs a server.
func TestScenariosPlayInTheCombinationsTheyUse(t *testing.T) {
	require.Equal(t, []Combo{Reference, {Debian, Ours}, {Ours, Debian}, {Ours, Ours}},
		script(t, "etcdctl get a\n").Combos())
	require.Equal(t, []Combo{Reference, {Debian, Ours}}, script(t, "grpc KV/Range\n").Combos())
	require.Equal(t, []Combo{Reference, {Ours, Debian}}, script(t, "server: none\netcdctl put\n").Combos())
}
