package ctlv2

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/version"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch08-client/clientv2"
	"insideetcd/final/cmd/etcdctl/console"
)

// ctl is one run of the program: the flags of all commands.
type ctl struct {
	endpoints, endpoint, peers string // the first non-empty one is used
	discoverySRV               string
	insecureDiscovery          bool
	tls                        transport.TLSInfo
	username                   string
	timeout, totalTimeout      time.Duration
	output                     string
	debug, noSync, version     bool
}

const defaultEndpoints = "http://127.0.0.1:2379,http://127.0.0.1:4001"

// Run is the whole program, and returns the exit status. getenv reads the environment, as os.Getenv does.
func Run(args []string, getenv func(string) string) int {
	c := &ctl{
		endpoints:    getenv("ETCDCTL_ENDPOINTS"),
		endpoint:     getenv("ETCDCTL_ENDPOINT"),
		peers:        getenv("ETCDCTL_PEERS"),
		discoverySRV: getenv("ETCDCTL_DISCOVERY_SRV"),
		tls:          transport.TLSInfo{CertFile: getenv("ETCDCTL_CERT_FILE"), KeyFile: getenv("ETCDCTL_KEY_FILE"), TrustedCAFile: getenv("ETCDCTL_CA_FILE")},
		username:     getenv("ETCDCTL_USERNAME"),
		timeout:      2 * time.Second,
		totalTimeout: 5 * time.Second,
		output:       "simple",
	}
	root := group("etcdctl", "a command line client of the v2 API of etcd",
		c.backupCommand(), c.healthCommand(),
		c.mkCommand(), c.mkdirCommand(), c.rmCommand(), c.rmdirCommand(), c.getCommand(), c.lsCommand(),
		c.setCommand(), c.setdirCommand(), c.updateCommand(), c.updatedirCommand(),
		c.watchCommand(), c.execWatchCommand(),
		c.memberCommand(), c.userCommand(), c.roleCommand(), c.authCommand())
	c.declare(root.options)
	root.before = c.printVersion
	return exitStatus(root.execute(root.name, args))
}

func (c *ctl) declare(o *options) {
	o.Bool(&c.debug, "debug", "print each request as a curl command")
	o.Bool(&c.noSync, "no-sync", "use only the given endpoints, without the other members")
	o.String(&c.output, "output,o", "how to print results: simple (values only), extended (with metadata) or json")
	o.String(&c.discoverySRV, "discovery-srv,D", "domain whose SRV records list the members")
	o.Bool(&c.insecureDiscovery, "insecure-discovery", "accept members without TLS from those records")
	o.String(&c.peers, "peers,C", "old name of --endpoints")
	o.String(&c.endpoint, "endpoint", "old name of --endpoints")
	o.String(&c.endpoints, "endpoints", "client URLs of members, separated by commas (default "+defaultEndpoints+")")
	o.String(&c.tls.CertFile, "cert-file", "file of the client's certificate")
	o.String(&c.tls.KeyFile, "key-file", "file of the key to that certificate")
	o.String(&c.tls.TrustedCAFile, "ca-file", "file with the authorities for servers' certificates")
	o.String(&c.username, "username,u", "NAME[:PASSWORD]; without the password, etcdctl asks for it")
	o.Duration(&c.timeout, "timeout", "time for the answer of one member")
	o.Duration(&c.totalTimeout, "total-timeout", "timeout of commands that end by themselves")
	o.Bool(&c.version, "version,v", "show which etcd release this program is compatible with")
}

func (c *ctl) printVersion() (done bool) {
	if c.version {
		fmt.Printf("etcdctl version: %s\nAPI version: 2\n", version.Compatible)
	}
	return c.version
}

// context has the timeout of a command that ends by itself.
func (c *ctl) context() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), c.totalTimeout)
}

// client returns a client with the endpoints of all members, or only the given ones with --no-sync.
func (c *ctl) client() (clientv2.Client, error) {
	client, err := c.unsynced()
	if err != nil {
		return nil, err
	}
	if !c.noSync {
		if err := c.sync(client); err != nil {
			return nil, err
		}
	}
	c.debugf("Cluster-Endpoints: %s", strings.Join(client.Endpoints(), ", "))
	return client, nil
}

// sync returns an error only if the command could not succeed either: no member answers, or no member
// has client URLs. A member that returned another error may still execute the command.
func (c *ctl) sync(client clientv2.Client) error {
	given := strings.Join(client.Endpoints(), ",")
	c.debugf("start to sync cluster using endpoints(%s)", given)
	ctx, cancel := c.context()
	defer cancel()
	err := client.Sync(ctx)
	switch {
	case errors.Is(err, clientv2.ErrNoEndpoints):
		fmt.Fprintln(os.Stderr, "etcd cluster has no published client endpoints.")
		fmt.Fprintf(os.Stderr, "Try '--no-sync' if you want to access non-published client endpoints(%s).\n", given)
		return fail(exitServerError, err)
	case err != nil && unreachable(err):
		return fail(exitBadConnection, err)
	}
	c.debugf("got endpoints(%s) after sync", strings.Join(client.Endpoints(), ","))
	return nil
}

func (c *ctl) debugf(format string, args ...any) {
	if c.debug {
		fmt.Fprintf(os.Stderr, format+"\n", args...)
	}
}

func (c *ctl) unsynced() (clientv2.Client, error) {
	endpoints, err := c.endpointList()
	if err != nil {
		return nil, err
	}
	transport, err := c.transport()
	if err != nil {
		return nil, err
	}
	cfg := clientv2.Config{Endpoints: endpoints, Transport: transport, HeaderTimeoutPerRequest: c.timeout}
	if c.username != "" {
		if cfg.Username, cfg.Password, err = splitPassword(c.username, "Password: "); err != nil {
			return nil, err
		}
	}
	if c.debug {
		clientv2.EnablecURLDebug()
	}
	return clientv2.New(cfg)
}

func (c *ctl) endpointList() ([]string, error) {
	if c.discoverySRV == "" {
		given := strings.Split(cmp.Or(c.endpoints, c.endpoint, c.peers, defaultEndpoints), ",")
		return slices.DeleteFunc(given, func(endpoint string) bool { return endpoint == "" }), nil
	}
	found, err := clientv2.NewSRVDiscover().Discover(c.discoverySRV, "")
	if !c.insecureDiscovery {
		found = slices.DeleteFunc(found, func(endpoint string) bool { return !strings.HasPrefix(endpoint, "https:") })
	}
	return found, err
}

func (c *ctl) transport() (*http.Transport, error) {
	tls, err := c.tls.ClientConfig()
	if err != nil {
		return nil, err
	}
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.TLSClientConfig = tls
	return t, nil
}

// splitPassword splits NAME:PASSWORD, or asks for the password.
func splitPassword(user, question string) (name, password string, err error) {
	name, password, ok := strings.Cut(user, ":")
	if !ok {
		password, err = askPassword(question)
	}
	return name, password, err
}

func askPassword(question string) (string, error) {
	return console.AskHidden(bufio.NewReader(os.Stdin), question)
}
