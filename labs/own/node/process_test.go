package node

import (
	"io"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLaunchStartsNoProcessIfAPipeFails(t *testing.T) {
	cmd := exec.Command(os.Args[0], "-test.run=^$")
	cmd.Stdout = io.Discard // makes StdoutPipe fail

	_, err := Launch(cmd, Limits{})
	require.Error(t, err)
	require.Nil(t, cmd.Process, "a process was started, and nobody can stop it")
}
