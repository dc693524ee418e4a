package browser

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"slices"
	"sync"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"

	"insideetcd/final/course/companion"
)

// A scriptedCluster responds to the home page in place of a cluster of three members. It holds an election only when
// the test says so.
type scriptedCluster struct {
	mu     sync.Mutex
	leader string
	term   int
	down   []string
}

func (c *scriptedCluster) elect(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leader = name
	c.term++
}

func (c *scriptedCluster) killLeader() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.down = append(c.down, c.leader)
	c.leader = ""
}

func (c *scriptedCluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request := path.Base(r.URL.Path)
	if request == "kill" {
		c.killLeader()
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	type object = map[string]any
	switch request {
	case "restart":
		c.down = nil
	case "console":
		json.NewEncoder(w).Encode(object{"member": c.leader, "key": "a", "value": "1", "output": "a\n1\n"})
	case "moment":
		var members []object
		for _, name := range []string{"m1", "m2", "m3"} {
			member := object{"name": name, "term": c.term}
			if slices.Contains(c.down, name) {
				member["role"] = "down"
			}
			members = append(members, member)
		}
		json.NewEncoder(w).Encode(object{"leader": c.leader, "term": c.term, "members": members})
	}
}

// putOnScriptedCluster opens the home page, and sends a put, which m1 takes as the leader.
func putOnScriptedCluster(t *testing.T) (*tab, *scriptedCluster) {
	cluster := &scriptedCluster{leader: "m1", term: 2}
	b := newTab(t, companion.New(companion.Options{Project: project, Cluster: cluster}))
	b.open("/en/")
	b.typeIntoTheMap("put a 1")
	b.click("#welcome form button")
	b.waitFor(`$("#kill")`)
	return b, cluster
}

// waitLeader waits until the map shows a leader, and no action is under way. An empty name means that there is none.
func (b *tab) waitLeader(name string) {
	b.t.Helper()
	b.waitFor(`($(".stage .leader")?.textContent ?? "") === %q && !$("#skip")`, name)
}

func TestTheMapShowsAKillFromTheTerminalLikeItsOwn(t *testing.T) {
	// watch returns what the page shows before and after the election.
	watch := func(b *tab, cluster *scriptedCluster) []string {
		const page = `[$("#welcome").textContent, $(".station:has(.marked)").textContent].join()`
		b.waitLeader("")
		before := eval[string](b, page)
		cluster.elect("m2")
		b.waitLeader("m2")
		return []string{before, eval[string](b, page)}
	}

	b, cluster := putOnScriptedCluster(t)
	b.click("#kill")
	want := watch(b, cluster)

	for _, stepsBack := range []int{0, 6} {
		b, cluster := putOnScriptedCluster(t)
		for range stepsBack {
			b.click("#back")
		}
		cluster.killLeader()
		assert.Equal(t, want, watch(b, cluster), "%d steps back", stepsBack)
	}
}

func TestTheMapCreditsNoRequestToALaterLeader(t *testing.T) {
	assertElected := func(b *tab, name, button string) {
		b.t.Helper()
		b.waitLeader(name)
		assert.Contains(b.t, b.text(".sentence"), name+" has won the election")
		assert.NotContains(b.t, b.text(".stage"), "answered")
		assert.Equal(b.t, button, eval[string](b, `$(".narration .primary").id`))
	}

	// There has been no crash yet that the write could have survived, so the page still offers the kill.
	t.Run("the leader changes without a crash", func(t *testing.T) {
		b, cluster := putOnScriptedCluster(t)
		cluster.elect("m2")
		assertElected(b, "m2", "kill")

		b.click("#kill")
		b.waitLeader("")
		assert.Equal(t, "m2", b.text(".stage .member + .bad + .down"), "the dead leader stays in its place")
	})

	t.Run("the leader that answered the get is killed", func(t *testing.T) {
		b, cluster := putOnScriptedCluster(t)
		b.click("#kill")
		b.waitLeader("")
		cluster.elect("m2")
		b.click("#read")
		b.waitFor(`$("#begin")`)

		cluster.killLeader()
		b.waitLeader("")
		cluster.elect("m3")
		assertElected(b, "m3", "read")
	})
}

func TestTheFocusMovesToTheNextControlOfTheMap(t *testing.T) {
	// A control without an ID is named by its tag.
	const focused = `document.activeElement.id || document.activeElement.tagName`
	pressEnterOn := func(b *tab, id string) {
		eval[any](b, fmt.Sprintf(`document.getElementById(%q).focus()`, id))
		b.press(kb.Enter)
	}

	t.Run("kill and read", func(t *testing.T) {
		b, cluster := putOnScriptedCluster(t)
		pressEnterOn(b, "kill")
		b.waitLeader("")
		assert.Equal(t, "H2", eval[string](b, focused), "there is no button during the election")
		cluster.elect("m2")
		b.waitLeader("m2")
		assert.Equal(t, "read", eval[string](b, focused))

		pressEnterOn(b, "read")
		b.waitFor(`$("#begin")`)
		assert.Equal(t, "begin", eval[string](b, focused))
	})

	t.Run("the first and the last step", func(t *testing.T) {
		b, _ := putOnScriptedCluster(t)
		for _, ids := range [][2]string{{"back", "forward"}, {"forward", "back"}} {
			for range 7 {
				pressEnterOn(b, ids[0])
			}
			assert.Equal(t, ids[1], eval[string](b, focused))
		}

		// An Enter that is still held down must not walk back again.
		b.repeatEnter()
		assert.Contains(t, b.text(".sentence"), "etcd says OK")
	})

	t.Run("a kill from the terminal", func(t *testing.T) {
		for control, want := range map[string]string{"#back": "read", "#welcome input": "INPUT"} {
			b, cluster := putOnScriptedCluster(t)
			eval[any](b, fmt.Sprintf(`$(%q).focus()`, control))
			cluster.killLeader()
			b.waitLeader("")
			cluster.elect("m2")
			b.waitLeader("m2")
			assert.Equal(t, want, eval[string](b, focused))
		}
	})
}
