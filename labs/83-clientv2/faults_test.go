package v2client

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv2"
	"insideetcd/labs/internal/seeds"
)

// history is a store in which the key changes before each request.
type history struct {
	rnd     *rand.Rand
	index   uint64
	changes []uint64
}

// from returns the first change at or after an index; for 0, the newest one.
func (h *history) from(index uint64) uint64 {
	if at, _ := slices.BinarySearch(h.changes, index); index > 0 && at < len(h.changes) {
		return h.changes[at]
	}
	return h.index
}

func (h *history) respond(req *http.Request) answer {
	h.index += 1 + h.rnd.Uint64N(3)
	if h.rnd.IntN(30) == 0 {
		h.index += 1000 // changes of other keys
	}
	h.changes = append(h.changes, h.index)
	faults := []answer{down, unavailable, broken(h.index), empty(h.index), redirect("http://other" + req.URL.RequestURI())}
	wanted, _ := strconv.ParseUint(req.FormValue("waitIndex"), 10, 64)
	switch {
	case h.rnd.IntN(2) == 0:
		return faults[h.rnd.IntN(len(faults))]
	case req.FormValue("wait") == "":
		return node("get", h.index, h.index)
	case wanted > 0 && wanted+1000 <= h.index:
		return refusal(clientv2.ErrorCodeEventIndexCleared, h.index)
	}
	return node("set", h.index, h.from(wanted))
}

// TestFollowingThroughFaults is the checkpoint: all tasks together, while half of the requests meet a fault.
func TestFollowingThroughFaults(t *testing.T) {
	// No seed counts without the central rules of the lab.
	TestWhatIsSentAgain(t)
	TestAWatcherLearnsItsStart(t)

	synctest.Test(t, func(t *testing.T) {
		c := connect(t)
		c.script(ruleError, broken(9), down, down, node("set", 20, 12))
		expect(c, ruleError, lang.Text{EN: "result", ZH: "結果"}, "set 12", c.next(c.watch(0)))
		seeds.Each(10, 5, func(seed uint64, _ int) { followThroughFaults(t, seed) })
	})
}

func followThroughFaults(t *testing.T, seed uint64) {
	c, h := connect(t), &history{rnd: rand.New(rand.NewPCG(seed, 83))}
	c.Tell("%s", seeds.Replay(seed))
	c.respond = func(req *http.Request) answer {
		expect(c, ruleError, lang.Text{EN: "fewer than 1000 requests", ZH: "請求少於1000個"}, true, len(c.requests) < 1000)
		return h.respond(req)
	}
	f, reported := clientv2.Follow(c.keys, "/k", false), uint64(0)
	for range 40 {
		switch got := c.next(f); got {
		case "error": // the program calls Next again
		case fmt.Sprint("get ", h.index):
			reported = h.index
		default:
			reported = h.from(reported + 1)
			expect(c, ruleCopy, lang.Text{EN: "result", ZH: "結果"}, fmt.Sprint("set ", reported), got)
		}
	}
}
