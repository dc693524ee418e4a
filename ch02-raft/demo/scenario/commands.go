package scenario

import (
	"slices"
	"strings"

	"insideetcd/ch02-raft/sim"
)

// This file implements the commands that change the cluster.

// maxRounds limits how many ticks or rounds of delivery a script command may wait for something to
// happen.
const maxRounds = 1000

func (p *Player) cluster(args Words) {
	options := args.Options("nodes", "heartbeat", "seed", "prevote", "checkquorum", "lease")
	config := sim.Config{
		ElectionTicks:  10,
		HeartbeatTicks: int(options.Number("heartbeat", 1)),
		PreVote:        options.Has("prevote"),
		CheckQuorum:    options.Has("checkquorum") || options.Has("lease"),
		LeaseRead:      options.Has("lease"),
		Explain:        true,
	}
	nodes := int(options.Number("nodes", 3))

	bench, err := sim.NewBench(p.engine, config, nodes, options.Number("seed", 1), nil)
	if err != nil {
		Failf("%w", err)
	}
	bench.Watch(p)
	p.bench = bench
	p.delays = map[uint64]uint64{}
}

func (p *Player) tick(args Words) {
	id := p.server(args.At(0))
	count := uint64(1)
	if len(args) > 1 {
		count = args.Number(1)
	}
	for range count {
		p.tickOnce(id)
	}
}

func (p *Player) tickOnce(ids ...uint64) {
	p.bench.Advance(sim.Tick)
	for _, id := range ids {
		p.bench.Tick(id)
	}
	p.moved()
}

func (p *Player) run(args Words) {
	for range args.Number(0) {
		p.tickOnce(p.bench.Servers()...)
		p.deliverAll()
	}
}

func (p *Player) campaign(args Words) {
	id := p.server(args.At(0))
	before := p.frameOf(id)
	for range maxRounds {
		p.tickOnce(id)
		now := p.frameOf(id)
		if now.Role == "pre-candidate" || now.Term > before.Term {
			return
		}
	}
	Failf("S%d did not campaign in %d ticks, it is %s of term %d", id, maxRounds, before.Role, before.Term)
}

func (p *Player) elect(args Words) {
	id := p.server(args.At(0))
	for range 10 {
		p.campaign(args)
		p.deliverAll()
		if p.frameOf(id).Role == "leader" {
			return
		}
	}
	Failf("S%d is not elected, it is %s", id, p.frameOf(id).Role)
}

func (p *Player) deliver(filter Words) {
	if len(filter) == 0 {
		p.deliverAll()
		return
	}
	p.eachMessage(filter, p.bench.Deliver)
}

func (p *Player) drop(filter Words) {
	p.eachMessage(filter, p.bench.Drop)
}

func (p *Player) delay(args Words) {
	const ticks = 10
	p.delays[args.Options("seq").Number("seq", 0)] += ticks
}

// deliverAll delivers messages until there are none in flight.
func (p *Player) deliverAll() {
	for range maxRounds {
		if len(p.bench.Wire()) == 0 || p.bench.Err() != nil {
			return
		}
		p.eachMessage(nil, p.bench.Deliver)
	}
	Failf("every message leads to more messages")
}

// eachMessage calls do for each message in flight that matches the filter, oldest first.
func (p *Player) eachMessage(filter Words, do func(seq uint64)) {
	chosen, _ := Select(p.bench.Wire(), filter, func(m sim.Flight) Header {
		return Header{From: m.From, To: m.To, Kind: m.Kind, Seq: m.Seq}
	})
	for _, m := range chosen {
		do(m.Seq)
		p.moved()
	}
}

func (p *Player) partition(args Words) {
	groupOf := map[uint64]int{}
	group := 1
	for _, word := range args {
		if word == "|" {
			group++
		} else {
			groupOf[p.server(word)] = group
		}
	}
	p.cutWhere(func(from, to uint64) bool { return groupOf[from] != groupOf[to] })
}

func (p *Player) isolate(args Words) {
	id := p.server(args.At(0))
	p.cutWhere(func(from, to uint64) bool { return from == id || to == id })
}

func (p *Player) heal(Words) {
	p.bench.Heal()
}

func (p *Player) cutWhere(cut func(from, to uint64) bool) {
	for _, from := range p.bench.Servers() {
		for _, to := range p.bench.Servers() {
			if from != to && cut(from, to) {
				p.bench.Cut(from, to)
			}
		}
	}
}

func (p *Player) crash(args Words) {
	id := p.server(args.At(0))
	options := args[1:].Options("keep", "forget")
	p.bench.Crash(id, int(options.Number("keep", 0)))
	if options.Has("forget") {
		p.bench.Forget(id, int(options.Number("forget", 0)))
	}
}

func (p *Player) propose(args Words) {
	id := p.runningServer(args.At(0))
	key, value, _ := strings.Cut(args.At(1), "=")
	if key == "" || value == "" {
		Failf("%q is not KEY=VALUE", args[1])
	}
	p.bench.Request(id, sim.Op{Kind: "put", Key: key, New: value})
}

func (p *Player) read(args Words) {
	id := p.runningServer(args.At(0))
	key := args.At(1)
	if args[2:].Options("local").Has("local") {
		p.bench.ReadLocally(id, key)
	} else {
		p.bench.Request(id, sim.Op{Kind: "get", Key: key})
	}
}

func (p *Player) timeout(args Words) {
	p.bench.GiveUp(p.request(args.At(0)))
}

// server parses word as the ID of a server. It aborts the current script command if there is no such
// server.
func (p *Player) server(word string) uint64 {
	id := parseNumber(word)
	if !slices.Contains(p.bench.Servers(), id) {
		Failf("there is no server %d; the servers are 1 to %d", id, len(p.bench.Servers()))
	}
	return id
}

// runningServer is like p.server, but also aborts the current script command if the server is not
// running.
func (p *Player) runningServer(word string) uint64 {
	id := p.server(word)
	if !p.bench.Up(id) {
		Failf("S%d is not running", id)
	}
	return id
}

// request parses word as the number of a client request. It aborts the current script command if there
// is no such request.
func (p *Player) request(word string) uint64 {
	n := parseNumber(word)
	if n == 0 || n > uint64(len(p.bench.History())) {
		Failf("there was no request %d", n)
	}
	return n
}

// frameOf returns the current state of a server.
func (p *Player) frameOf(id uint64) sim.ServerFrame {
	return p.bench.Frame().Servers[id-1]
}
