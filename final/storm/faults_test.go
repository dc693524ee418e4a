package storm

import (
	"io/fs"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/final/localcluster"
)

func TestEmptyDiskDoesNotRestartAMemberWhoseDataCannotBeRemoved(t *testing.T) {
	// No member is supposed to run, so any program will do.
	program := []string{os.Args[0], "-test.run=^$"}
	cluster, err := localcluster.Start(localcluster.Config{
		Dir:      t.TempDir(),
		Commands: [][]string{program, program, program},
		Later:    3,
	})
	require.NoError(t, err)
	defer cluster.Close()

	s := &storm{cluster: cluster}
	for _, m := range cluster.Members() {
		s.members = append(s.members, &member{Member: m})
	}

	// os.RemoveAll rejects a path whose last element is a dot. Unlike permissions, this also stops root.
	victim := s.members[0]
	victim.Dir += "/."

	_, err = emptyDisk(t.Context(), &Injection{storm: s, victim: victim})
	require.ErrorAs(t, err, new(*fs.PathError))
	require.Equal(t, localcluster.Stopped, victim.State(), "the member was started on its old data")
}
