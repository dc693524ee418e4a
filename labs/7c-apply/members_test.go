package applying

import (
	"log/slog"
	"math/rand/v2"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/apply"
	"insideetcd/ch07-server/apply/quota"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/seeds"
)

const quotaBytes = 1 << 20

// TestMembersAgree applies the same log to an empty database and to a full one. Members must agree even if their
// databases differ in size, so both must end up with the same keys.
func TestMembersAgree(t *testing.T) {
	seeds.Each(4, 1, func(seed uint64, _ int) {
		for _, c := range []struct {
			size int64
			rule string
		}{{0, ruleBranch}, {quotaBytes, ruleFull}} {
			m := newMember(t)
			m.Tell(lang.Text{
				EN: "%s; the database has %d of %d bytes",
				ZH: "%s；資料庫已有%d位元組，配額是%d位元組",
			}, seeds.Replay(seed), c.size, quotaBytes)
			m.play(rand.New(rand.NewPCG(seed, 74)), 40, c.size, c.rule)
		}
	})

	// Random runs may miss a bug that loses data or breaks a central rule, so also test for those directly.
	TestComparesChooseABranch(t)
	TestComparingAMissingKey(t)
	TestACompareChecksEveryKeyInItsInterval(t)
	TestNestedTransactions(t)
	TestAnEntryOverTheQuotaRaisesTheAlarm(t)
	TestWhatAlarmsRefuse(t)
}

// play applies random transactions through a guard that sees a database of the given size, and compares the
// keys' versions with a model. It returns how many transactions succeeded, and how many an alarm refused.
func (m *member) play(rnd *rand.Rand, entries int, size int64, rule string) (succeeded, refused int) {
	limit := quota.New(slog.New(slog.DiscardHandler), quotaBytes, func() int64 { return size }, nil)
	m.applier = apply.Guard(m.applier, m.alarms, limit, func() {})

	versions, active := map[string]int64{}, false
	// Every run has an alarm that is active at the entry alarmAt and is cleared right after it. At the other
	// entries, the alarm is active at random.
	alarmAt := rnd.IntN(entries - 1)
	for i := range entries {
		next := i == alarmAt || (i != alarmAt+1 && rnd.IntN(5) == 0)
		if next != active {
			active = next
			m.setAlarm(pb.AlarmType_NOSPACE, active)
		}

		key := []string{"a", "b"}[rnd.IntN(2)]
		n := versions[key] + rnd.Int64N(4)/3 // one compare in four fails
		m.Tell(lang.Text{
			EN: "if version(%s) = %d then put %[1]s else delete %[1]s",
			ZH: "如果version(%s) = %d，就put %[1]s，否則刪除%[1]s",
		}, key, n)
		m.apply(txn(ops{put(key)}, ops{del(key)}, versionIs(key, n)))

		cited := rule
		switch {
		case active:
			refused++
			cited = ruleAlarm
		case versions[key] == n:
			succeeded++
			versions[key]++
		default:
			delete(versions, key)
		}
		label := explain.Sprintf(lang.Text{EN: "version of %s", ZH: "%s的version"}, key)
		explain.Expect(m, cited, label, versions[key], m.version(key))
	}
	return succeeded, refused
}
