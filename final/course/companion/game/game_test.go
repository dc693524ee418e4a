package game

import (
	"encoding/json"
	"flag"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/final/course/overlay"
	"insideetcd/final/course/planted"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var isPlanted = flag.Bool("planted", false, "the bug of the selected level has been planted in this build")

// A result is what the page receives.
type result struct {
	Steps      []record.Step
	Read, Lost *sim.Op
	IsSafe     bool
}

func play(t *testing.T, level Level, moves string) (r result) {
	query := url.Values{"level": {level.ID}, "moves": {moves}}
	if !*isPlanted {
		query.Set("restored", "1")
	}
	text, err := Play(query, lang.English)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &r))
	return r
}

func eachLevel(t *testing.T, test func(*testing.T, Level)) {
	for _, level := range Levels {
		t.Run(level.ID, func(t *testing.T) { test(t, level) })
	}
}

// randomGame follows the solution for a while, to get close to the danger, and then makes random moves.
func randomGame(level Level, seed uint64) (g *game, moves []move) {
	random := rand.New(rand.NewPCG(seed, 0))
	solution := strings.Split(level.Solution, "-")
	for _, word := range solution[:random.IntN(len(solution))] {
		moves = append(moves, move(word))
	}

	g = replay(level, moves)
	for range 15 {
		if legal := g.legalMoves(); len(legal) > 0 {
			m := legal[random.IntN(len(legal))]
			moves = append(moves, m)
			g.take(m)
		}
	}
	return g, moves
}

// Each level is won by exploiting a Raft that lacks one rule. This build has the rule, so the level's solution must
// lose no write and break no invariant. The test also checks that the level's moves have labels and that its lesson
// exists.
func TestTheRuleStopsTheSolution(t *testing.T) {
	eachLevel(t, func(t *testing.T, level Level) {
		r := play(t, level, level.Solution)
		assert.Nil(t, r.Lost)
		assert.Zero(t, r.Steps[len(r.Steps)-1].Broken)
		require.NotNil(t, r.Read)
		assert.NotEmpty(t, r.Read.Seen) // The read that ends the game returns a value.
		for verb := range strings.FieldsSeq(level.Verbs) {
			assert.Contains(t, Words, "move "+verb)
		}
		assert.FileExists(t, "../../../../ch02-raft/book/en/"+level.Lesson+".md")
	})
}

func TestRandomGamesCannotBeatTheRule(t *testing.T) {
	testenv.Long(t)
	eachLevel(t, func(t *testing.T, level Level) {
		t.Parallel()
		for seed := range testenv.Size[uint64](100, 1000) {
			g, moves := randomGame(level, seed)
			g.repairAndRead()
			require.NoError(t, g.err, moves)
			require.Zero(t, g.now().Broken, moves)
			require.Nil(t, g.Lost, moves)
		}
	})
}

// Without the rule that a level removes, the level's solution must win by losing a write. The test runs itself
// again for each level, with -planted, in a build that has the level's bug.
func TestWithoutTheRule(t *testing.T) {
	testenv.Long(t)
	eachLevel(t, func(t *testing.T, level Level) {
		if !*isPlanted {
			arguments := slices.Concat([]string{"test", "-vet=off"}, plant(t, level.Bug),
				[]string{"-run", t.Name() + "$", "-v", ".", "-planted"})
			output, err := exec.CommandContext(t.Context(), "go", arguments...).CombinedOutput()
			require.NoError(t, err, "%s", output)
			require.Contains(t, string(output), "--- PASS: "+t.Name())
			return
		}

		assert.NotNil(t, play(t, level, level.Solution).Lost, "the solution must win")
		allButLast, _, _ := strings.CutLast(level.Solution, "-")
		assert.Nil(t, play(t, level, allButLast).Lost, "the solution must need its last move")

		// IsSafe marks a dead end: the write can no longer be lost. In a level with SafeTerms, the game gets there
		// when S1 has taken the write (write1) and copied it to S2 (talk12).
		assert.False(t, play(t, level, level.Solution).IsSafe, "no move of the solution may be called a dead end")
		if level.SafeTerms > 0 {
			assert.False(t, play(t, level, "write1").IsSafe, "only the leader has the write")
			assert.True(t, play(t, level, "write1-talk12").IsSafe, "a majority has the write")
		}

		// No game crashes or hangs, the simulator's own check of the history confirms every win, and no game is
		// won after it was called a dead end.
		for seed := range testenv.Size[uint64](20, 200) {
			g, moves := randomGame(level, seed)
			if end := g.withEpilogue(moves); end.Lost != nil {
				require.Error(t, sim.Linearizable(end.Bench().History()), moves)
				require.False(t, g.IsSafe, moves)
			}
		}
	})
}

// plant returns the arguments that make the go command build with a planted bug.
func plant(t *testing.T, id string) []string {
	root, err := filepath.Abs("../../../..")
	require.NoError(t, err)
	bugs, err := planted.ByID(os.DirFS(root))
	require.NoError(t, err)

	changes := overlay.New(root)
	require.NoError(t, bugs[id].Plant(changes), id)
	arguments, err := changes.Write(t.TempDir())
	require.NoError(t, err)
	return arguments
}

func TestAPanicHaltsOnlyTheGame(t *testing.T) {
	g := replay(Levels[0], nil)
	g.Bench().Watch((*record.Recorder)(nil)) // This panics in the middle of the next move.
	g.take("write1")
	assert.ErrorContains(t, g.err, "panic")
}

func TestBadLinksAreRejected(t *testing.T) {
	for _, moves := range []string{"talk", "talk99", "write2", "read1", "\xff", strings.Repeat("timer2-", maxMoves+1)} {
		_, err := Play(url.Values{"level": {"election"}, "moves": {moves}}, lang.English)
		assert.ErrorContains(t, err, "link", moves)
	}
	_, err := Play(url.Values{"level": {"none"}}, lang.English)
	assert.ErrorContains(t, err, "link")
}
