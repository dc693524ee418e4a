//go:build deploy

package deploy

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/testcert"
)

// apiServer is a client of a real Kubernetes API server. It works in the namespace "etcd".
type apiServer struct {
	t      *testing.T
	url    string
	client *http.Client
}

// startControlPlane starts etcd, the API server and the controllers on loopback, and points kubectl to them.
func startControlPlane(t *testing.T, etcd string) apiServer {
	store, err := testenv.New(etcd, t.TempDir())
	require.NoError(t, err)
	store.CloseAfter(t)
	require.NoError(t, store.Start())

	addr := unusedAddress(t)
	ca, config := testcert.NewCA(t, "kubernetes"), filepath.Join(t.TempDir(), "config")
	cert, key := ca.Issue(t, testcert.Name{CN: "admin"})
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, `{current-context: c,
		contexts: [{name: c, context: {cluster: c, user: u}}],
		clusters: [{name: c, cluster: {server: "https://%s", certificate-authority: %q}}],
		users: [{name: u, user: {client-certificate: %q, client-key: %q}}]}`, addr, ca.File, cert, key), 0o600))
	t.Setenv("KUBECONFIG", config)
	t.Setenv("KUBECACHEDIR", t.TempDir())

	host, port, _ := strings.Cut(addr, ":")
	runInBackground(t, "kube-apiserver", "--etcd-servers=http://"+store.ClientAddr,
		"--bind-address="+host, "--secure-port="+port, "--advertise-address="+host,
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
		"--tls-cert-file="+cert, "--tls-private-key-file="+key, "--client-ca-file="+ca.File,
		"--service-account-issuer=test", "--service-account-key-file="+cert, "--service-account-signing-key-file="+key)
	eventuallySucceeds(t, []string{"kubectl", "get", "--raw=/readyz"})
	runInBackground(t, "kube-controller-manager", "--kubeconfig="+config, "--secure-port=0", "--leader-elect=false",
		"--controllers=serviceaccount,statefulset,disruption,job,pvc-protection,garbagecollector")

	pair, err := tls.LoadX509KeyPair(cert, key)
	require.NoError(t, err)
	secure := &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: x509.NewCertPool()}
	secure.RootCAs.AddCert(testcert.Read(t, ca.File))
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: secure}}
	return apiServer{t, "https://" + addr + "/api/v1/namespaces/etcd/", client}
}

// runInBackground runs a program until the test ends, and shows the end of its log if the test has failed.
func runInBackground(t *testing.T, program string, args ...string) {
	testenv.Launch(t, &testenv.Process{Binary: program, Args: args})
}

// call sends a request and returns the body of the response. It is not an error if the object has been deleted.
func (a apiServer) call(method, path, body string) []byte {
	request, err := http.NewRequest(method, a.url+path, strings.NewReader(body))
	require.NoError(a.t, err)
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/strategic-merge-patch+json")
	}
	response, err := a.client.Do(request)
	require.NoError(a.t, err)
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	require.NoError(a.t, err)
	accepted := response.StatusCode < 300 || response.StatusCode == http.StatusNotFound
	require.True(a.t, accepted, "%s %s: %s", method, path, text)
	return text
}

func get[T any](a apiServer, path string) (object T) {
	require.NoError(a.t, json.Unmarshal(a.call(http.MethodGet, path, ""), &object))
	return object
}

func list[T any](a apiServer, kind string) []T { return get[struct{ Items []T }](a, kind).Items }

type metadata struct{ Name, UID, DeletionTimestamp string }

type claim struct {
	Metadata metadata
	Status   struct{ Phase string }
}

type secret struct {
	Metadata metadata
	Data     map[string][]byte
}

type pod struct {
	Metadata metadata
	Status   struct{ Phase string }
	Spec     struct {
		NodeName, Hostname, Subdomain string
		RestartPolicy                 string
		TerminationGracePeriodSeconds int
		SecurityContext               struct{ FSGroup, RunAsUser int }
		InitContainers, Containers    []container
		Volumes                       []struct {
			Name                  string
			Secret                struct{ SecretName string }
			PersistentVolumeClaim struct{ ClaimName string }
		}
	}
}

type container struct {
	Image                                       string
	Command, Args                               []string
	EnvFrom                                     []struct{ ConfigMapRef struct{ Name string } }
	VolumeMounts                                []struct{ Name, MountPath string }
	StartupProbe, LivenessProbe, ReadinessProbe probe
}

type probe struct{ HTTPGet struct{ Port, Path any } }

func (p probe) String() string { return fmt.Sprintf("%v%v", p.HTTPGet.Port, p.HTTPGet.Path) }

// restartDelay is how long a container that has failed stays down.
const restartDelay = 5 * time.Second

// kubelet stands in for the scheduler, the kubelets and the storage of a cluster. It runs the containers of
// a pod one after another in podman, under the name of the pod. Each claim and each secret is a directory.
type kubelet struct {
	podman
	api     apiServer
	volumes string
	claims  map[string]string // the directory of each claim, by name
	step    map[string]int    // how many containers of each pod have finished, by UID
	off     map[string]bool   // pods whose node is switched off, by name
}

func newKubelet(p podman, api apiServer) *kubelet {
	return &kubelet{
		podman: p, api: api, volumes: p.t.TempDir(),
		claims: map[string]string{}, step: map[string]int{}, off: map[string]bool{},
	}
}

// sync moves every pod one step closer to what the API server asks for.
func (k *kubelet) sync() {
	k.syncVolumes()
	states := k.containerStates()
	for _, p := range list[pod](k.api, "pods") {
		k.syncPod(p, states[p.Metadata.Name])
	}
}

func (k *kubelet) syncVolumes() {
	for _, c := range list[claim](k.api, "persistentvolumeclaims") {
		k.claims[c.Metadata.Name] = filepath.Join(k.volumes, c.Metadata.UID)
		if c.Status.Phase != "Bound" {
			k.provision(c)
		}
	}

	for _, s := range list[secret](k.api, "secrets") {
		dir := filepath.Join(k.volumes, s.Metadata.Name)
		require.NoError(k.t, os.MkdirAll(dir, 0o755))
		for name, content := range s.Data { // a member must never see a file that is half written
			require.NoError(k.t, os.WriteFile(filepath.Join(dir, "new"), content, 0o644))
			require.NoError(k.t, os.Rename(filepath.Join(dir, "new"), filepath.Join(dir, name)))
		}
	}
}

// provision binds a claim to a new volume. As with most storage classes, the volume's reclaim policy is Delete.
func (k *kubelet) provision(c claim) {
	const volume = `{"metadata": {"name": %q}, "spec": {"hostPath": {"path": %q}, "capacity": {"storage": "64Gi"},
		"accessModes": ["ReadWriteOnce"], "persistentVolumeReclaimPolicy": "Delete"}}`
	global := k.api
	global.url = strings.TrimSuffix(global.url, "namespaces/etcd/")
	global.call(http.MethodPost, "persistentvolumes", fmt.Sprintf(volume, c.Metadata.UID, k.claims[c.Metadata.Name]))

	path := "persistentvolumeclaims/" + c.Metadata.Name
	k.api.call(http.MethodPatch, path, fmt.Sprintf(`{"spec": {"volumeName": %q}}`, c.Metadata.UID))
	k.api.call(http.MethodPatch, path+"/status", `{"status": {"phase": "Bound"}}`)
}

type containerState struct {
	Names         []string
	State         string // empty if there is no such container
	Pid, ExitCode int
	ExitedAt      int64
}

func (k *kubelet) containerStates() map[string]containerState {
	var all []containerState
	require.NoError(k.t, json.Unmarshal([]byte(k.do("ps", "--all", "--format=json")), &all))
	byName := map[string]containerState{}
	for _, s := range all {
		byName[s.Names[0]] = s
	}
	return byName
}

func (k *kubelet) syncPod(p pod, s containerState) {
	name := p.Metadata.Name
	containers := append(p.Spec.InitContainers, p.Spec.Containers...)
	step := k.step[p.Metadata.UID]

	switch {
	case p.Metadata.DeletionTimestamp != "":
		k.do("rm", "--force", "--ignore", fmt.Sprint("--time=", p.Spec.TerminationGracePeriodSeconds), name)
		k.api.call(http.MethodDelete, "pods/"+name+"?gracePeriodSeconds=0", "")
	case p.Spec.NodeName == "":
		binding := fmt.Sprintf(`{"metadata": {"name": %q}, "target": {"name": "node"}}`, name)
		k.api.call(http.MethodPost, "pods/"+name+"/binding", binding)
	case p.Status.Phase == "Succeeded":
	case step == len(containers):
		k.report(name, "Succeeded", false)
	case k.off[name]:
		k.do("rm", "--force", "--ignore", name)
		k.report(name, "Running", false)
	case s.State == "":
		k.startContainer(p, containers[step])
	case s.State == "running":
		k.report(name, "Running", passes(containers[step].ReadinessProbe, s.Pid))
	case s.ExitCode == 0 && p.Spec.RestartPolicy != "Always":
		k.do("rm", name)
		k.step[p.Metadata.UID]++
	case time.Since(time.Unix(s.ExitedAt, 0)) > restartDelay:
		k.do("rm", "--force", name)
	default:
		k.report(name, "Running", false)
	}
}

func (k *kubelet) report(name, phase string, ready bool) {
	condition := "False"
	if ready {
		condition = "True"
	}
	const status = `{"status": {"phase": %q, "conditions": [{"type": "Ready", "status": %q}]}}`
	k.api.call(http.MethodPatch, "pods/"+name+"/status", fmt.Sprintf(status, phase, condition))
}

// passes reports whether the container with this process ID passes a probe. It does if the probe is not set.
func passes(p probe, pid int) bool {
	if p.HTTPGet.Path == nil {
		return true
	}
	curl := []string{"curl", "--fail", "--max-time", "1", "http://127.0.0.1:" + p.String()}
	_, _, err := runOnce(append([]string{"nsenter", "--net", "--target", fmt.Sprint(pid)}, curl...))
	return err == nil
}

// startContainer starts a container with its names, variables and volumes. Like a kubelet, it reads the
// ConfigMaps again for each start.
func (k *kubelet) startContainer(p pod, c container) {
	args := k.volumeFlags(p, c)
	if p.Spec.Subdomain != "" {
		own := p.Spec.Hostname + "." + p.Spec.Subdomain + ".etcd.svc"
		args = append(args, "--network-alias=etcd.etcd.svc", "--network-alias="+own)
	}
	if user := p.Spec.SecurityContext.RunAsUser; user != 0 {
		args = append(args, fmt.Sprintf("--user=%d:%d", user, p.Spec.SecurityContext.FSGroup))
	}
	for _, from := range c.EnvFrom { // in podman, too, a later variable overrides an earlier one
		configMap := get[struct{ Data map[string]string }](k.api, "configmaps/"+from.ConfigMapRef.Name)
		for key, value := range configMap.Data {
			args = append(args, "--env="+key+"="+value)
		}
	}
	if c.Command != nil {
		args = append(args, "--entrypoint=")
	}

	args = append(args, c.Image)
	for _, arg := range append(c.Command, c.Args...) {
		args = append(args, strings.ReplaceAll(arg, "$(POD)", p.Metadata.Name))
	}
	k.start(p.Metadata.Name, args...)
}

func (k *kubelet) volumeFlags(p pod, c container) (flags []string) {
	k.syncVolumes() // the pod's claim may be newer than the last list
	dirs := map[string]string{}
	for _, v := range p.Spec.Volumes {
		dirs[v.Name] = k.claims[v.PersistentVolumeClaim.ClaimName]
		if v.Secret.SecretName != "" {
			dirs[v.Name] = filepath.Join(k.volumes, v.Secret.SecretName)
		}
	}

	group := fmt.Sprint("--group=", p.Spec.SecurityContext.FSGroup)
	for _, m := range c.VolumeMounts {
		outputOf(k.t, "install", "--directory", "--mode=2775", group, dirs[m.Name])
		flags = append(flags, "--volume="+dirs[m.Name]+":"+m.MountPath)
	}
	return flags
}
