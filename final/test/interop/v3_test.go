package interop

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"insideetcd/ch01-intro/support/testenv"
)

const (
	officialV3 = "go.etcd.io/etcd/client/v3"
	ourV3      = "insideetcd/ch08-client/clientv3"

	// These are compiled from etcd's source, with our client.
	officialRecipes    = officialV3 + "/experimental/recipes"
	officialKubernetes = officialV3 + "/kubernetes"

	scenarios = module + "/scenarios"
)

// importsV3 replaces the official client by ours.
var importsV3 = Imports{
	officialRecipes, module + "/recipes",
	officialKubernetes, module + "/kubernetes",
	officialV3, ourV3,
	"go.etcd.io/etcd/api/v3/v3rpc", "insideetcd/ch08-client/v3rpc",
	"go.etcd.io/etcd/api/v3", "insideetcd/ch01-intro/api",
}

// TestV3 checks that every scenario prints the recorded transcript with each client on each server.
// Its subtests are named SERVER/CLIENT/SCENARIO, for example TestV3/ours/3.5/lock.
func TestV3(t *testing.T) {
	// The module of the scenarios requires the client of etcd 3.5. This module requires that of 3.7,
	// and the go command uses the higher version when the same program is built from here.
	programs := map[string]string{
		"3.5":  goBuild(t, "scenarios"),
		"3.7":  goBuild(t, ".", scenarios),
		"ours": Build(t, importsV3, scenarios, officialRecipes, officialKubernetes),
	}
	if *update {
		playScenarios(t, programs["3.5"], testenv.Reference(t), func(t *testing.T, file, got string) {
			require.NoError(t, os.WriteFile(file, []byte(got), 0o644))
		})
	}

	onBothServers(t, func(t *testing.T, binary string) {
		for client, program := range programs {
			t.Run(client, func(t *testing.T) {
				t.Parallel()
				playScenarios(t, program, binary, requireTranscript)
			})
		}
	})
}

// playScenarios runs the scenarios of a program one after another on a new server. It passes the file
// of each scenario's transcript and the actual transcript to check.
func playScenarios(t *testing.T, program, binary string, check func(t *testing.T, file, got string)) {
	server := startServer(t, binary, "--experimental-watch-progress-notify-interval", "200ms")
	restart := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		_, err := server.Stop()
		assert.NoError(t, err)
		assert.NoError(t, server.Start())
	}))
	defer restart.Close()

	list := outputOf(t, program, "-list")
	require.NotEmpty(t, list)
	for line := range strings.Lines(list) {
		name, _, _ := strings.Cut(line, " ")
		t.Run(name, func(t *testing.T) {
			output := outputOf(t, program, "-endpoint", server.ClientAddr, "-restart", restart.URL, name)
			_, transcript, _ := strings.Cut(output, "\n") // the first line is the heading
			check(t, filepath.Join("scenarios", "transcripts", name+".txt"), transcript)
		})
	}
}

// With RejectOldCluster, the client accepts only servers that report version 3.6 or later.
func TestRejectOldCluster(t *testing.T) {
	binary := buildServer(t)
	connect := func(flags ...string) (*clientv3.Client, error) {
		return clientv3.New(clientv3.Config{
			Endpoints:        []string{startServer(t, binary, flags...).ClientAddr},
			DialTimeout:      time.Minute,
			RejectOldCluster: true,
		})
	}

	_, err := connect()
	require.ErrorIs(t, err, clientv3.ErrOldCluster)

	client, err := connect("--emulated-etcd-version", "3.6.14")
	require.NoError(t, err)
	defer client.Close()
	_, err = client.Put(t.Context(), "a", "1")
	require.NoError(t, err)
}
