package interop

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

const (
	officialV2 = "go.etcd.io/etcd/client/v2"
	ourV2      = "insideetcd/ch08-client/clientv2"
)

var importsV2 = Imports{officialV2, ourV2}

// TestV2 checks that the program v2 prints the recorded transcript with each client on each server.
func TestV2(t *testing.T) {
	const transcript = "v2/transcript.txt"
	programs := map[string]string{
		"official": goBuild(t, "v2"),
		"ours":     Build(t, importsV2, module+"/v2"),
	}
	if *update {
		got := playV2(t, programs["official"], testenv.Reference(t))
		require.NoError(t, os.WriteFile(transcript, []byte(got), 0o644))
	}

	onBothServers(t, func(t *testing.T, binary string) {
		for client, program := range programs {
			t.Run(client, func(t *testing.T) {
				requireTranscript(t, transcript, playV2(t, program, binary))
			})
		}
	})
}

// playV2 runs a program on a new server and returns its output.
func playV2(t *testing.T, program, binary string) string {
	server := startServer(t, binary, "--enable-v2")
	return outputOf(t, program, "-endpoint", "http://"+server.ClientAddr)
}

// typeDiffers has the names whose type is different here on purpose, with the reason.
var typeDiffers = map[string]string{
	"Client.GetVersion": "the official one returns a type of another module of etcd",
}

// Our client must have every exported name of the official one, with the same type, except for the names in
// typeDiffers. It may have additional names.
func TestV2ProgramsCompileWithTheOtherImport(t *testing.T) {
	names := Load(t, ".", importsV2, officialV2, ourV2)
	for name, want := range names[officialV2] {
		if typeDiffers[name] == "" {
			require.Equal(t, want, names[ourV2][name], name)
		}
	}

	// The comparison would prove nothing if Load had found hardly any names.
	require.Greater(t, len(names[officialV2]), 150)
	t.Logf("%d names, fields and methods", len(names[officialV2]))
}
