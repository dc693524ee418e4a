package capstone

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// incident is a fault of a cluster, with the task and the file of its runbook.
type incident struct {
	task, file string
	happen     func(*drill)
}

var incidents = []incident{
	{"9A.3", "runbooks/lost-disk.txt", (*drill).loseDisk},
	{"9A.4", "runbooks/full-database.txt", (*drill).fillDatabase},
	{"9A.5", "runbooks/majority-down.txt", (*drill).stopMajority},
	{"9A.6", "runbooks/majority-lost.txt", (*drill).loseMajority},
}

func TestALostDisk(t *testing.T)       { practice(t, 0) }
func TestAFullDatabase(t *testing.T)   { practice(t, 1) }
func TestAMajorityIsDown(t *testing.T) { practice(t, 2) }
func TestAMajorityIsLost(t *testing.T) { practice(t, 3) }

func practice(t *testing.T, n uint64) {
	t.Parallel()
	commands := incidents[n].read(t) // first, so that an empty runbook costs no cluster
	newDrill(t, n).play(incidents[n], commands)
}

func (d *drill) loseDisk() {
	d.wipe(d.A)
	d.Tell(lang.Text{EN: "$A is down, and its disk is empty", ZH: "$A停止了，磁碟是空的"})
}

func (d *drill) fillDatabase() {
	poster := strings.Repeat("x", quota/32+d.rnd.IntN(quota/32))
	for !d.full {
		d.full = await(d.cluster, d.A, func(ctx context.Context) (bool, error) {
			_, err := d.A.client.Put(ctx, "poster", poster)
			if errors.Is(err, rpctypes.ErrNoSpace) {
				return true, nil
			}
			return false, err
		})
	}
	d.Tell(lang.Text{EN: "old revisions of the key poster fill the database: alarm NOSPACE", ZH: "poster的舊revision塞滿了資料庫：警報NOSPACE"})
}

func (d *drill) stopMajority() {
	d.C.Kill()
	d.Tell(lang.Text{EN: "$C is down; payments so far: %d", ZH: "$C停止了；到目前有%d筆付款"}, d.payments)
	d.settle()
	d.pay()
	d.B.Kill()
	d.Tell(lang.Text{EN: "$B is down; payments so far: %d", ZH: "$B停止了；到目前有%d筆付款"}, d.payments)
	d.loseDisk()
	d.restart(d.C)
	d.Tell(lang.Text{EN: "$C runs again", ZH: "$C重新啟動"})
}

func (d *drill) loseMajority() {
	d.wipe(d.A)
	d.wipe(d.B)
	d.Tell(lang.Text{EN: "$A and $B are down, and their disks are empty; $C has all payments", ZH: "$A和$B停止了，磁碟都是空的；$C有全部的付款記錄"})
}

// TestANightOnCall sells seats before, between and after two incidents of the same cluster.
func TestANightOnCall(t *testing.T) {
	t.Parallel()
	d := newDrill(t, uint64(len(incidents)))
	h, sold := hallOn(d.cluster), 0
	business := func() {
		for n := 1; n <= sold; n++ {
			expect(h, ruleKept, lang.Text{EN: "seat", ZH: "座位"}, n, h.seat(order(fmt.Sprint("guest", n), 1), nil))
		}
		for range 2 + d.rnd.IntN(5) {
			sold++
			lost := faults{1 + d.rnd.IntN(5): h.loseRequest, 1 + d.rnd.IntN(5): h.loseAnswer}
			expect(h, ruleNext, lang.Text{EN: "seat", ZH: "座位"}, sold, h.sell(order(fmt.Sprint("guest", sold), 1), lost))
		}
	}
	business()
	for _, n := range d.rnd.Perm(len(incidents))[:2] {
		d.play(incidents[n], incidents[n].read(t))
		business()
	}
}
