//go:build deploy

package deploy

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch01-intro/support/testenv/testcert"
)

// A real API server, which stores its data in this server, accepts the manifests, and the real controllers
// make pods of them. There is no node: startPod does what a kubelet would do.
func TestTheManifestsOfKubernetes(t *testing.T) {
	p := newPodman(t)
	startControlPlane(t, filepath.Join(p.programs, "etcd"))
	outputOf(t, "kubectl", "apply", "--warnings-as-errors", "--filename=kubernetes.yml")
	outputOf(t, "kubectl", "wait", "--for=jsonpath={.status.expectedPods}=3", "--timeout=2m", "poddisruptionbudget/etcd")

	manifests, err := os.ReadFile("kubernetes.yml")
	require.NoError(t, err)
	names := strings.Fields(regexp.MustCompile(`#   (etcd\.etcd\.svc .*)`).FindStringSubmatch(string(manifests))[1])
	ca := testcert.NewCA(t, "etcd")
	cert, key := ca.Issue(t, testcert.Name{CN: "etcd", IPs: []string{}, Hosts: names})
	volumes := t.TempDir()
	for name, file := range map[string]string{"ca.crt": ca.File, "tls.crt": cert, "tls.key": key} {
		outputOf(t, "install", "-D", "--mode=644", file, filepath.Join(volumes, "etcd-tls", name))
	}
	ctl := func(args ...string) []string {
		return p.command(append([]string{"exec", "etcd-0", "etcdctl"}, args...)...)
	}

	// A member alone is live. Otherwise it would be restarted while it waits for the others.
	first := startPod(p, volumes, "etcd-0")
	p.awaitGet("etcd-0", first.StartupProbe.String())
	p.awaitGet("etcd-0", first.LivenessProbe.String())
	startPod(p, volumes, "etcd-1")
	startPod(p, volumes, "etcd-2")
	for _, pod := range []string{"etcd-0", "etcd-1", "etcd-2"} {
		p.awaitGet(pod, first.ReadinessProbe.String())
	}
	outputOf(t, ctl("put", "k", "v")...)

	// A pod comes back with its volume, at another address.
	p.do("rm", "--force", "etcd-1")
	p.awaitGet("etcd-1", startPod(p, volumes, "etcd-1").ReadinessProbe.String())

	// A pod has lost its volume, and is replaced as the comment of the ConfigMap says.
	id := regexp.MustCompile(`(\w+), started, etcd-2,`).FindStringSubmatch(outputOf(t, ctl("member", "list")...))[1]
	p.do("rm", "--force", "etcd-2")
	require.NoError(t, os.RemoveAll(filepath.Join(volumes, "data-etcd-2")))
	eventuallySucceeds(t, ctl("member", "remove", id)) // refused until etcd-1 has been connected for some seconds
	eventuallySucceeds(t, ctl("member", "add", "etcd-2", "--peer-urls=https://etcd-2.peers.etcd.svc:2380"))
	outputOf(t, "kubectl", "patch", "configmap/etcd-initial", `--patch={"data": {"ETCD_INITIAL_CLUSTER_STATE": "existing"}}`)
	p.awaitGet("etcd-2", startPod(p, volumes, "etcd-2").ReadinessProbe.String())

	outputOf(t, "kubectl", "create", "job", "backup-1", "--from=cronjob/backup")
	job := eventuallySucceeds(t, []string{"kubectl", "get", "pods", "--selector=job-name=backup-1", "--output=jsonpath={.items[0].metadata.name}"})
	startPod(p, volumes, job)
	require.Equal(t, "0", p.do("wait", job))
	status := outputOf(t, filepath.Join(p.programs, "etcdctl"), "snapshot", "status", "-w=json", filepath.Join(volumes, "backups", job+".db"))
	require.Contains(t, status, `"revision":2,`, "the backup has the put")
}

// startControlPlane starts etcd, the API server and the controllers on loopback, and points kubectl to them.
func startControlPlane(t *testing.T, etcd string) {
	store, err := testenv.New(etcd, t.TempDir())
	require.NoError(t, err)
	store.CloseAfter(t)
	require.NoError(t, store.Start())

	addr, err := loopback.FreeAddr()
	require.NoError(t, err)
	ca, config := testcert.NewCA(t, "kubernetes"), filepath.Join(t.TempDir(), "config")
	cert, key := ca.Issue(t, testcert.Name{CN: "admin"})
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, `{current-context: c,
		contexts: [{name: c, context: {cluster: c, user: u, namespace: etcd}}],
		clusters: [{name: c, cluster: {server: "https://%s", certificate-authority: %q}}],
		users: [{name: u, user: {client-certificate: %q, client-key: %q}}]}`, addr, ca.File, cert, key), 0o600))
	t.Setenv("KUBECONFIG", config)
	t.Setenv("KUBECACHEDIR", t.TempDir())
	background := func(program string, args ...string) {
		var log strings.Builder
		cmd := testenv.Command(t.Context(), program, args...)
		cmd.Stderr = &log
		require.NoError(t, cmd.Start())
		t.Cleanup(func() {
			if _ = cmd.Wait(); t.Failed() { // the end of the test has killed it
				t.Logf("%s: …%s", program, log.String()[max(0, log.Len()-2000):])
			}
		})
	}
	host, port, _ := strings.Cut(addr, ":")
	background("kube-apiserver", "--etcd-servers=http://"+store.ClientAddr, "--bind-address="+host, "--secure-port="+port,
		"--advertise-address="+host, "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
		"--tls-cert-file="+cert, "--tls-private-key-file="+key, "--client-ca-file="+ca.File,
		"--service-account-issuer=test", "--service-account-key-file="+cert, "--service-account-signing-key-file="+key)
	eventuallySucceeds(t, []string{"kubectl", "get", "--raw=/readyz"})
	background("kube-controller-manager", "--kubeconfig="+config, "--secure-port=0", "--leader-elect=false",
		"--controllers=serviceaccount,statefulset,disruption,job")
}

type podContainer struct {
	Image                                       string
	Command, Args                               []string
	EnvFrom                                     []struct{ ConfigMapRef struct{ Name string } }
	Env                                         []struct{ Name string }
	VolumeMounts                                []struct{ Name, MountPath string }
	StartupProbe, LivenessProbe, ReadinessProbe podProbe
}

type podProbe struct{ HTTPGet struct{ Port, Path any } }

func (p podProbe) String() string { return fmt.Sprintf("%v%v", p.HTTPGet.Port, p.HTTPGet.Path) }

// startPod starts the container of a pod with its names, variables and volumes. Each claim and each secret
// is a folder in volumes.
func startPod(p podman, volumes, name string) podContainer {
	get := func(object string, into any) {
		require.NoError(p.t, json.Unmarshal([]byte(eventuallySucceeds(p.t, []string{"kubectl", "get", object, "--output=json"})), into))
	}
	var pod struct {
		Spec struct {
			Hostname, Subdomain string
			SecurityContext     struct{ FSGroup int }
			Containers          []podContainer
			Volumes             []struct {
				Name                  string
				Secret                struct{ SecretName string }
				PersistentVolumeClaim struct{ ClaimName string }
			}
		}
	}
	get("pod/"+name, &pod)
	spec, c := pod.Spec, pod.Spec.Containers[0]
	var args []string
	if spec.Subdomain != "" {
		args = append(args, "--network-alias=etcd.etcd.svc", "--network-alias="+spec.Hostname+"."+spec.Subdomain+".etcd.svc")
	}
	for _, from := range c.EnvFrom {
		var configMap struct{ Data map[string]string }
		get("configmap/"+from.ConfigMapRef.Name, &configMap)
		for key, value := range configMap.Data {
			args = append(args, "--env="+key+"="+value)
		}
	}
	folders := map[string]string{}
	for _, v := range spec.Volumes {
		folders[v.Name] = filepath.Join(volumes, v.Secret.SecretName+v.PersistentVolumeClaim.ClaimName)
	}
	for _, m := range c.VolumeMounts {
		outputOf(p.t, "install", "--directory", "--mode=2775", fmt.Sprint("--group=", spec.SecurityContext.FSGroup), folders[m.Name])
		args = append(args, "--volume="+folders[m.Name]+":"+m.MountPath)
	}
	if c.Command != nil {
		args = append(args, "--entrypoint=")
	}
	args = append(args, c.Image)
	for _, arg := range append(c.Command, c.Args...) {
		args = append(args, strings.ReplaceAll(arg, "$("+c.Env[0].Name+")", name))
	}
	p.start(name, args...)
	return c
}
