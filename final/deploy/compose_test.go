//go:build deploy

package deploy

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

type composeFile struct {
	Configs  map[string]struct{ Content string }
	Services map[string]struct {
		Image       string
		Command     []string
		Environment map[string]string
		Healthcheck struct{ Test []string }
		Volumes     []struct{ Type, Source, Target string }
	}
}

// resolveCompose returns compose.yml as Compose reads it when the variable CLUSTER_STATE has this value.
func resolveCompose(t *testing.T, state string) (file composeFile) {
	t.Setenv("CLUSTER_STATE", state)
	resolved := outputOf(t, "docker-compose", "--file=compose.yml", "config", "--format=json")
	require.NoError(t, json.Unmarshal([]byte(resolved), &file))
	return file
}

// The members in the Compose file must form a cluster, and keep its data when their containers are recreated. If
// two of them lose their volumes, they must exit instead of starting an empty cluster.
//
// Compose only validates and resolves the file here. It cannot start anything without Docker's engine, so the test
// starts the members with podman.
func TestComposeMembers(t *testing.T) {
	file := resolveCompose(t, "new") // The argument is CLUSTER_STATE, which is set only for the first start.
	for name, config := range file.Configs {
		require.NoError(t, yaml.Unmarshal([]byte(config.Content), new(map[string]any)), name)
	}

	p := newPodman(t)
	members := []string{"etcd1", "etcd2", "etcd3"}
	start := func(name string) {
		service := file.Services[name]
		var args []string
		for key, value := range service.Environment {
			args = append(args, "--env="+key+"="+value)
		}
		for _, v := range service.Volumes {
			args = append(args, "--volume="+v.Source+":"+v.Target)
		}
		p.start(name, append(append(args, service.Image), service.Command...)...)
	}
	awaitAll := func() {
		for _, name := range members {
			healthCheck := file.Services[name].Healthcheck.Test[1:]
			eventuallySucceeds(t, p.command(append([]string{"exec", name}, healthCheck...)...))
			require.Contains(t, p.awaitGet(name, "2381/metrics"), "\netcd_server_has_leader 1\n")
		}
	}
	for _, name := range members {
		start(name)
	}
	awaitAll()
	p.do("exec", "etcd1", "etcdctl", "put", "k", "v")

	// Imitate "compose down" and "compose up", which create new containers with different addresses on
	// the same volumes.
	file = resolveCompose(t, "")
	p.do("rm", "--force", "--all")
	for _, name := range members {
		start(name)
	}
	awaitAll()
	require.Equal(t, "k\nv", p.do("exec", "etcd3", "etcdctl", "get", "k"))
	eventuallySucceeds(t, p.command("exec", "etcd1", "etcdctl", "endpoint", "status", "--cluster"))

	// Two members that have lost their volumes do not start an empty cluster.
	p.do("rm", "--force", "--all")
	p.do("volume", "rm", "etcd1", "etcd2")
	start("etcd1")
	start("etcd2")
	require.Equal(t, "1\n1", p.do("wait", "etcd1", "etcd2")) // Both exit with status 1.
	require.Contains(t, p.logs("etcd1"), "cannot join the cluster")

	for _, service := range file.Services {
		for _, v := range service.Volumes {
			if v.Type == "bind" {
				require.FileExists(t, v.Source)
			}
		}
	}
}
