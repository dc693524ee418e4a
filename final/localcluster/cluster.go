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
	Dir string // for the members' data directories; it must exist
	// Commands has the command of each member: a program and its first arguments. The flags of etcd
	// are added.
	Commands [][]string
	Flags    []string // further flags of etcd, for every member
	Later    int      // number of members, the last ones, that Start does not start
	// BasePort is the client port of the first member; each further member has a port 100 higher.
	// The peer port is the next one after the client port. 0: free ports. A cluster that ran in Dir
	// before gets its former ports.
	BasePort int
	// RoundTrip is added to each round trip between members, also to that of a new connection.
	RoundTrip time.Duration
	// Output is called with every line that a member writes; it may be nil.
	Output func(member, line string)
}

const clusterToken = "local"

// Cluster is a cluster on this machine. Its methods may be called from any goroutine.
type Cluster struct {
	cfg    Config
	before []address // addresses of the cluster that ran in cfg.Dir before; nil if none did
	links  *links

	mu          sync.Mutex
	members     []*Member
	byID        map[ids.ID]string
	partitioned map[string]bool
	closed      bool
}

// Start starts all members of a new cluster, or of one that ran in cfg.Dir before. It does
// not wait until they are healthy.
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
		partitioned: map[string]bool{},
	}
	c.links.roundTrip = cfg.RoundTrip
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
		m.flags = c.flags(m, "new")
		if i >= len(c.members)-cfg.Later {
			continue
		}
		if err := m.Start(); err != nil {
			c.Close()
			return nil, err
		}
	}
	return c, nil
}

// prepare creates a member with its ports and its proxy.
func (c *Cluster) prepare(name string, command []string) (*Member, error) {
	client, l, err := c.listen(len(c.members))
	if err != nil {
		return nil, fmt.Errorf(
			"opening the ports of member %s: %w; stop whatever is listening there, or start a new cluster on other ports",
			name, err)
	}
	target, err := loopback.FreeAddr() // the member's real peer port, behind the proxy
	if err != nil {
		l.Close()
		return nil, err
	}
	m := &Member{
		Name:      name,
		Dir:       dataDir(c.cfg.Dir, name),
		ClientURL: "http://" + client,
		PeerURL:   "http://" + l.Addr().String(),
		Command:   command,
		output:    c.cfg.Output,
		proxy:     newProxy(l, name, target, c.links, c.name),
		state:     Stopped,
		process:   new(testenv.Process),
	}
	c.mu.Lock()
	c.members = append(c.members, m)
	c.mu.Unlock()
	return m, nil
}

// listen opens the peer port of member i, and also returns the address of its client port.
func (c *Cluster) listen(i int) (client string, peer net.Listener, err error) {
	port := c.cfg.BasePort + 100*i
	switch {
	case i < len(c.before):
		client = c.before[i].Client
		peer, err = net.Listen("tcp", c.before[i].Peer)
	case c.cfg.BasePort == 0:
		client, err = loopback.FreeAddr()
		if err == nil {
			peer, err = loopback.Listen()
		}
	default:
		client = fmt.Sprintf("127.0.0.1:%d", port)
		peer, err = net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port+1))
	}
	return client, peer, err
}

// flags returns the flags of etcd for one member.
func (c *Cluster) flags(m *Member, state string) []string {
	var all []string
	for _, other := range c.members {
		all = append(all, other.Name+"="+other.PeerURL)
	}
	return append([]string{
		"--name", m.Name, "--data-dir", m.Dir,
		"--listen-client-urls", m.ClientURL, "--advertise-client-urls", m.ClientURL,
		"--listen-peer-urls", "http://" + m.proxy.target, "--initial-advertise-peer-urls", m.PeerURL,
		"--initial-cluster", strings.Join(all, ","), "--initial-cluster-state", state,
		"--initial-cluster-token", clusterToken,
	}, c.cfg.Flags...)
}

// name returns the name of the member with this ID, or "".
func (c *Cluster) name(id ids.ID) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byID[id]
}

// setID needs the lock also in Start: the proxies call name as soon as the first member runs.
func (c *Cluster) setID(m *Member, id ids.ID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m.ID = id
	c.byID[id] = m.Name
}

// ID returns that of a member, also while Join changes it.
func (c *Cluster) ID(m *Member) ids.ID {
	c.mu.Lock()
	defer c.mu.Unlock()
	return m.ID
}

// Join starts a member of Prepare, after it was added to the cluster with its PeerURL and got this
// id.
func (c *Cluster) Join(m *Member, id ids.ID) error {
	c.setID(m, id)
	m.flags = c.flags(m, "existing")
	return m.Start()
}

// Prepare creates one more member, which is not yet in the cluster. Join starts it.
func (c *Cluster) Prepare(command []string) (*Member, error) {
	return c.prepare(fmt.Sprintf("m%d", len(c.Members())+1), command)
}

// Members returns all members, in the order of their names.
func (c *Cluster) Members() []*Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.members)
}

// Member returns the member of that name, or nil.
func (c *Cluster) Member(name string) *Member {
	for _, m := range c.Members() {
		if m.Name == name {
			return m
		}
	}
	return nil
}

// Endpoints returns the client addresses of all members, for etcdctl.
func (c *Cluster) Endpoints() (all []string) {
	for _, m := range c.Members() {
		all = append(all, host(m.ClientURL))
	}
	return all
}

func host(url string) string { return strings.TrimPrefix(url, "http://") }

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

// Cut cuts the link between two members; Heal restores it.
func (c *Cluster) Cut(a, b string)  { c.links.set(a, b, true) }
func (c *Cluster) Heal(a, b string) { c.links.set(a, b, false) }

// CutOneWay lets no data pass from one member to another, until Heal.
func (c *Cluster) CutOneWay(from, to string) {
	c.links.change(func() { c.links.cut[pair{from, to}] = true })
}

// Slow holds up each piece of data from or to a member; 0 ends that.
func (c *Cluster) Slow(name string, lag time.Duration) {
	c.links.change(func() { c.links.slow[name] = lag })
}

// Partition cuts the links between a member and all others. Rejoin restores them, except those to
// other members that are partitioned.
func (c *Cluster) Partition(name string) { c.setPartitioned(name, true) }

func (c *Cluster) Rejoin(name string) { c.setPartitioned(name, false) }

func (c *Cluster) setPartitioned(name string, partitioned bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.partitioned[name] = partitioned
	for _, m := range c.members {
		if m.Name != name {
			c.links.set(name, m.Name, partitioned || c.partitioned[m.Name])
		}
	}
}

// IsPartitioned reports whether Partition has cut a member off from others.
func (c *Cluster) IsPartitioned(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.partitioned[name] && len(c.members) > 1
}

// Close stops all members and proxies. The data directories stay.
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
		m.proxy.close()
	}
}

// address has the addresses of a member: for clients, and of its proxy, for the other members.
type address struct{ Client, Peer string }

// addressesFile contains the addresses, next to the members' data directories. The data contain the
// peer URLs of all members, so a cluster has to start again at the same addresses.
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
