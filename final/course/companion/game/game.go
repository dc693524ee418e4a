// Package game plays "Lose a write", in which the player hurts a client of a Raft that lacks one rule.
//
// The package does not remove any rule itself. It is compiled to WebAssembly once with each level's planted bug, and
// once without a bug. It keeps no state, because a query describes a game completely:
//
//	level=election        the ID of a level (levels.go)
//	moves=write1-talk12   the player's moves so far (moves.go)
//	restored=1            the moves are being replayed with the rule, so some of them may be impossible
//
// A broken invariant is not enough to win. The player wins when a real read misses an acknowledged write.
package game

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/ch02-raft/sim/record"
)

// maxMoves limits the length of a game, because links are untrusted input.
const maxMoves = 50

// A game is a level after some moves. Its exported fields are sent to static/game.js.
type game struct {
	scenario.Session
	Texts []string `json:"texts"` // Recording.Texts in the player's language
	Turns []turn   `json:"turns"`
	Legal []move   `json:"legal"`

	// Read is the read that ended the game, if any. If the player has won, Lost is the write that it missed.
	Read *sim.Op `json:"read"`
	Lost *sim.Op `json:"lost"`

	// IsSafe reports whether the player's write has become impossible to lose; see Level.SafeTerms.
	IsSafe bool `json:"isSafe"`

	level  Level
	writes int   // how many writes the player has attempted
	err    error // why the cluster has halted, for example because the planted bug led to a panic
}

// A turn is a move that has been played.
type turn struct {
	Move       move `json:"move"`
	End        int  `json:"end"` // the last step of the recording that belongs to the move
	Impossible bool `json:"impossible"`
}

// Bugs returns the ID of each level's planted bug, in the order of the levels.
func Bugs() (ids []string) {
	for _, level := range Levels {
		ids = append(ids, level.Bug)
	}
	return ids
}

// Play plays the game that a query describes, and returns the result as JSON. An error is a message for the player.
func Play(query url.Values, l lang.Language) ([]byte, error) {
	var moves []move
	for word := range strings.FieldsFuncSeq(query.Get("moves"), func(r rune) bool { return r == '-' }) {
		moves = append(moves, move(word))
	}
	at := slices.IndexFunc(Levels, func(level Level) bool { return level.ID == query.Get("level") })
	if at < 0 || len(moves) > maxMoves {
		return nil, errors.New(Words["badLink"].In(l))
	}

	g := replay(Levels[at], moves)
	hasOK := slices.ContainsFunc(g.Bench().History()[1:], isAnswered) // The first request belongs to the setup.
	switch {
	case g.err != nil:
		return nil, errors.New(Words["halted"].In(l))
	case query.Has("restored"):
		g.repairAndRead()
	case slices.ContainsFunc(g.Turns, func(t turn) bool { return t.Impossible }):
		return nil, errors.New(Words["badLink"].In(l))
	case g.Lost == nil && g.now().Broken != 0 && hasOK:
		g = g.withEpilogue(moves)
	}

	if g.Read == nil && len(moves) < maxMoves {
		g.Legal = g.legalMoves()
	}
	for _, text := range g.Recording.Texts {
		g.Texts = append(g.Texts, text.In(l))
	}
	return json.Marshal(g)
}

// replay sets up a level and plays the moves, skipping those that are impossible.
func replay(level Level, moves []move) *game {
	g := &game{Session: scenario.NewSession(paperengine.Engine{}), level: level, Turns: []turn{}}
	g.run(level.Setup[0])
	g.Bench().Tolerate()
	g.run(level.Setup[1:]...)
	g.Start = len(g.Steps) - 1

	for _, m := range moves {
		g.take(m)
	}
	return g
}

// take plays one of the player's moves, and adds it to the turns.
func (g *game) take(m move) {
	isLegal := g.Lost == nil && slices.Contains(g.legalMoves(), m)
	if strings.HasPrefix(string(m), "write") {
		g.writes++ // An impossible write counts too, so that later writes have the same values in a replay.
	}
	if isLegal {
		g.perform(m.parts())
	}
	g.Turns = append(g.Turns, turn{Move: m, End: len(g.Steps) - 1, Impossible: !isLegal})
}

// run plays script commands, unless the game has ended, and then checks whether a client has been hurt.
func (g *game) run(commands ...string) {
	if g.err == nil && g.Lost == nil {
		g.err = cmp.Or(g.Play(commands...), g.Bench().Err())
		g.Lost, g.Read = findHarm(g.Bench().History())
		g.IsSafe = g.IsSafe || g.isOnMajority()
	}
}

// isOnMajority reports whether a majority has saved the player's first write during the term in which it was
// written, and whether that is enough to protect it in this level.
func (g *game) isOnMajority() bool {
	copies := 0
	for _, node := range g.now().Nodes {
		for _, e := range g.Logs[node.Log] {
			if e.Text == "x=2" && e.Synced && e.Term == node.Term && e.Term <= g.level.SafeTerms {
				copies++
			}
		}
	}
	return 2*copies > len(g.now().Nodes) && g.now().Broken == 0
}

func (g *game) now() record.Step { return g.Steps[len(g.Steps)-1] }

func (g *game) node(id uint64) record.Node { return g.now().Nodes[id-1] }

func (g *game) leaders() []uint64 {
	isNotLeader := func(id uint64) bool { return g.node(id).Role != "leader" }
	return slices.DeleteFunc(slices.Clone(g.Bench().Servers()), isNotLeader)
}

func isAnswered(op sim.Op) bool { return op.Outcome == sim.Answered }

// findHarm returns an acknowledged write, and a later read that returned an older value. It returns nil if there are
// none. It relies only on what clients can see, and on every write having a different value.
func findHarm(history []sim.Op) (lost, read *sim.Op) {
	answered := slices.DeleteFunc(history, func(op sim.Op) bool { return !isAnswered(op) })
	for _, get := range answered {
		for _, put := range slices.Backward(answered) {
			if get.Kind != "get" || put.Kind != "put" || put.Key != get.Key || get.Call < put.Return {
				continue
			}
			isOlder := func(op sim.Op) bool { return op.New == get.Seen && op.Return < put.Call }
			if get.Seen == "" || slices.ContainsFunc(answered, isOlder) {
				return &put, &get
			}
		}
	}
	return nil, nil
}

// withEpilogue saves the player the last, obvious moves. It tries a read at each node in a copy of the game, and
// returns the copy if the read misses a write. Otherwise it returns g, and the player has to carry on.
func (g *game) withEpilogue(moves []move) *game {
	for _, leader := range g.leaders() {
		for _, id := range g.Bench().Servers() {
			peer, term := g.node(id), g.node(leader).Term
			wouldFollow := peer.Term < term || peer.Term == term && peer.Role != "leader"
			if !wouldFollow || slices.Contains(g.now().Cuts, [2]uint64{leader, id}) {
				continue
			}

			trial := replay(g.level, moves)
			trial.run(fmt.Sprint("fast ", leader), fmt.Sprint("fast ", id))
			for _, reader := range []uint64{leader, id} {
				trial.perform("read", reader, 0)
				trial.perform("talk", leader, id)
				trial.perform("beat", leader, id) // This makes up for messages that were lost.
				trial.perform("talk", leader, id)
			}
			if trial.Lost != nil {
				return trial
			}
		}
	}
	return g
}

// repairAndRead ends all faults, waits for a leader, and reads from it.
func (g *game) repairAndRead() {
	g.run("heal")
	for _, id := range g.Bench().Servers() {
		g.run(fmt.Sprint("fast ", id))
	}
	g.run("run 1")
	for _, op := range g.Bench().History() {
		if op.Outcome == sim.Waiting {
			g.run(fmt.Sprint("timeout ", op.ID))
		}
	}

	for range maxRounds {
		g.run("run 1")
		if leaders := g.leaders(); len(leaders) == 1 {
			g.perform("read", leaders[0], 0)
			g.run("run 1")
			history := g.Bench().History()
			g.Read = cmp.Or(g.Read, &history[len(history)-1])
			return
		}
	}
}
