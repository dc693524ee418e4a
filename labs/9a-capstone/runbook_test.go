package capstone

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestARunbookStaysInItsCluster(t *testing.T) {
	for _, runbook := range []string{
		"sh -c true", "etcdctl alarm list; true", "etcdctl del $(true)", "etcdctl member list > file",
		"etcdctl snapshot save file", "etcdctl lock name true", "etcdctl defrag --data-dir=..",
		"etcdctl defrag --endpoints 192.0.2.1:2379", "etcdctl defrag --endpoints $A.client@192.0.2.1",
		"etcdctl member add $A --peer-urls http://192.0.2.1:2380", "etcdctl member add $A --peer-urls $B.peer",
		"cluster wipe $A/..", "cluster wipe $HOME", "cluster wipe $X", "cluster restart $A --data-dir ..",
		strings.Repeat("etcdctl alarm list\n", maxCommands+1),
	} {
		_, err := parse(runbook)
		require.Error(t, err, runbook)
	}
}

func TestARunbookFromWindows(t *testing.T) {
	commands, err := parse("\ufeff# why\r\n\r\n etcdctl\tdefrag --endpoints=$B.client # why\r\n")
	require.NoError(t, err)
	require.Equal(t, []command{{3, "etcdctl defrag --endpoints $X.client", "$B"}}, commands)
}

func TestTheREADMEsListTheForms(t *testing.T) {
	for _, file := range []string{"README.md", "README.zh-TW.md"} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Contains(t, string(text), "```\n"+strings.Join(forms, "\n")+"\n```", file)
	}
}
