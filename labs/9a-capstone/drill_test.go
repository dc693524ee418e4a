package capstone

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/runner"
	"insideetcd/labs/internal/seeds"

	"github.com/stretchr/testify/require"
)

//go:embed runbooks
var runbooks embed.FS

// read returns the commands of the incident's runbook.
func (i incident) read(t testing.TB) []command {
	text, err := runbooks.ReadFile(i.file)
	require.NoError(t, err)
	commands, err := parse(string(text))
	explain.That(t, err == nil, explain.Case{Given: i.file, Expected: strings.Join(forms, "\n"), Got: fmt.Sprint(err), Rule: ruleForms})
	if len(commands) == 0 {
		t.Fatal(runner.TodoMark + i.task)
	}
	return commands
}

// drill is a cluster of three that incidents break and runbooks repair.
type drill struct {
	*cluster
	rnd      *rand.Rand
	etcdctl  []string
	A, B, C  *machine // the roles in the current incident
	payments int      // acknowledged writes
	full     bool     // the alarm is on
}

func newDrill(t testing.TB, stream uint64) *drill {
	etcdctl := tool(t, "etcdctl")
	d := &drill{cluster: start(t, 3), rnd: seeds.Trace(stream), etcdctl: etcdctl}
	d.Tell("%s", seeds.Replay(seeds.Own()))
	await(d.cluster, d.machines[0], d.machines[0].clusterVersion) // before it is decided, no member can join
	return d
}

func (m *machine) clusterVersion(context.Context) (string, error) {
	answer, err := (&http.Client{Timeout: patience}).Get(m.ClientURL + "/version")
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if strings.Contains(string(body), "not_decided") {
		err = errors.New("no cluster version")
	}
	return string(body), err
}

// play lets an incident happen, executes its runbook, and checks the result.
func (d *drill) play(i incident, commands []command) {
	d.drawRoles()
	d.pay()
	i.happen(d)
	d.Tell(lang.Text{EN: "%s begins", ZH: "開始執行%s"}, i.file)
	hadMajority := d.hasMajority()
	for _, c := range commands {
		d.Tell(lang.Text{EN: "line %d: %s", ZH: "第%d行：%s"}, c.line, c)
		d.execute(c)
		if hadMajority {
			d.needMajority(ruleServing)
		}
		if d.hasMajority() {
			d.settle()
			d.checkPayments()
			d.pay()
		}
	}
	d.Tell(lang.Text{EN: "the runbook ends", ZH: "維運手冊執行完畢"})
	d.checkWhole()
	d.checkPayments()
}

// drawRoles counts from the leader, so that the seed decides whether the incident hits it.
func (d *drill) drawRoles() {
	leader := d.status(d.machines[0]).Leader
	first := max(0, slices.IndexFunc(d.machines, func(m *machine) bool { return uint64(m.ID) == leader }))
	drawn := d.rnd.Perm(3)
	d.A, d.B, d.C = d.machines[(first+drawn[0])%3], d.machines[(first+drawn[1])%3], d.machines[(first+drawn[2])%3]
	d.A.role, d.B.role, d.C.role = "$A", "$B", "$C"
	d.Tell(lang.Text{EN: "$A is %s, $B is %s, $C is %s; %s leads", ZH: "$A是%s，$B是%s，$C是%s；Leader是%s"}, d.A.Name, d.B.Name, d.C.Name, d.machines[first].Name)
}

// pay makes a few writes that must never be lost.
func (d *drill) pay() {
	if d.full {
		return
	}
	running, _ := d.voters()
	for range 1 + d.rnd.IntN(4) {
		d.payments++
		d.put(running[0], fmt.Sprint("payments/", d.payments), "paid")
	}
	// --force-new-cluster keeps only what the log says is committed, and the log says it with the next entry.
	d.put(running[0], "clock", "")
	d.settle()
}

func (d *drill) checkPayments() {
	running, _ := d.voters()
	for _, m := range running {
		expect(d, ruleKept, explain.Sprintf(lang.Text{EN: "acknowledged payments at %s", ZH: "%s上已確認的付款筆數"}, m), d.payments, d.get(m, "payments/", clientv3.WithPrefix()).Count)
	}
}

func (d *drill) checkWhole() {
	running, _ := d.voters()
	expect(d, ruleWhole, lang.Text{EN: "running members that vote", ZH: "正在執行的投票者"}, len(d.machines), len(running))
	alarms := await(d.cluster, d.A, d.A.client.AlarmList).Alarms
	expect(d, ruleWhole, lang.Text{EN: "an alarm is on", ZH: "還有警報"}, false, len(alarms) > 0)
}

// voters returns the voters that run, and how many the member list has.
func (d *drill) voters() (running []*machine, listed int) {
	for _, m := range d.machines {
		if m.removed || m.learner {
			continue
		}
		if listed++; m.runs() {
			running = append(running, m)
		}
	}
	return running, listed
}

func (d *drill) hasMajority() bool {
	running, listed := d.voters()
	return len(running) > listed/2
}

func (d *drill) needMajority(rule string) {
	if running, listed := d.voters(); !d.hasMajority() {
		d.fail(rule, lang.Text{EN: "more than half of the voters run", ZH: "過半數的投票者正在執行"}, explain.Sprintf(lang.Text{EN: "%d of %d", ZH: "%d個，共%d個"}, len(running), listed))
	}
}

func (c *cluster) status(m *machine) *clientv3.StatusResponse {
	return await(c, m, func(ctx context.Context) (*clientv3.StatusResponse, error) { return m.client.Status(ctx, m.ClientURL) })
}

func (c *cluster) revision(m *machine) int64 { return c.get(m, "any").Header.Revision }
