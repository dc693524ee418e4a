package reconfig

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/membership"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

var (
	expect = explain.Expect
	quiet  = slog.New(slog.DiscardHandler)
)

// A cluster is one member's view of the membership.
type cluster struct {
	*membership.RaftCluster
	*explain.Story
	tree v2store.Store
}

// clusterOf returns a cluster with one member for each letter, starting with ID 1. V is a voter and L is a
// learner. The letters v and l are a voter and a learner that have never started, and x is a member that was
// removed. Member 1 has the URL u1, and so on.
func clusterOf(t testing.TB, letters string) *cluster {
	c := &cluster{membership.NewCluster(quiet, ""), explain.Begin(t), v2store.New(membership.StoreClusterPrefix)}
	c.SetStore(c.tree)

	for i, letter := range letters {
		id := ids.ID(i + 1)
		if letter == 'x' {
			c.Tell(lang.Text{EN: "member %s was removed", ZH: "成員%s已被移除"}, id)
			_, err := c.tree.Create(membership.RemovedMemberStoreKey(id), false, "", false, v2store.TTLOptionSet{})
			require.NoError(t, err)
			continue
		}

		m := voter(id, "u"+id.String())
		m.IsLearner = letter == 'L' || letter == 'l'
		c.AddMember(m)
		if letter == 'V' || letter == 'L' {
			c.start(id)
		}
	}

	require.NoError(t, c.Recover(nil))
	c.Tell(lang.Text{EN: "members: %s", ZH: "成員列表：%s"}, show(c.Members()...))
	return c
}

func voter(id ids.ID, urls ...string) *membership.Member {
	return &membership.Member{ID: id, RaftAttributes: membership.RaftAttributes{PeerURLs: urls}}
}

func learner(id ids.ID, urls ...string) *membership.Member {
	m := voter(id, urls...)
	m.IsLearner = true
	return m
}

// show formats members, as in "1[u1], 2[u2] learner unstarted".
func show(members ...*membership.Member) string {
	var all []string
	for _, m := range members {
		text := fmt.Sprintf("%s%v", m.ID, m.PeerURLs)
		if m.IsLearner {
			text += " learner"
		}
		if !m.IsStarted() {
			text += " unstarted"
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// A change is a configuration change, together with its description for the story.
type change struct {
	raftpb.ConfChange
	text string
}

func add(m *membership.Member) change {
	return change{membership.AddConfChange(m), explain.Sprintf(lang.Text{EN: "add %s", ZH: "新增成員%s"}, show(m))}
}

func promote(id ids.ID) change {
	return change{membership.PromoteConfChange(id), explain.Sprintf(lang.Text{EN: "promote %s", ZH: "提升成員%s"}, id)}
}

func remove(id ids.ID) change {
	return change{membership.RemoveConfChange(id), explain.Sprintf(lang.Text{EN: "remove %s", ZH: "移除成員%s"}, id)}
}

// update builds an update without calling UpdateConfChange, which students write in a task of its own.
func update(m *membership.Member) change {
	cc := membership.AddConfChange(m)
	cc.Type = raftpb.ConfChangeUpdateNode
	return change{cc, explain.Sprintf(lang.Text{
		EN: "update %s to %+v",
		ZH: "把成員%s更新為%+v",
	}, m.ID, m.RaftAttributes)}
}

// proposeURLs calls UpdateConfChange, and returns the member that is encoded in the change's Context field.
func (c *cluster) proposeURLs(id ids.ID, urls ...string) *membership.Member {
	c.Tell(lang.Text{EN: "a client gives %s the URLs %v", ZH: "客戶端要把成員%s的URL改成%v"}, id, urls)
	cc := c.UpdateConfChange(id, urls)

	m := new(membership.Member)
	err := json.Unmarshal(cc.Context, m)
	expect(c, ruleUpdate, lang.Text{EN: "error from decoding the context", ZH: "解碼Context時的錯誤"}, nil, err)

	label := lang.Text{EN: "Type, NodeID and the ID in the context", ZH: "提案的Type、NodeID，以及Context中的ID"}
	want := []any{raftpb.ConfChangeUpdateNode, id, id}
	got := []any{cc.Type, ids.ID(cc.NodeID), m.ID}
	expect(c, ruleUpdate, label, want, got)
	return m
}

func (c *cluster) validate(ch change) error {
	c.Tell(lang.Text{EN: "validate: %s", ZH: "檢查是否有效：%s"}, ch.text)
	return c.ValidateConfigurationChange(ch.ConfChange)
}

// apply applies a change, and checks that Apply has released the cluster's lock.
func (c *cluster) apply(ch change) (err error) {
	c.Tell(lang.Text{EN: "apply: %s", ZH: "套用：%s"}, ch.text)
	call := explain.Go(func() {
		// The provided methods panic if they are called for the wrong kind of change.
		defer func() {
			found := recover()
			if strings.HasPrefix(fmt.Sprint(found), "membership:") {
				err = fmt.Errorf("panic: %v", found)
			} else if found != nil {
				panic(found)
			}
		}()
		err = c.Apply(ch.ConfChange)
		c.ID() // blocks if the cluster is still locked
	})
	expect(c, ruleLock, lang.Text{EN: "the cluster stays locked", ZH: "c.mu一直沒有解鎖"}, false, call.Blocked())
	return err
}

// start marks a member as started by publishing its name.
func (c *cluster) start(id ids.ID) {
	require.NoError(c.T, c.UpdateAttributes(id, membership.Attributes{Name: "m" + id.String()}))
}

// restart simulates a restart by reloading the members from the v2 tree.
func (c *cluster) restart() {
	c.Tell(lang.Text{EN: "a restart reads the v2 tree", ZH: "重啟，從v2樹讀回成員列表"})
	require.NoError(c.T, c.Recover(nil))
}

// cause returns the innermost error, so that a solution is free to wrap its errors.
func cause(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}
