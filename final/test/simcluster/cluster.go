package simcluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"insideetcd/ch01-intro/chanlock"
	"insideetcd/ch01-intro/hop"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/final/test/storm"
)

const (
	clientHost  = "clients"              // the host on which all clients run
	clientDelay = 100 * time.Microsecond // how long bytes take between a client and a member

	// windowBytes is how much a connection can have in flight, which is about as much as Linux allows.
	windowBytes = 4 << 20
)

// A Cluster is a simulated cluster, which implements [storm.Simulation]. It must be created and used inside a
// testing/synctest bubble.
type Cluster struct {
	conditions Conditions
	dir        string
	log        *slog.Logger
	began      time.Time
	network    *memnet.Network
	members    []*member
	delays     map[route]time.Duration // the delay of each link between members while it is healthy

	sightings chan sighting  // passes an event to a call of Await
	crashing  chanlock.Mutex // allows one call to synctest.Wait at a time

	// mu guards the following fields, and those of each member. It is never held while time passes.
	mu      sync.Mutex
	cuts    map[route]int // the number of faults that are cutting each route
	random  *rand.Rand
	reached map[hop.Step]int      // how often any member has reached each step
	states  map[uint64]firstState // the state after each entry, keyed by its index
	broken  error                 // the first violation of the cluster's own rules
	brokeAt time.Duration         // the time of that violation, measured from began

	syncedLogs []*syncedLog     // one for each disk, including those that have been erased
	offered    map[offer]uint64 // the term of each entry that a leader has sent
}

var _ storm.Simulation = (*Cluster)(nil)

// A route is one direction of the link between two hosts.
type route struct{ from, to string }

// New starts a cluster whose members keep their real files in dir, and write to log. The caller must close it.
func New(conditions Conditions, dir string, log *slog.Logger) (*Cluster, error) {
	c := &Cluster{
		conditions: conditions,
		dir:        dir,
		log:        log,
		began:      time.Now(),
		network:    memnet.NewSize(windowBytes),
		delays:     map[route]time.Duration{},
		crashing:   chanlock.NewMutex(),
		sightings:  make(chan sighting),
		random:     rand.New(rand.NewPCG(conditions.Storm.Seed, 1)),
		reached:    map[hop.Step]int{},
		cuts:       map[route]int{},
		states:     map[uint64]firstState{},
		offered:    map[offer]uint64{},
	}

	for i := 1; i <= conditions.Members; i++ {
		m := &member{cluster: c, clusterState: "new", Address: storm.Address{
			Name:      fmt.Sprint("m", i),
			ClientURL: fmt.Sprintf("http://10.0.0.%d:2379", i),
			PeerURL:   fmt.Sprintf("http://10.0.0.%d:2380", i),
		}}
		for _, other := range c.members {
			delay := time.Duration(float64(conditions.RoundTrip) * (9 + c.random.Float64()) / 20)
			c.delays[route{m.Name, other.Name}], c.delays[route{other.Name, m.Name}] = delay, delay
		}
		c.network.SetDelay(m.Name, clientHost, clientDelay)
		c.members = append(c.members, m)
	}

	if conditions.HasUndialableFounder {
		c.BlockDials(oneOf(c.random, c.members...).Name)
	}
	for _, m := range c.members {
		c.Slow(m.Name, 0)
		if err := errors.Join(c.Erase(m.Name), c.Start(m.Name)); err != nil {
			c.Close()
			return nil, err
		}
	}
	return c, nil
}

// Close stops all members.
func (c *Cluster) Close() {
	for _, m := range c.members {
		c.Stop(m.Name)
	}
	time.Sleep(stopLimit) // let the servers that have crashed finish, and let abandoned dials time out
}

// violate records a violation of the cluster's own rules.
func (c *Cluster) violate(err error) { c.violateAt(time.Now(), err) }

// violateAt is like violate, for a violation that may date back to an earlier time.
func (c *Cluster) violateAt(at time.Time, err error) {
	c.log.Error("a rule is broken", "error", err)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken == nil {
		c.broken, c.brokeAt = err, at.Sub(c.began)
	}
}

func (c *Cluster) member(name string) *member {
	return c.members[slices.IndexFunc(c.members, func(m *member) bool { return m.Name == name })]
}

// Members implements [storm.Cluster].
func (c *Cluster) Members() (all []storm.Address) {
	for _, m := range c.members {
		all = append(all, m.Address)
	}
	return all
}

// DialContext implements [storm.Cluster].
func (c *Cluster) DialContext(ctx context.Context, network, addr string) (net.Conn, error) {
	return c.network.Host(clientHost).DialContext(ctx, network, addr)
}

// Cut implements [storm.Cluster].
func (c *Cluster) Cut(from, to string) (heal func()) { return c.cut(route{from, to}) }

// CutClients implements [storm.Simulation].
func (c *Cluster) CutClients(name string) (heal func()) {
	return c.cut(route{name, clientHost}, route{clientHost, name})
}

func (c *Cluster) cut(routes ...route) (heal func()) {
	count := func(n int) {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, r := range routes {
			c.cuts[r] += n
			c.network.SetCut(r.from, r.to, c.cuts[r] > 0)
		}
	}
	count(1)
	return func() { count(-1) }
}

// routesOf returns all routes from and to a member.
func (c *Cluster) routesOf(name string) []route {
	routes := []route{{name, clientHost}, {clientHost, name}}
	for _, m := range c.members {
		routes = append(routes, route{name, m.Name}, route{m.Name, name})
	}
	return routes
}

// BlockDials implements [storm.Simulation].
func (c *Cluster) BlockDials(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.member(name).isUndialable = true
}

// dropsDials reports whether addr is the peer port of a member that cannot be dialed. It also ends that fault
// if the member has heard from a leader.
func (c *Cluster) dropsDials(addr string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.members {
		if p := m.process; p != nil && p.server != nil && p.server.Leader() != 0 {
			m.isUndialable = false
		}
		if m.PeerURL == "http://"+addr {
			return m.isUndialable
		}
	}
	return false
}

// Reset implements [storm.Simulation].
func (c *Cluster) Reset(name string) {
	for _, r := range c.routesOf(name) {
		c.network.Reset(r.from, r.to)
	}
}

// Slow implements [storm.Cluster].
func (c *Cluster) Slow(name string, lag time.Duration) {
	for _, m := range c.members {
		c.network.SetDelay(name, m.Name, c.delays[route{name, m.Name}]+lag)
	}
}

// Pause implements [storm.Cluster]. It does nothing, because goroutines cannot be suspended.
func (c *Cluster) Pause(context.Context, string) bool { return false }
