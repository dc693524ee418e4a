package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// Tick is the interval between the ticks of an accurate clock, in microseconds.
const Tick = 10_000

// A Case fully determines a run of the simulator. Running the same case again produces exactly the
// same events.
type Case struct {
	Engine  string
	Nodes   int
	Spares  int // number of servers that are not initially members; they have the highest IDs
	Seed    uint64
	Rates   Rates
	Actions []Action
}

// Rates holds the settings of a run, and the rates of its random faults, such as lost messages. A
// value of zero disables a fault. Times are in microseconds of virtual time, and probabilities are in
// parts per thousand.
type Rates struct {
	Ticks          int64 // length of the phase in which faults occur, in ticks of an accurate clock
	ElectionTicks  int
	HeartbeatTicks int
	PreVote        bool
	CheckQuorum    bool
	LeaseRead      bool
	DriftPercent   int // each clock runs at its own rate within this bound

	DelayMin int64 // a message normally takes between DelayMin and DelayMax
	DelayMax int64
	Late     int // probability that a message takes up to LateMax instead
	LateMax  int64
	Loss     int  // probability that a message is lost
	Repeat   int  // probability that a message arrives twice
	Ordered  bool // whether each link delivers its messages in order

	SyncMin    int64 // a disk write takes between SyncMin and SyncMax
	SyncMax    int64
	ApplyMax   int64 // maximum time to apply the entries of one Ready
	InstallMax int64 // maximum extra time to install a snapshot from another server
	LoseTail   bool  // whether a crash can lose writes that have not been synced
	Torn       bool  // if LoseTail is set, whether part of a write can survive a crash

	CompactEvery uint64 // number of entries between snapshots
	KeepEvery    uint64 // number of entries after which a state machine makes its state durable
	TimeoutTicks int64  // how long a client waits for a response
}

// An Action is a fault or a client request that is scheduled for a given time.
type Action struct {
	At   int64
	Kind string
	Node uint64 // the server affected, or 0 for the latest leader; for client requests, see [Put]
	Peer uint64
	For  int64 // duration of the fault, or 0 if it lasts until another action ends it
	Arg  uint64
	Key  string
}

// These are the values of Action.Kind. In the comments below, Node, Peer, Arg and Key are fields of
// [Action].
const (
	Crash        = "crash"         // Node crashes; Arg determines how much of its unsynced data survives
	CrashWriting = "crash-writing" // like Crash, but delayed until Node's next write
	Restart      = "restart"       // Node restarts; if Node is 0, all crashed servers do
	Partition    = "partition"     // the servers with bit id-1 set in Arg are cut off from the rest
	Isolate      = "isolate"       // Node is cut off from all other servers
	Mute         = "mute"          // all messages from Node are lost
	Deafen       = "deafen"        // all messages to Node are lost
	Cut          = "cut"           // all messages from Node to Peer are lost
	Heal         = "heal"          // all links are restored
	Lag          = "lag"           // messages to Node take Arg microseconds longer
	SlowDisk     = "slow-disk"     // Node's writes take Arg times as long
	Change       = "change"        // Node proposes a membership change, which Arg selects
	Transfer     = "transfer"      // Node is asked to transfer leadership to Peer
	CompactLog   = "compact"       // Node takes a snapshot

	// JumpClock advances Node's clock by Arg ticks in an instant. [Draw] never generates this action,
	// because it violates the bound on clock drift.
	JumpClock = "jump-clock"

	// These actions wait for the next election, and hit the new leader Arg microseconds later.
	CrashElected   = "crash-elected"
	IsolateElected = "isolate-elected"
	MuteElected    = "mute-elected"
	DeafenElected  = "deafen-elected"

	// These actions are client requests. The client tries Node first, and then the other servers.
	// If Node is 0, the client starts with a server that believes it is the leader. If there are
	// several, a read goes to the one with the lowest term, which may have been deposed, and any
	// other request goes to the one with the highest term.
	Put     = "put"     // write Key
	CAS     = "cas"     // replace Key if it still has the value that clients last saw
	Get     = "get"     // read Key
	Request = "request" // send a request that the application derives from Arg
)

// String describes the action in one line.
func (a Action) String() string {
	s := fmt.Sprintf("%9.3f ms %s", float64(a.At)/1000, a.Kind)
	switch a.Kind {
	case Put, CAS, Get:
		return fmt.Sprintf("%s %s at %s", s, a.Key, server(a.Node))
	case Request:
		return fmt.Sprintf("%s %x at %s", s, a.Arg, server(a.Node))
	case CrashElected, IsolateElected, MuteElected, DeafenElected:
		s += fmt.Sprintf(" after %.1f ms", float64(a.Arg)/1000)
	case Partition:
		s += " " + mask(a.Arg)
	case Heal:
	default:
		s += " " + server(a.Node)
	}

	if a.Peer != 0 {
		s += fmt.Sprintf(" → S%d", a.Peer)
	}
	if a.Kind == Lag {
		s += fmt.Sprintf(" by %.1f ms", float64(a.Arg)/1000)
	}
	if a.Kind == SlowDisk || a.Kind == JumpClock {
		s += fmt.Sprintf(" ×%d", a.Arg)
	}
	if a.For != 0 {
		s += fmt.Sprintf(" for %.1f ms", float64(a.For)/1000)
	}
	return s
}

func server(id uint64) string {
	if id == 0 {
		return "the leader"
	}
	return fmt.Sprintf("S%d", id)
}

func mask(bits uint64) string {
	s := ""
	for id := uint64(1); bits != 0; id, bits = id+1, bits>>1 {
		if bits&1 != 0 {
			s += fmt.Sprintf("S%d ", id)
		}
	}
	return s + "| others"
}

// Draw generates a random [Case] from a seed. The seed also selects which kinds of faults occur at all,
// because runs with only a few kinds find more bugs than runs with every kind. This technique is known
// as swarm testing.
func Draw(engine string, nodes int, seed uint64) Case {
	rng := random{rand.New(rand.NewPCG(seed, uint64(nodes)))}
	c := Case{Engine: engine, Nodes: nodes, Seed: seed, Rates: drawRates(rng)}
	for _, draw := range []func(random, *Case){
		drawRequests, drawCrashes, drawCuts, drawElectionFaults, drawLags, drawDisks, drawTransfers,
	} {
		draw(rng, &c)
	}
	slices.SortStableFunc(c.Actions, func(a, b Action) int { return int(a.At - b.At) })
	return c
}

// random is the source of randomness from which a [Case] is generated.
type random struct{ *rand.Rand }

// oneIn returns true with probability 1/n.
func (rng random) oneIn(n int) bool { return rng.IntN(n) == 0 }

// between returns a number in [low, high].
func (rng random) between(low, high int64) int64 { return low + rng.Int64N(high-low+1) }

// choose returns one of its arguments at random.
func (rng random) choose(choices ...int64) int64 { return choices[rng.IntN(len(choices))] }

func drawRates(rng random) Rates {
	r := Rates{
		Ticks:          rng.between(300, 900),
		ElectionTicks:  int(rng.choose(5, 10, 10, 20)),
		HeartbeatTicks: int(rng.choose(1, 2, 3)),
		PreVote:        rng.oneIn(2),
		CheckQuorum:    rng.oneIn(2),
		DelayMin:       rng.between(50, 1000),
	}
	r.DelayMax = r.DelayMin + rng.choose(0, 2000, 5000, Tick, 2*Tick)
	r.LeaseRead = r.CheckQuorum && rng.oneIn(2)
	r.TimeoutTicks = rng.choose(1, 2, 4) * int64(r.ElectionTicks)
	if rng.oneIn(2) {
		r.DriftPercent = int(rng.between(1, 10))
	} else if rng.oneIn(3) && r.ElectionTicks >= 10 {
		r.DriftPercent = 30 // far worse than real clocks, to expose engines that ignore drift
	}

	if rng.oneIn(2) {
		r.Late = int(rng.choose(1, 10, 50, 200))
		r.LateMax = rng.between(Tick, 60*Tick)
	}
	if rng.oneIn(2) {
		r.Loss = int(rng.choose(1, 10, 50, 150))
	}
	if rng.oneIn(2) {
		r.Repeat = int(rng.choose(1, 10, 100))
	}
	r.Ordered = rng.oneIn(4)

	if !rng.oneIn(3) {
		r.SyncMin = rng.between(0, 500)
		r.SyncMax = r.SyncMin + rng.choose(1000, 5000, Tick, 3*Tick)
	}
	if rng.oneIn(4) {
		r.ApplyMax = rng.choose(1000, Tick, 3*Tick)
	}
	r.LoseTail = !rng.oneIn(4)
	r.Torn = rng.oneIn(2)
	if !rng.oneIn(3) {
		r.CompactEvery = uint64(rng.between(2, 30))
	}
	r.KeepEvery = uint64(rng.choose(0, 1, 1, 5))
	return r
}

// atRandomTimes calls f with a series of random times during the fault phase of a run. On average, the
// times are mean microseconds apart. The number of calls is capped, because too many faults would keep
// anything else from happening.
func atRandomTimes(rng random, c *Case, mean int64, f func(at int64)) {
	const maxCalls = 2000
	at := rng.between(0, 2*mean)
	for n := 0; n < maxCalls && at < c.Rates.Ticks*Tick; n++ {
		f(at)
		at += rng.between(1, 2*mean)
	}
}

func (c *Case) add(a Action) { c.Actions = append(c.Actions, a) }

// randomServer returns the ID of a random server, or 0 to mean the leader.
func randomServer(rng random, c *Case) uint64 {
	if rng.oneIn(3) {
		return 0
	}
	return uint64(rng.between(1, int64(c.Nodes)))
}

// timeouts returns a random duration of up to n election timeouts. Faults are timed on this scale
// because most bugs show up while the leader is changing.
func (c *Case) timeouts(rng random, n int64) int64 {
	return rng.between(1, n*int64(c.Rates.ElectionTicks)*Tick)
}

func drawRequests(rng random, c *Case) {
	if rng.oneIn(16) {
		return
	}

	keys := rng.between(1, 4)
	reads := int(rng.between(0, 6)) // out of every 10 requests
	swaps := int(rng.between(0, 3))
	requests := rng.between(20, 150)
	toLeaders := int(rng.between(0, 3))
	atRandomTimes(rng, c, c.Rates.Ticks*Tick/requests, func(at int64) {
		kind := Put
		switch n := rng.IntN(10); {
		case n < reads:
			kind = Get
		case n < reads+swaps:
			kind = CAS
		}
		for range rng.choose(1, 1, 1, 3) { // sometimes send several concurrently
			node := uint64(rng.between(1, int64(c.Nodes)))
			a := Action{At: at, Kind: kind, Node: node, Key: string(rune('a' + rng.Int64N(keys)))}
			if rng.IntN(4) < toLeaders {
				a.Node = 0
			}
			c.add(a)
		}
	})
}

func drawCrashes(rng random, c *Case) {
	if rng.oneIn(3) {
		return
	}

	down := rng.choose(Tick/5, 2*Tick, c.timeouts(rng, 2), c.timeouts(rng, 10))
	writing := rng.IntN(5)
	atRandomTimes(rng, c, c.timeouts(rng, 15), func(at int64) {
		node := randomServer(rng, c)
		a := Action{At: at, Kind: Crash, Node: node, For: rng.between(1, 2*down), Arg: rng.Uint64() >> 40}
		if rng.IntN(4) < writing {
			a.Kind = CrashWriting
		}
		c.add(a)
		if rng.oneIn(20) { // a power failure takes down every server
			for id := 1; id <= c.Nodes; id++ {
				when := at + rng.between(0, 3000)
				length := rng.between(1, 2*down)
				c.add(Action{At: when, Kind: Crash, Node: uint64(id), For: length, Arg: rng.Uint64() >> 40})
			}
		}
	})
}

func drawCuts(rng random, c *Case) {
	if rng.oneIn(3) || c.Nodes == 1 {
		return
	}

	var kinds []string // may contain duplicates, so some runs have only one kind
	for range rng.between(1, 3) {
		kinds = append(kinds, []string{Partition, Isolate, Mute, Deafen, Cut}[rng.IntN(5)])
	}
	length := c.timeouts(rng, 6)
	atRandomTimes(rng, c, c.timeouts(rng, 15), func(at int64) {
		kind := kinds[rng.IntN(len(kinds))]
		a := Action{At: at, Kind: kind, Node: randomServer(rng, c), For: rng.between(1, 2*length)}
		switch a.Kind {
		case Partition:
			a.Node, a.Arg = 0, uint64(rng.between(1, 1<<c.Nodes-2))
		case Cut:
			a.Peer = uint64(rng.between(1, int64(c.Nodes)))
		}
		c.add(a)
	})
}

// drawElectionFaults adds faults that disrupt leaders shortly after they are elected. Such faults
// produce many terms and divergent logs, as in Figure 8 of the Raft paper.
func drawElectionFaults(rng random, c *Case) {
	if rng.oneIn(2) {
		return
	}

	kinds := []string{CrashElected, IsolateElected, MuteElected, DeafenElected}
	kinds = kinds[:rng.between(1, 4)]
	delay := rng.choose(Tick/2, 2*Tick, c.timeouts(rng, 2))
	length := rng.choose(Tick, c.timeouts(rng, 3), c.timeouts(rng, 6))
	atRandomTimes(rng, c, c.timeouts(rng, 6), func(at int64) {
		kind := kinds[rng.IntN(len(kinds))]
		c.add(Action{At: at, Kind: kind, For: rng.between(1, 2*length), Arg: uint64(rng.between(0, delay))})
	})
}

func drawLags(rng random, c *Case) {
	if rng.oneIn(2) {
		return
	}
	atRandomTimes(rng, c, c.timeouts(rng, 10), func(at int64) {
		node := randomServer(rng, c)
		c.add(Action{At: at, Kind: Lag, Node: node, For: c.timeouts(rng, 3), Arg: uint64(c.timeouts(rng, 4))})
	})
}

func drawDisks(rng random, c *Case) {
	if c.Rates.SyncMax == 0 || rng.oneIn(2) {
		return
	}
	atRandomTimes(rng, c, rng.between(100, 300)*Tick, func(at int64) {
		node := randomServer(rng, c)
		length := rng.between(1, 100*Tick)
		c.add(Action{At: at, Kind: SlowDisk, Node: node, For: length, Arg: uint64(rng.choose(5, 20, 100))})
	})
}

func drawTransfers(rng random, c *Case) {
	if rng.oneIn(2) {
		return
	}
	atRandomTimes(rng, c, rng.between(30, 200)*Tick, func(at int64) {
		c.add(Action{At: at, Kind: Transfer, Peer: uint64(rng.between(1, int64(c.Nodes)))})
	})
}

// String describes the settings in a few lines, omitting the faults that are disabled.
func (r Rates) String() string {
	s := fmt.Sprintf("%d ticks; election after %d–%d ticks, heartbeat every %d",
		r.Ticks, r.ElectionTicks, 2*r.ElectionTicks-1, r.HeartbeatTicks)
	add := func(on bool, format string, args ...any) {
		if on {
			s += fmt.Sprintf(", "+format, args...)
		}
	}
	add(r.PreVote, "pre-vote")
	add(r.CheckQuorum, "check quorum")
	add(r.LeaseRead, "lease reads")
	add(r.DriftPercent > 0, "clocks ±%d %%", r.DriftPercent)

	s += fmt.Sprintf("\nmessages take %s", millis(r.DelayMin, r.DelayMax))
	add(r.Late > 0, "%d ‰ up to %s", r.Late, millis(r.LateMax, r.LateMax))
	add(r.Loss > 0, "%d ‰ are lost", r.Loss)
	add(r.Repeat > 0, "%d ‰ come twice", r.Repeat)
	add(r.Ordered, "in order")

	s += fmt.Sprintf("\nwrites take %s", millis(r.SyncMin, r.SyncMax))
	add(r.LoseTail && r.Torn, "a crash tears them")
	add(r.LoseTail && !r.Torn, "a crash loses them")
	add(r.ApplyMax > 0, "applying up to %s", millis(r.ApplyMax, r.ApplyMax))
	add(r.InstallMax > 0, "installing up to %s", millis(r.InstallMax, r.InstallMax))
	add(r.CompactEvery > 0, "a snapshot every %d entries", r.CompactEvery)
	add(r.KeepEvery > 0, "durable state every %d", r.KeepEvery)
	return s
}

func millis(low, high int64) string {
	if low == high {
		return fmt.Sprintf("%.3g ms", float64(low)/1000)
	}
	return fmt.Sprintf("%.3g–%.3g ms", float64(low)/1000, float64(high)/1000)
}
