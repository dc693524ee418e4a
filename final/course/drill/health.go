package drill

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/localcluster"
)

// An observation is what the three members said about themselves at one moment.
type observation struct{ members []memberView }

// A memberView is what one member said. The drill asks over the network, as a monitoring system would, so it
// also sees a member that was started by hand.
type memberView struct {
	name     string
	start    start // the latest start by systemctl before the member was asked
	isActive bool  // whether systemctl had its process running

	status *clientv3.StatusResponse // nil if the member did not respond
	voters []uint64                 // the IDs in its member list, except for those of learners
	size   int                      // the number of members in that list
	quota  float64                  // in bytes; negative if there is none
	data   map[string]string        // the shop's keys, or nil if the member did not serve a linearizable read
	hash   *clientv3.HashKVResponse // the hash of its history up to the same revision, or nil if that is unknown
}

// readTimeout limits the requests to a member that has returned its status. It is generous, because on a busy
// machine, listing all keys or all metrics takes much longer than one of the shop's orders.
const readTimeout = 5 * time.Second

// observe asks every member for its state, and reads the shop's keys from each at the same revision.
func (d *Drill) observe(ctx context.Context) observation {
	members := d.cluster.Members()
	views := make([]memberView, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		asking.Go(func() { views[i] = d.ask(ctx, m) })
	}
	asking.Wait()

	var revision int64 // the first member that responds chooses it
	for i, m := range members {
		if views[i].status == nil || views[i].status.Leader == 0 {
			continue
		}
		_ = withClient(m, func(c *clientv3.Client) error { // after an error, the fields stay nil
			ctx, cancel := context.WithTimeout(ctx, readTimeout)
			defer cancel()
			data, latest, err := readShop(ctx, c, revision)
			if err != nil {
				return err
			}
			views[i].data, revision = data, cmp.Or(revision, latest)
			views[i].hash, err = c.HashKV(ctx, m.ClientURL, revision)
			return err
		})
	}
	return observation{views}
}

// ask returns m's view, except for its data. After an error, the remaining fields stay zero.
func (d *Drill) ask(ctx context.Context, m *localcluster.Member) memberView {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	view := memberView{name: m.Name, start: d.lastStart(m.Name), isActive: m.State() == localcluster.Running}
	_ = withClient(m, func(c *clientv3.Client) error {
		probe, cancel := context.WithTimeout(ctx, callTimeout) // a member that is down must not delay the report
		defer cancel()
		status, err := c.Status(probe, m.ClientURL)
		if err != nil {
			return err
		}
		view.status = status

		list, err := c.MemberList(ctx, clientv3.WithSerializable())
		if err != nil {
			return err
		}
		view.size = len(list.Members)
		for _, member := range list.Members {
			if !member.IsLearner {
				view.voters = append(view.voters, member.ID)
			}
		}

		view.quota, err = m.Metric(ctx, "etcd_server_quota_backend_bytes")
		return err
	})
	return view
}

// nearlyFull is the fraction of the quota at which the alert EtcdDatabaseFilling fires.
const nearlyFull = 0.8

// symptoms lists what can be wrong with a member, from the most basic to the most subtle. Each test may assume
// that all members have passed the earlier ones. Like a monitoring system, the texts name only what is visible
// from outside. Their argument is the names of the members that fail the test.
var symptoms = []struct {
	has  func(m, first memberView) bool
	text lang.Text
}{
	{
		func(m, _ memberView) bool { return m.status == nil },
		lang.Text{EN: "There is no response from %s.", ZH: "%s沒有回應。"},
	},
	{
		func(m, _ memberView) bool { return m.status.Leader == 0 },
		lang.Text{EN: "There is no leader for %s.", ZH: "%s找不到Leader。"},
	},
	{
		func(m, _ memberView) bool { return m.status.IsLearner },
		lang.Text{EN: "%s is still a learner, and has no vote.", ZH: "%s還是Learner，沒有投票權。"},
	},
	{
		func(m, _ memberView) bool { return m.size != 3 },
		lang.Text{EN: "A list of exactly three members could not be read from %s.", ZH: "沒能從%s讀到恰好三個成員的名單。"},
	},
	{
		func(m, first memberView) bool {
			return m.status.Header.ClusterId != first.status.Header.ClusterId || m.status.Leader != first.status.Leader
		},
		lang.Text{EN: "m1 does not have the same leader as %s.", ZH: "m1和%s追隨的不是同一個Leader。"},
	},
	{
		func(m, _ memberView) bool { return len(m.status.Errors) > 0 },
		lang.Text{EN: "There is an alarm, reported by %s.", ZH: "%s報告叢集有未解除的警報。"},
	},
	{
		func(m, _ memberView) bool { return m.data == nil || m.quota == 0 },
		lang.Text{EN: "Reads fail on %s.", ZH: "向%s讀取失敗。"},
	},
	{
		func(m, _ memberView) bool { return m.quota > 0 && float64(m.status.DbSize) > nearlyFull*m.quota },
		lang.Text{EN: "The database is nearly full on %s.", ZH: "%s的資料庫快滿了。"},
	},
}

var (
	dataDiffers = lang.Text{
		EN: "The members are up, but the shop does not always read the same data.",
		ZH: "成員都在運行，但網店讀到的資料時對時錯。",
	}
	historyDiffers = lang.Text{
		EN: "The members return the same values now, but their databases still differ.",
		ZH: "各成員現在傳回的值相同了，但它們的資料庫仍不一致。",
	}
	ordersMissing = lang.Text{
		EN: "The cluster is up, but it has none of the shop's old orders.",
		ZH: "叢集在運行，但網店以前的訂單全都不見了。",
	}
	pricesMissing = lang.Text{
		EN: "The cluster is healthy, but the shop is missing prices.",
		ZH: "叢集是健康的，但網店還有商品查不到價格。",
	}
)

// problem describes the most basic thing that is wrong with the cluster, and returns false if nothing is.
func (o observation) problem() (lang.Text, bool) {
	first := o.members[0]
	for _, symptom := range symptoms {
		var names []string
		for _, m := range o.members {
			if symptom.has(m, first) {
				names = append(names, m.name)
			}
		}
		if names != nil {
			return symptom.text.With(enumerate(names)), true
		}
	}

	differs := func(m memberView) bool { return !maps.Equal(m.data, first.data) }
	hasNoPrice := func(product string) bool { return first.data[pricePrefix+product] == "" }
	switch {
	case slices.ContainsFunc(o.members, differs):
		return dataDiffers, true
	case slices.ContainsFunc(o.members, first.hasOtherHistory):
		return historyDiffers, true
	case !first.hasOldOrders():
		return ordersMissing, true
	case slices.ContainsFunc(products, hasNoPrice):
		return pricesMissing, true
	}
	return lang.Text{}, false
}

// leaders returns the names of the members that can commit writes, because a majority of the voters in their own
// member list follows them. There is more than one only if the cluster has been split.
func (o observation) leaders() (names []string) {
	for _, leader := range o.members {
		votes := 0
		for _, m := range o.members {
			if m.follows(leader) && slices.Contains(leader.voters, m.status.Header.MemberId) {
				votes++
			}
		}
		if votes > len(leader.voters)/2 {
			names = append(names, leader.name)
		}
	}
	return names
}

// follows reports whether m considers the given member, which may be m itself, its leader.
func (m memberView) follows(leader memberView) bool {
	if m.status == nil || leader.status == nil {
		return false
	}
	header := leader.status.Header
	return m.status.Header.ClusterId == header.ClusterId && m.status.Leader == header.MemberId
}

// enumerate lists names as in a sentence.
func enumerate(names []string) lang.Text {
	last := len(names) - 1
	if last == 0 {
		return lang.Text{EN: names[0], ZH: names[0]}
	}
	return lang.Text{
		EN: strings.Join(names[:last], ", ") + " and " + names[last],
		ZH: strings.Join(names[:last], "、") + "和" + names[last],
	}
}

// hasOtherHistory reports whether the hashes of two members prove that their databases differ.
func (m memberView) hasOtherHistory(other memberView) bool {
	canCompare := m.hash != nil && other.hash != nil && m.hash.CompactRevision == other.hash.CompactRevision
	return canCompare && m.hash.Hash != other.hash.Hash
}

// hasOldOrders reports whether the member has any of the orders that were taken before the incident.
func (m memberView) hasOldOrders() bool {
	for number := range int64(ordersYesterday + ordersToday) {
		if m.data[orderKey(number+1)] != "" {
			return true
		}
	}
	return false
}

// isHopeless reports whether the old orders are gone from every member and from every file in dir.
func (o observation) isHopeless(dir string) bool {
	mayHaveThem := func(m memberView) bool { return m.status != nil && (m.data == nil || m.hasOldOrders()) }
	if slices.ContainsFunc(o.members, mayHaveThem) {
		return false
	}

	found := false
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && filepath.Ext(path) != ".log" && mentionsOldOrders(path) {
			found = true
			return fs.SkipAll
		}
		return nil // skip what cannot be read
	})
	return !found
}

// mentionsOldOrders reports whether a file contains the key of one of the first 99 orders. Backups, databases and
// write-ahead logs all store keys as they are.
func mentionsOldOrders(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()

	head, _ := io.ReadAll(io.LimitReader(file, 16<<20))
	return bytes.Contains(head, []byte(orderPrefix+"0000"))
}
