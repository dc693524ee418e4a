package watchers

import (
	"math/rand/v2"
	"testing"

	"insideetcd/labs/internal/seeds"
)

func TestHistoryAndHub(t *testing.T) {
	// No seed counts without the central rule of the lab.
	TestASlowReceiver(t)

	seeds.Each(10, 1, func(seed uint64, _ int) {
		s := newStore(t)
		s.Tell("%s", seeds.Replay(seed))
		s.play(rand.New(rand.NewPCG(seed, 61)), 25)
	})
}

// play draws changes. Two watchers begin before them, and two after. It returns how many events
// each has got, and how many files are left.
func (s *store) play(rnd *rand.Rand, changes int) []any {
	tree, file := s.watch(recursive, "/a", 1), s.watch(stream, "/a/b", 1)
	var newTree, newFile, pastTree, pastFile []any
	inside, outside := map[string]bool{}, 0
	for i := 1; i <= changes; i++ {
		if len(inside) > 0 && rnd.IntN(4) == 0 {
			s.remove("/a")
			newTree, pastTree, pastFile = append(newTree, i), append(pastTree, i), append(pastFile, i)
			if inside["/a/b"] {
				newFile = append(newFile, i)
			}
			clear(inside)
			continue
		}
		path := []string{"/a/b", "/a/c/d", "/a/_h", "/ab"}[rnd.IntN(4)]
		s.set(path)
		if path == "/ab" {
			outside = 1
			continue
		}
		inside[path], pastTree = true, append(pastTree, i)
		if path != "/a/_h" {
			newTree = append(newTree, i)
		}
		if path == "/a/b" {
			newFile, pastFile = append(newFile, i), append(pastFile, i)
		}
	}
	s.expect(ruleNew+"\n"+ruleHidden, tree, newTree...)
	s.expect(ruleNew+"\n"+ruleRemoved, file, newFile...)
	s.expect(rulePast, s.watch(recursive, "/a", 1), pastTree...)
	s.expect(rulePast+"\n"+ruleAbove, s.watch(stream, "/a/b", 1), pastFile...)
	return []any{len(newTree), len(newFile), len(pastTree), len(pastFile), len(inside) + outside}
}
