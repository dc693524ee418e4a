package reads

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch07-server/admission"
	"insideetcd/ch07-server/auth"
	"insideetcd/ch07-server/statemachine"
	"insideetcd/labs/internal/explain"
)

func TestCatchUpBeforeReading(t *testing.T) {
	m := newMember(t)
	m.play(ruleOrder, admission.Linearizable, "CatchUp Identify do Done", nil)
	m.play(ruleOrder, admission.Serializable, "Identify do Done", nil)
	m.play(ruleOrder, admission.Local, "Identify do Done", nil)
	m.play(ruleOrder, admission.Linearizable, "CatchUp! Done", errorOf("CatchUp"))
	m.play(ruleOrder, admission.Serializable, "Identify! Done", errorOf("Identify"))
	m.play(ruleOrder, admission.Serializable, "Identify do! Done", errorOf("do"))
}

func TestARefusalMayBeOutOfDate(t *testing.T) {
	m, refused := newMember(t), errorOf("permitted")
	m.enableAuth()
	m.play(ruleOrder, admission.Serializable, "Identify permitted do Done", nil)
	m.play(ruleRefusal, admission.Serializable, "Identify permitted! CatchUp* Identify permitted do Done", nil)
	m.play(ruleRefusal, admission.Serializable, "Identify permitted! CatchUp Identify permitted! Done", refused)
	m.play(ruleRefusal, admission.Serializable, "Identify permitted! CatchUp! Done", refused)
	m.play(ruleRefusal, admission.Linearizable, "CatchUp Identify permitted! Done", refused)
	m.play(ruleRefusal, admission.Local, "Identify permitted! Done", refused)
	m.leader = 0
	m.play(ruleRefusal, admission.Serializable, "Identify permitted! Done", refused)
}

func TestAccountsChangeDuringARead(t *testing.T) {
	m := newMember(t)
	m.play(ruleAccounts, admission.Local, "Identify do* Identify Done", nil)
	m.enableAuth()
	m.play(ruleAccounts, admission.Local, "Identify permitted do* Identify permitted! Done", errorOf("permitted"))
	m.play(ruleAccounts, admission.Local, "Identify* permitted do! Identify permitted* Done", errorOf("do"))
	m.play(ruleAccounts, admission.Serializable, "Identify permitted!* Identify permitted do Done", nil)
}

func errorOf(step string) error { return errors.New("error of " + step) }

// member has the accounts that the steps of a read depend on.
type member struct {
	admission.Member // a read needs only Leader
	t                *testing.T
	state            *statemachine.Machine
	leader           ids.ID
}

func (m *member) Leader() ids.ID { return m.leader }

func newMember(t *testing.T) *member {
	cfg := statemachine.Config{Logger: quiet, Database: backend.Config{
		Path: filepath.Join(t.TempDir(), "db"), MmapSize: 1 << 20, Manual: true, UnsafeNoFsync: true, Logger: quiet,
	}}
	db, err := cfg.OpenDatabase()
	require.NoError(t, err)
	state, err := statemachine.Open(cfg, db, nil)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, state.Close()) })
	return &member{t: t, state: state, leader: 1}
}

// apply applies a request of root.
func (m *member) apply(r *pb.InternalRaftRequest) {
	index := m.state.Applied().Index + 1
	r.Header = &pb.RequestHeader{ID: index, Username: auth.Root, AuthRevision: m.state.Accounts().Revision()}
	data, err := r.MarshalVTStrict()
	require.NoError(m.t, err)
	out, err := m.state.Apply(&raftpb.Entry{Term: 1, Index: index, Data: data})
	require.NoError(m.t, errors.Join(err, out.Result.Err))
}

func (m *member) enableAuth() {
	m.apply(&pb.InternalRaftRequest{AuthUserAdd: &pb.AuthUserAddRequest{Name: auth.Root, Options: &authpb.UserAddOptions{NoPassword: true}}})
	m.apply(&pb.InternalRaftRequest{AuthUserGrantRole: &pb.AuthUserGrantRoleRequest{User: auth.Root, Role: auth.Root}})
	m.apply(&pb.InternalRaftRequest{AuthEnable: &pb.AuthEnableRequest{}})
}

// play checks that a read takes the steps of script, and ends with want. A step with ! fails. During a
// step with * the accounts change.
func (m *member) play(rule string, needs admission.Freshness, script string, want error) {
	s := explain.Begin(m.t)
	s.Tell(lang.Text{EN: "a %s read; authentication is on: %t; a leader is known: %t", ZH: "%s讀取；已啟用認證：%t；知道Leader是誰：%t"},
		[]string{"Local", "Serializable", "Linearizable"}[needs], m.state.Accounts().Enabled(), m.leader != 0)
	take := func(name string) (err error) {
		var next string
		next, script, _ = strings.Cut(script, " ")
		expect(s, rule, lang.Text{EN: "next step", ZH: "下一步"}, strings.TrimRight(next, "!*"), name)
		if strings.Contains(next, "!") {
			err = errorOf(name)
		}
		s.Tell("%s → %v", name, err)
		if strings.Contains(next, "*") {
			s.Tell(lang.Text{EN: "  meanwhile the accounts change", ZH: "  這段期間帳號有變動"})
			m.apply(&pb.InternalRaftRequest{AuthRoleAdd: &pb.AuthRoleAddRequest{Name: fmt.Sprint(m.state.Applied().Index)}})
		}
		return err
	}
	user := &auth.Info{Username: "ann"}
	permitted := func(who *auth.Info) error {
		expect(s, ruleOrder, lang.Text{EN: "argument of permitted", ZH: "permitted的引數"}, user, who)
		return take("permitted")
	}
	r, step := (&admission.Control{Log: quiet, Member: m, State: m.state}).Read(needs)
	for step.Do != admission.Done {
		switch step.Do {
		case admission.CatchUp:
			step = r.CaughtUp(take("CatchUp"))
		case admission.Identify:
			step = r.Identified(user, take("Identify"), permitted, func() error { return take("do") })
		default:
			_ = take(step.Do.String()) // no script has this step, so the test fails
		}
	}
	expect(s, rule, lang.Text{EN: "next step", ZH: "下一步"}, strings.TrimRight(strings.Fields(script)[0], "!*"), "Done")
	expect(s, rule, "Step.Err", want, step.Err)
}
