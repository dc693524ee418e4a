package e2e

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// top is the root directory of the project, relative to this package.
const top = "../../.."

func differences(t *testing.T) []Difference {
	t.Helper()
	markdown, err := os.ReadFile("../../DIFFERS.md")
	require.NoError(t, err)
	rows := ParseDiffers(string(markdown))
	require.NotEmpty(t, rows)
	return rows
}

// Each row of DIFFERS.md lists an intended difference from etcd. Either a step of a script in testdata/scenarios
// must refer to that row, or the row must name a Go test.
func TestEachDifferenceHasATest(t *testing.T) {
	all, err := LoadScenarios("testdata/scenarios")
	require.NoError(t, err)
	marked := map[string]bool{}
	for _, scenario := range all {
		for _, step := range scenario.Steps {
			marked[step.Differs], marked[step.CtlDiffers] = true, true
		}
	}
	require.Empty(t, WithoutTest(differences(t), marked, top), "DIFFERS.md")
}

// ParseDiffers reads the rows of all tables, and skips their headers and any row without a reason.
func TestParseDiffers(t *testing.T) {
	rows := ParseDiffers("# Title\n\n## The server\n\n| ID | Why | Test |\n|---|---|---|\n| S9 | a `reason` |\n| M4 | another | `a/b.TestC` |\n| EMPTY |  |\n\n## etcdctl\n| X | y |\n")
	require.Equal(t, []Difference{
		{"S9", "a `reason`", ""}, {"M4", "another", "a/b.TestC"}, {"X", "y", ""},
	}, rows)
	require.Equal(t, map[string]string{"S9": "a `reason`", "M4": "another", "X": "y"}, Reasons(rows))
}

// Each difference must be shown either by a scenario or by an existing test, but not by both. Here only the ID
// MARKED appears in a scenario. In each case, want is a part of the expected complaint, or empty if there is
// none.
func TestADifferenceWithoutATestIsReported(t *testing.T) {
	const here = "final/test/e2e.TestADifferenceWithoutATestIsReported"
	for _, c := range []struct {
		name string
		rows []Difference
		want string
	}{
		{"a scenario shows it", []Difference{{ID: "MARKED"}}, ""},
		{"a test shows it", []Difference{{ID: "X", Test: here}}, ""},
		{"nothing shows it", []Difference{{ID: "X"}}, "names no test"},
		{"the test is gone", []Difference{{ID: "X", Test: here + "Gone"}}, "does not exist"},
		{"its package is wrong",
			[]Difference{{ID: "X", Test: "final.TestADifferenceWithoutATestIsReported"}}, "does not exist"},
		{"both a scenario and a test show it", []Difference{{ID: "MARKED", Test: here}}, "needs no test"},
		{"it is listed twice", []Difference{{ID: "MARKED"}, {ID: "MARKED"}}, "twice"},
	} {
		got := WithoutTest(c.rows, map[string]bool{"MARKED": true}, top)
		if c.want == "" {
			require.Empty(t, got, c.name)
			continue
		}
		require.Len(t, got, 1, c.name)
		require.Contains(t, got[0], c.want, c.name)
	}
}
