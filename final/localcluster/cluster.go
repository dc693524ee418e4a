package localcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch07-server/membership"
)

// Config configures a cluster.
type Config struct {
	// Dir is an existing directory that will hold the members' data directories.
	Dir string

	// Commands holds one command for each member, consisting of a program and its first arguments. The
	// member's etcd flags are appended to its command.
	Commands [][]string

	// Flags holds additional etcd flags for all members.
	Flags []string

	// Later is the number of members at the end of Commands that Start creates but does not start.
	Later int

	// BasePort is the client port of the first member. Each subsequent member's client port is 100
	// higher, and a member's peer port is its client port plus one. If BasePort is 0, free ports are
	// chosen. BasePort is ignored if a cluster has run in Dir before, because that cluster keeps its ports.
	BasePort int

	// RoundTrip is a delay that is added to every round trip between members, including the handshake of
	// a new connection.
	RoundTrip time.Duration

	// ConfigFiles makes each member read its settings from a file, as on a real host; see
	// [Member.Configure]. Flags is then ignored. The members connect to each other directly, so their links
	// cannot be cut or delayed. They accept only peers that present the certificate in the directory peer-pki.
	ConfigFiles bool

	// TLS makes the members serve clients over TLS; see [Cluster.IssueCertificate]. It requires ConfigFiles.
	TLS bool

	// Output, if not nil, is called with every line that a member prints.
	Output func(member, line string)
}

const clusterToken = "local"

// ErrPorts means that a new member could not have the ports that it was given. Another BasePort may work.
var ErrPorts = errors.New("cannot open the ports")

// A Cluster is a set of etcd processes on the local machine. Its methods are safe for concurrent use,
// except that calls to Prepare and Join must not overlap with each other.
type Cluster struct {
	cfg    Config
	before []address // the addresses of the cluster that ran in cfg.Dir before, if there was one
	links  *links
	ca     *authority // for the client ports; nil without TLS
	peerCA *authority // for the peer ports; nil without ConfigFiles

	mu          sync.Mutex
	members     []*Member
	byID        map[ids.ID]string
	partitioned map[string]func() // for each partitioned member, the function that heals its links
	closed      bool
}

// Start starts a new cluster, or restarts the one that ran in cfg.Dir before. It does not wait for the
// members to become healthy. The caller must call Close to stop them.
func Start(cfg Config) (*Cluster, error) {
	before, err := loadAddresses(cfg.Dir)
	if err != nil {
		return nil, err
	}
	if before != nil && len(before) != len(cfg.Commands) {
		return nil, fmt.Errorf(
			"the cluster in %s has %d members, not %d: start it with the same number, or use another directory",
			cfg.Dir, len(before), len(cfg.Commands))
	}

	c := &Cluster{
		cfg:         cfg,
		before:      before,
		links:       newLinks(),
		byID:        map[ids.ID]string{},
		partitioned: map[string]func(){},
	}
	c.links.roundTrip = cfg.RoundTrip
	if cfg.TLS {
		c.ca, err = newAuthority(filepath.Join(cfg.Dir, "pki"))
		if err != nil {
			return nil, err
		}
	}
	if cfg.ConfigFiles {
		c.peerCA, err = newPeerAuthority(filepath.Join(cfg.Dir, "peer-pki"))
		if err != nil {
			return nil, err
		}
	}
	for i, command := range cfg.Commands {
		if _, err := c.prepare(fmt.Sprintf("m%d", i+1), command); err != nil {
			c.Close()
			return nil, err
		}
	}
	if err := saveAddresses(cfg.Dir, c.members); err != nil {
		c.Close()
		return nil, err
	}

	for i, m := range c.members {
		c.setID(m, membership.NewMember(m.Name, []string{m.PeerURL}, clusterToken, nil).ID)
		err := c.configure(m, "new")
		if err == nil && i < len(c.members)-cfg.Later {
			err = m.Start()
		}
		if err != nil {
			c.Close()
			return nil, err
		}
	}
	return c, nil
}

// prepare creates a member, chooses its ports, and starts the proxy in front of its peer port. It does
// not start the member's process.
func (c *Cluster) prepare(name string, command []string) (*Member, error) {
	client, l, err := c.listen(len(c.members))
	if err != nil && len(c.members) < len(c.before) {
		return nil, fmt.Errorf("member %s needs the ports that it had before: %w; stop whatever is listening there",
			name, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w of member %s: %w", ErrPorts, name, err)
	}

	m := &Member{
		Name:      name,
		Dir:       dataDir(c.cfg.Dir, name),
		ClientURL: "http://" + client,
		PeerURL:   "http://" + l.Addr().String(),
		Command:   command,
		output:    c.cfg.Output,
		state:     Stopped,
		process:   new(testenv.Process),
	}
	if c.ca != nil {
		m.ClientURL = "https://" + client
		m.caFile = c.ca.file("ca.crt")
	}

	if c.cfg.ConfigFiles {
		m.ConfigFile = filepath.Join(c.cfg.Dir, name+".yml")
		m.PeerURL = "https://" + l.Addr().String()
		l.Close() // the member listens there itself
	} else {
		target, err := loopback.FreeAddr() // the member's real peer port, behind the proxy
		if err != nil {
			l.Close()
			return nil, err
		}
		m.proxy = newProxy(l, name, target, c.links, c.name)
	}

	c.mu.Lock()
	c.members = append(c.members, m)
	c.mu.Unlock()
	return m, nil
}

// listen chooses the client address of member i, and opens the listener for its proxy. The other members
// reach member i through that proxy.
func (c *Cluster) listen(i int) (client string, peer net.Listener, err error) {
	port := c.cfg.BasePort + 100*i
	want := address{Client: fmt.Sprintf("127.0.0.1:%d", port), Peer: fmt.Sprintf("127.0.0.1:%d", port+1)}
	if i < len(c.before) {
		want = c.before[i]
	} else if c.cfg.BasePort == 0 {
		client, err = loopback.FreeAddr()
		if err == nil {
			peer, err = loopback.Listen()
		}
		return client, peer, err
	}

	// Another etcd on the client port would pass the member's health check, and then get the member's requests.
	if other, err := net.DialTimeout("tcp", want.Client, 100*time.Millisecond); err == nil {
		other.Close()
		return "", nil, fmt.Errorf("%s is in use", want.Client)
	}
	peer, err = net.Listen("tcp", want.Peer)
	return want.Client, peer, err
}

// name returns the name of the member with this ID, or "".
func (c *Cluster) name(id ids.ID) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byID[id]
}

// setID records a member's ID. It needs the lock even during Start, because the proxies look up IDs as
// soon as the first member is running.
func (c *Cluster) setID(m *Member, id ids.ID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m.ID = id
	c.byID[id] = m.Name
}

// ID returns m's ID. Unlike reading m.ID directly, calling ID is safe during a concurrent call to Join.
func (c *Cluster) ID(m *Member) ids.ID {
	c.mu.Lock()
	defer c.mu.Unlock()
	return m.ID
}

// Join starts m as a new member of the running cluster. The caller must first add m.PeerURL through the
// membership API, and pass the ID that the cluster assigned.
func (c *Cluster) Join(m *Member, id ids.ID) error {
	c.setID(m, id)
	if err := c.configure(m, "existing"); err != nil {
		return err
	}
	return m.Start()
}

// Prepare creates an additional member, which is neither running nor part of the cluster yet. See Join.
func (c *Cluster) Prepare(command []string) (*Member, error) {
	return c.prepare(fmt.Sprintf("m%d", len(c.Members())+1), command)
}

// Members returns all members, in the order of their names.
func (c *Cluster) Members() []*Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.members)
}

// Member returns the member with the given name, or nil if there is none.
func (c *Cluster) Member(name string) *Member {
	for _, m := range c.Members() {
		if m.Name == name {
			return m
		}
	}
	return nil
}

// Endpoints returns the client addresses of all members, in the form host:port.
func (c *Cluster) Endpoints() (all []string) {
	for _, m := range c.Members() {
		all = append(all, host(m.ClientURL))
	}
	return all
}

func host(url string) string {
	_, address, _ := strings.Cut(url, "://")
	return address
}

// Healthy waits until all running members are healthy.
func (c *Cluster) Healthy(ctx context.Context) error {
	for _, m := range c.Members() {
		if m.State() != Running {
			continue
		}
		if err := m.Healthy(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Cut blocks the data that one member sends to another, until heal is called. The opposite direction is
// not affected. Cuts and partitions may overlap, and data flows again once all of them have ended.
func (c *Cluster) Cut(from, to string) (heal func()) { return c.links.block(pair{from, to}) }

// Slow delays each chunk of data between a member and its peers by lag. A lag of 0 removes the delay.
func (c *Cluster) Slow(name string, lag time.Duration) {
	c.links.change(func() { c.links.slow[name] = lag })
}

// Partition cuts the links between a member and all others, until Rejoin is called. It does nothing if
// the member is already partitioned.
func (c *Cluster) Partition(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.partitioned[name] != nil {
		return
	}

	var directions []pair
	for _, m := range c.members {
		directions = append(directions, pair{name, m.Name}, pair{m.Name, name})
	}
	c.partitioned[name] = c.links.block(directions...)
}

// Rejoin undoes Partition. Links that are also cut for another reason stay cut.
func (c *Cluster) Rejoin(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if heal := c.partitioned[name]; heal != nil {
		heal()
		delete(c.partitioned, name)
	}
}

// IsPartitioned reports whether Partition has cut a member off from the others.
func (c *Cluster) IsPartitioned(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.partitioned[name] != nil && len(c.members) > 1
}

// Close stops all members and proxies. It does not remove the data directories.
func (c *Cluster) Close() {
	c.mu.Lock()
	members := slices.Clone(c.members)
	closed := c.closed
	c.closed = true
	c.mu.Unlock()
	if closed {
		return
	}

	var all sync.WaitGroup
	for _, m := range members {
		all.Go(m.Stop)
	}
	all.Wait()
	for _, m := range members {
		if m.proxy != nil {
			m.proxy.close()
		}
	}
}

// An address holds the two addresses of a member. Clients connect to Client. Other members connect to
// Peer, which is the address of the member's proxy.
type address struct{ Client, Peer string }

// addressesFile is the file that stores the members' addresses, next to their data directories. A cluster
// has to restart at the same addresses, because each member's data includes the peer URLs of all members.
const addressesFile = "addresses.json"

// loadAddresses returns the addresses of the cluster in dir, or nil if there is none.
func loadAddresses(dir string) (all []address, err error) {
	path := filepath.Join(dir, addressesFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &all)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the members' addresses from %s: %w", path, err)
	}
	return all, nil
}

func saveAddresses(dir string, members []*Member) error {
	var all []address
	for _, m := range members {
		all = append(all, address{Client: host(m.ClientURL), Peer: host(m.PeerURL)})
	}
	data, err := json.MarshalIndent(all, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, addressesFile), append(data, '\n'), 0o600)
}
