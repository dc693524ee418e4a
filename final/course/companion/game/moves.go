package game

import (
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch02-raft/sim/paperengine"
)

// A move is a verb followed by a digit for each node that it involves, as in "all", "crash1" or "talk23".
type move string

// parts splits a legal move into its verb and its nodes. A node that the move does not have is 0.
func (m move) parts() (verb string, a, b uint64) {
	verb = strings.TrimRight(string(m), "123456789")
	digits := m[len(verb):] + "00"
	return verb, uint64(digits[0] - '0'), uint64(digits[1] - '0')
}

// exchange stands for delivering the messages between two nodes until there are none left. Some verbs let only
// certain messages through; see nextMessage.
const exchange = "exchange"

// commands maps a verb to its script commands, in which A and B stand for the nodes and V for a new value.
var commands = map[string][]string{
	"write":   {"propose A x=V"},
	"read":    {"read A x"},
	"timer":   {"campaign A"},
	"crash":   {"crash A", "fast A", "restart A"},
	"stall":   {"slow A"},
	"split":   {"partition A B"},
	"heal":    {"heal"},
	"all":     {"deliver"},
	"deliver": {"deliver from=A to=B"},
	"drop":    {"drop from=A to=B"},
	"talk":    {exchange},
	"vote":    {exchange},
	"beat":    {"tick A", exchange},
	"tear":    {"slow B", exchange, "crash B keep=1", "fast B", "restart B"},
}

// maxRounds limits how many messages or ticks the game waits for. With a planted bug, nodes may never become quiet.
const maxRounds = 60

func (g *game) perform(verb string, a, b uint64) {
	filler := strings.NewReplacer("A", fmt.Sprint(a), "B", fmt.Sprint(b), "V", fmt.Sprint(1+g.writes))
	for _, command := range commands[verb] {
		if command != exchange {
			g.run(filler.Replace(command))
			continue
		}

		for range maxRounds {
			seq := g.nextMessage(verb, a, b)
			if seq == 0 {
				break
			}
			g.run(fmt.Sprint("deliver seq=", seq))
		}
	}
}

// nextMessage returns the Seq of the oldest message that a move applies to, or 0 if there is none.
func (g *game) nextMessage(verb string, a, b uint64) uint64 {
	isOneWay := verb == "deliver" || verb == "drop"
	for _, m := range g.Bench().Wire() {
		isOnLink := m.From == a && m.To == b || !isOneWay && m.From == b && m.To == a
		isVote := strings.Contains(m.Kind, "Vote")
		hasEntries := paperengine.Engine{}.Describe(m.Message).First != 0
		isHeldBack := verb == "vote" && !isVote || verb == "beat" && (isVote || hasEntries)
		if isOnLink && !isHeldBack {
			return m.Seq
		}
	}
	return 0
}

// legalMoves returns the moves that the level offers and that are possible now.
func (g *game) legalMoves() (moves []move) {
	offer := func(isPossible bool, format string, args ...any) {
		if isPossible {
			moves = append(moves, move(fmt.Sprintf(format, args...)))
		}
	}

	for verb := range strings.FieldsSeq(g.level.Verbs) {
		offer(verb == "heal" && g.isSplit() || verb == "all" && len(g.Bench().Wire()) > 0, "%s", verb)
		for _, a := range g.Bench().Servers() {
			offer(g.suitsNode(verb, a), "%s%d", verb, a)
			for _, b := range g.Bench().Servers() {
				offer(a != b && g.suitsPair(verb, a, b), "%s%d%d", verb, a, b)
			}
		}
	}
	return moves
}

func (g *game) isSplit() bool { return len(g.now().Cuts) > 0 }

func (g *game) suitsNode(verb string, id uint64) bool {
	isLeader := slices.Contains(g.leaders(), id)
	switch verb {
	case "timer":
		return !isLeader && !g.node(id).Writing // A node does not campaign while it waits for its disk.
	case "read":
		return isLeader
	case "write":
		return isLeader && g.writes < g.level.Writes
	case "stall":
		return !g.Bench().IsSlow(id)
	}
	return verb == "crash"
}

func (g *game) suitsPair(verb string, a, b uint64) bool {
	isLeader := slices.Contains(g.leaders(), a)
	hasMessage := g.nextMessage(verb, a, b) != 0
	switch verb {
	case "talk", "vote":
		return a < b && hasMessage
	case "deliver", "drop":
		return hasMessage
	case "beat":
		return isLeader && g.node(a).Term >= g.node(b).Term
	case "tear":
		return isLeader && hasMessage && g.node(a).Term == g.node(b).Term
	case "split":
		return a == 1 && !g.isSplit() // Each way to halve four nodes is offered once.
	}
	return false
}
