package capstone

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// execute executes one line of a runbook.
func (d *drill) execute(c command) {
	m := map[string]*machine{"$A": d.A, "$B": d.B, "$C": d.C}[c.role]
	switch c.form {
	case "cluster stop $X":
		m.Stop()
	case "cluster kill $X":
		m.Kill()
	case "cluster wipe $X":
		d.wipe(m)
	case "cluster restart $X":
		d.restart(m)
	case "cluster restart $X --force-new-cluster":
		d.restartAlone(m)
	case "etcdctl member add $X --peer-urls $X.peer", "etcdctl member add $X --peer-urls $X.peer --learner":
		// A new ID is a hash of the URL and the second, and a removed ID is refused.
		time.Sleep(time.Until(m.added.Truncate(time.Second).Add(time.Second)))
		d.control(c.form, m)
		m.added = time.Now()
	case "etcdctl compaction $REVISION --physical":
		d.control(c.form, m)
		d.awaitCompaction()
	case "etcdctl alarm disarm":
		d.checkSpace()
		d.full = false
		fallthrough
	default:
		d.control(c.form, m)
	}
}

func (d *drill) wipe(m *machine) {
	m.Kill()
	require.NoError(d.T, os.RemoveAll(m.Dir))
}

func (m *machine) hasData() bool {
	_, err := os.Stat(m.Dir)
	return err == nil
}

// restart starts a member with the settings that `member add` prints. A member with data ignores them.
func (d *drill) restart(m *machine, flags ...string) {
	switch {
	case m.removed:
		d.fail(ruleIdentity, explain.Sprintf(lang.Text{EN: "%s is in the member list", ZH: "%s在成員名單裡"}, m), lang.Text{EN: "it was removed, and not added again", ZH: "它被移除之後沒有重新加入"})
	case m.fresh && m.hasData():
		d.fail(ruleIdentity, explain.Sprintf(lang.Text{EN: "%s starts as a new member", ZH: "%s以新成員的身分啟動"}, m), lang.Text{EN: "its disk has the data of a removed member", ZH: "它的磁碟上還有已移除成員的資料"})
	case !m.fresh && !m.hasData():
		d.fail(ruleIdentity, explain.Sprintf(lang.Text{EN: "%s starts as a new member", ZH: "%s以新成員的身分啟動"}, m), lang.Text{EN: "it has an empty disk and its old ID", ZH: "它的磁碟是空的，卻沿用舊的ID"})
	}
	var listed []string
	for _, other := range d.machines {
		if !other.removed {
			listed = append(listed, other.Name+"="+other.PeerURL)
		}
	}
	m.Stop()
	m.fresh = false
	m.Further = append(flags, "--initial-cluster-state=existing", "--initial-cluster="+strings.Join(listed, ","))
	require.NoError(d.T, m.Start())
}

func (d *drill) restartAlone(m *machine) {
	expect(d, ruleKept, explain.Sprintf(lang.Text{EN: "%s has data", ZH: "%s有資料"}, m), true, m.hasData())
	for _, other := range d.machines {
		if other != m {
			expect(d, ruleOneCluster, explain.Sprintf(lang.Text{EN: "%s runs", ZH: "%s正在執行"}, other), false, other.runs())
			other.removed = true
		}
	}
	d.restart(m, "--force-new-cluster")
}

// awaitCompaction waits at all members; --physical does so only at one. A member refuses an older compaction
// only after it has finished the current one.
func (d *drill) awaitCompaction() {
	running, _ := d.voters()
	for _, m := range running {
		await(d.cluster, m, func(ctx context.Context) (any, error) {
			if _, err := m.client.Compact(ctx, 1, clientv3.WithCompactPhysical()); !errors.Is(err, rpctypes.ErrCompacted) {
				return nil, err
			}
			return nil, nil
		})
	}
}

// checkSpace does not leave it to chance whether the next write raises the alarm again.
func (d *drill) checkSpace() {
	d.needMajority(ruleMajority)
	running, _ := d.voters()
	for _, m := range running {
		if size := d.status(m).DbSize; size > quota/4 {
			d.fail(ruleSpace, explain.Sprintf(lang.Text{EN: "at most %d KiB in each database", ZH: "每個資料庫最多%d KiB"}, quota/4>>10), explain.Sprintf(lang.Text{EN: "%d KiB at %s", ZH: "%[2]s有%[1]d KiB"}, size>>10, m))
		}
	}
}

// control runs etcdctl. If it can, it asks another member than target, which the command may remove.
func (d *drill) control(form string, target *machine) {
	d.needMajority(ruleMajority)
	d.settle()
	running, _ := d.voters()
	via := running[max(0, slices.IndexFunc(running, func(m *machine) bool { return m != target }))]
	for _, m := range d.machines {
		if strings.HasSuffix(form, "--cluster") && !m.removed || m == target && needsTarget.MatchString(form) {
			expect(d, ruleSucceeds, explain.Sprintf(lang.Text{EN: "%s, which this command needs, runs", ZH: "這個命令需要的%s正在執行"}, m), true, m.runs())
		}
	}
	if !strings.Contains(form, "--endpoints") {
		form += " --endpoints " + via.ClientURL
	}
	values := []string{"$REVISION", fmt.Sprint(d.revision(via))}
	if target != nil {
		values = append(values, "$X.id", target.ID.String(), "$X.peer", target.PeerURL, "$X.client", target.ClientURL, "$X", target.Name)
	}
	output := d.runEtcdctl(strings.Fields(strings.NewReplacer(values...).Replace(form))[1:])
	d.T.Log(output)
	d.readMembers(via)
}

var (
	needsTarget = regexp.MustCompile(`promote|--endpoints`)
	logLine     = regexp.MustCompile(`(?m)^\{.*\n`) // of the client; the error repeats it
	// After these errors an operator tries again.
	temporary = regexp.MustCompile(`deadline exceeded|timed out|leader|dropped|Unavailable`)
	// These then say that the earlier attempt has succeeded.
	doneBefore = regexp.MustCompile(`already exist|member not found|has been compacted|only promote a learner member(\n|$)`)
)

func (d *drill) runEtcdctl(arguments []string) string {
	for begin, again := time.Now(), false; ; again = true {
		cmd := testenv.Command(d.T.Context(), d.etcdctl[0], slices.Concat(d.etcdctl[1:], arguments)...)
		// Variables such as ETCDCTL_ENDPOINTS belong to another cluster.
		cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "ETCDCTL_") })
		output, err := cmd.CombinedOutput()
		if err == nil || again && doneBefore.Match(output) {
			return string(output)
		}
		if !temporary.Match(output) || time.Since(begin) > patience {
			d.fail(ruleSucceeds, lang.Text{EN: "exit status 0", ZH: "結束狀態0"}, fmt.Sprintf("%v\n%s", err, logLine.ReplaceAll(output, nil)))
		}
		time.Sleep(10 * poll)
	}
}

// readMembers asks the member that has answered the last command, and so has applied it.
func (d *drill) readMembers(via *machine) {
	list := await(d.cluster, via, func(ctx context.Context) (*clientv3.MemberListResponse, error) {
		return via.client.MemberList(ctx, clientv3.WithSerializable())
	}).Members
	for _, m := range d.machines {
		i := slices.IndexFunc(list, func(listed *pb.Member) bool { return listed.PeerURLs[0] == m.PeerURL })
		if i < 0 {
			m.removed = true
			m.Kill() // it would end by itself, some time later
			continue
		}
		m.fresh = m.fresh || m.removed
		m.ID, m.removed, m.learner = ids.ID(list[i].ID), false, list[i].IsLearner
	}
}
