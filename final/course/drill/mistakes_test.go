//go:build unix

package drill

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/final/course/drill/incident"
)

// todaysWrites counts the new prices and the orders that came after the backup.
const todaysWrites = 6 + ordersToday

var (
	m1IsDown      = symptoms[0].text.With("m1")
	alarmIsActive = lang.Text{EN: "There is an alarm, reported by m1, m2 and m3.", ZH: "m1、m2和m3報告叢集有未解除的警報。"}

	restore      = incident.Find("all-down").Solution()
	plainRestore = strings.Replace(restore, `--bump-revision "$(cat $REBUILD.bump)" --mark-compacted`, "", 1)

	// rebuild follows the runbook to rebuild the cluster from the data of m3.
	rebuild = incident.Find("no-leader").Solution()
)

// replace returns the runbook's commands that replace a member.
func replace(name string) string {
	return strings.NewReplacer("m2", name, name, "m2").Replace(incident.Find("member-down").Solution())
}

// force makes a member a cluster of its own, removes the setting again, and adds the other two as new members.
func (p player) force(name string, others ...string) {
	p.t.Helper()
	p.run(`. ./` + name + `.env
		systemctl stop m1 m2 m3
		echo 'force-new-cluster: true' >>$CONFIG
		systemctl start $UNIT
		until etcdctl --endpoints $ME endpoint health; do sleep 1; done
		sed -i.old '/^force-new-cluster/d' $CONFIG`)
	p.grow(name, others...)
}

// grow adds the others as new members to a cluster that consists of the named member.
func (p player) grow(name string, others ...string) {
	p.t.Helper()
	for _, other := range others {
		p.run(`. ./` + name + `.env; FORCED=$ME; . ./` + other + `.env
			rm -rf $DATA/member
			until etcdctl --endpoints $FORCED member add $NAME --peer-urls $PEER --learner >added; do sleep 1; done
			cp $CONFIG whole.yml
			sed -n 's/^ETCD_INITIAL_CLUSTER=/initial-cluster: /p' added >>$CONFIG
			systemctl start $UNIT
			ID=$(etcdctl --endpoints $FORCED member list | grep "$PEER," | cut -d, -f1)
			until etcdctl --endpoints $FORCED member promote $ID; do sleep 1; done
			mv whole.yml $CONFIG`)
	}
}

// raiseQuota appends a quota and further settings to the file of each member, and restarts them one at a time. It
// then clears the alarm.
func (p player) raiseQuota(quota, settings string) {
	p.t.Helper()
	p.run(`for m in m1 m2 m3; do
			. ./$m.env
			printf 'quota-backend-bytes: ` + quota + `\n` + settings + `' >>$CONFIG
			systemctl restart $UNIT
			until etcdctl --endpoints $ME get any; do sleep 1; done
		done
		until etcdctl alarm disarm; do sleep 1; done`)
}

// setPrices writes a price for each product, and waits until the shop has taken an order at one of them.
func (p player) setPrices(prices priceList) {
	p.t.Helper()
	var patterns string
	for i, product := range products {
		p.run("until etcdctl put " + pricePrefix + product + " " + prices[i] + "; do sleep 1; done")
		patterns += " -e '" + product + " for " + prices[i] + "$'"
	}
	p.run("until grep" + patterns + " shop.log; do sleep 1; done")
}

var madeUp = priceList{"1.00", "2.00", "3.00", "4.00", "5.00", "6.00"}

const keepAnHour = `auto-compaction-mode: periodic\nauto-compaction-retention: 1h\n`

// mistakes lists repairs that are tempting or careless, and checks what the drill makes of each.
var mistakes = []struct {
	drill, name string
	play        func(*testing.T, player)
}{
	{"writes-fail", "disarming the alarm is not enough", func(_ *testing.T, p player) {
		p.run("etcdctl --endpoints $M1 del /reports/sales; etcdctl --endpoints $M1 alarm disarm")
		p.staysOpen()
	}},
	{"writes-fail", "without automatic compaction, the job fills the database again", func(_ *testing.T, p player) {
		p.run(strings.Replace(p.Incident.Solution(), "retention: 5s", "retention: 0", 1))
		p.await(jobIsBack)
		p.await(alarmIsActive)
		p.staysOpen()
	}},
	{"writes-fail", "removing the quota is reported", func(t *testing.T, p player) {
		p.run("sed -i.old '/^quota/d' m1.yml m2.yml; echo 'quota-backend-bytes: -1' >>m2.yml")

		// m3 gets a higher quota too, but it would also compact its history.
		p.run("sed -i.old 's/8388608/2000000000/' m3.yml; echo 'auto-compaction-retention: 1h' >>m3.yml")
		p.run("systemctl restart m1 m2 m3; until etcdctl alarm disarm; do sleep 1; done")
		want := fillsAgain.With(enumerate([]string{"m1", "m2"}))
		unlimited := quotaTooHigh.With(enumerate([]string{"m2"}))
		require.Equal(t, []lang.Text{lostMajority, want, unlimited}, p.finish(harmed).Hazards)
	}},
	{"writes-fail", "turning the quota off is reported, even with compaction", func(t *testing.T, p player) {
		p.raiseQuota("-1", keepAnHour)
		want := quotaTooHigh.With(enumerate([]string{"m1", "m2", "m3"}))
		require.Equal(t, []lang.Text{want}, p.finish(harmed).Hazards)
	}},
	{"writes-fail", "compaction that is only in the files is reported", func(t *testing.T, p player) {
		p.raiseQuota("33554432", "")
		p.run("echo 'auto-compaction-retention: 5s' | tee -a m1.yml m2.yml m3.yml")
		want := notRestarted.With(enumerate([]string{"m1", "m2", "m3"}))
		require.Equal(t, []lang.Text{want}, p.finish(harmed).Hazards)
	}},
	{"writes-fail", "a retention that the quota cannot hold is reported", func(t *testing.T, p player) {
		p.run(`etcdctl compaction --physical $(etcdctl get any -w fields | sed -n 's/^"Revision" : //p')`)
		p.raiseQuota("16777216", keepAnHour)
		want := fillsAgain.With(enumerate([]string{"m1", "m2", "m3"}))
		require.Equal(t, []lang.Text{want}, p.finish(harmed).Hazards)
	}},
	{"writes-fail", "a long retention is fine with a quota that holds it", func(_ *testing.T, p player) {
		p.raiseQuota("8589934592", keepAnHour)
		p.finish(repaired)
	}},
	{"writes-fail", "restarting all members together is reported", func(t *testing.T, p player) {
		p.run(strings.Replace(p.Incident.Solution(), "restart $UNIT", "restart m1 m2 m3", 1))
		require.Equal(t, []lang.Text{lostMajority}, p.finish(harmed).Hazards)
	}},
	{"writes-fail", "deleted orders count as lost", func(t *testing.T, p player) {
		p.run("etcdctl --endpoints $M1 del /shop/orders/0000 --prefix\n" + p.Incident.Solution())
		require.Equal(t, 99, p.finish(harmed).Avoidable)
	}},

	{"member-down", "an empty member does not start under its old ID", func(t *testing.T, p player) {
		p.run("systemctl start m2 || true")
		p.staysOpen()
		require.Equal(t, "m2       failed\n", p.run("systemctl status m2"))
	}},
	{"member-down", "forcing it back in is reported, even if it is replaced later", func(t *testing.T, p player) {
		p.run("echo 'unsafe-rejoin-empty: true' >>m2.yml; systemctl restart m1 m3")

		// A member that joins asks its peers only once, and exits if they are not listening yet.
		p.run("until etcdctl --endpoints $M1,$M3 endpoint health; do sleep 1; done")
		p.run("systemctl start m2 || { tail m2.log; false; }")
		p.await(serviceIsBack)
		p.run(p.Incident.Solution())
		require.Equal(t, []lang.Text{lostMajority, oldIdentity.With("m2")}, p.finish(harmed).Hazards)
	}},
	{"member-down", "forcing a new cluster is reported after the setting is gone", func(t *testing.T, p player) {
		p.force("m1", "m2", "m3")
		require.Subset(t, p.finish(harmed).Hazards, []lang.Text{lostMajority, wasForced.With("m1")})
	}},
	{"member-down", "two clusters are reported, even if they lose no write", func(t *testing.T, p player) {
		p.run(`systemctl stop shop m1 m3
			cp m1.yml m1.yml.old; cp m3.yml m3.yml.old
			echo 'force-new-cluster: true' | tee -a m1.yml m3.yml
			systemctl start m1 m3`)
		bothLead := func() bool {
			lanes := p.Report().Lanes
			return strings.HasPrefix(lanes[0].Detail.EN, "leader") && strings.HasPrefix(lanes[2].Detail.EN, "leader")
		}
		require.Eventually(t, bothLead, timeout, checkInterval)
		p.run("mv m1.yml.old m1.yml; mv m3.yml.old m3.yml") // only now have both surely read their settings

		p.run(rebuild + "systemctl start shop")
		require.Contains(t, p.finish(harmed).Hazards, wasSplit.With(enumerate([]string{"m1", "m3"})))
	}},
	{"member-down", "adding before removing is refused", func(t *testing.T, p player) {
		require.Contains(t, p.run("! etcdctl --endpoints $M1 member add m4 --peer-urls http://127.0.0.1:1"), "unhealthy")
		p.staysOpen()
	}},

	{"sluggish", "moving the leadership is no repair", func(t *testing.T, p player) {
		require.NoError(t, p.makeLeader(t.Context(), p.m2))
		p.staysOpen()
		p.awaitElections()
	}},
	{"sluggish", "a restart is no repair", func(_ *testing.T, p player) {
		p.run("systemctl restart m1")
		p.staysOpen()
		p.awaitElections()
	}},
	{"sluggish", "the member does not start without its log", func(_ *testing.T, p player) {
		p.run("sed -i.old '/^wal-dir/d' m1.yml; systemctl restart m1 || true")
		p.staysOpen()
		p.await(m1IsDown)
	}},
	{"sluggish", "another folder on the same volume is no repair", func(_ *testing.T, p player) {
		p.run("systemctl stop m1; mv mnt/nfs/wal mnt/nfs/wal2; sed -i.old 's|nfs/wal|nfs/wal2|' m1.yml")
		p.run("systemctl start m1")
		p.await(keepsStalling)
		p.staysOpen()
	}},
	{"sluggish", "starting over with an empty disk is reported", func(t *testing.T, p player) {
		p.run(`systemctl stop m1; rm -r m1.etcd/member; sed -i.old '/^wal-dir/d' m1.yml
			echo 'unsafe-rejoin-empty: true' >>m1.yml
			for m in m2 m3; do systemctl restart $m; done
			until etcdctl --endpoints $M2,$M3 endpoint health; do sleep 1; done
			systemctl start m1`)
		require.Contains(t, p.finish(harmed).Hazards, oldIdentity.With("m1"))
	}},

	{"no-leader", "restoring the backup loses today's writes", func(t *testing.T, p player) {
		p.run(restore)
		require.Equal(t, todaysWrites, p.finish(harmed).Avoidable)
	}},
	{"no-leader", "a forgotten force-new-cluster is reported", func(t *testing.T, p player) {
		p.run(p.Incident.Solution())
		p.await(serviceIsBack)
		p.run("echo 'force-new-cluster: true' >>m3.yml")
		require.Contains(t, p.finish(harmed).Hazards, stillForced.With("m3"))
	}},
	{"no-leader", "forcing the survivor is reported", func(t *testing.T, p player) {
		p.force("m3", "m1", "m2")
		require.Contains(t, p.finish(harmed).Hazards, wasForced.With("m3"))
	}},

	{"all-down", "a restore without a higher revision leaves the cache stale", func(t *testing.T, p player) {
		p.run(plainRestore)
		postmortem := p.finish(harmed)
		require.GreaterOrEqual(t, postmortem.Stale, todaysWrites)
		require.Zero(t, postmortem.Avoidable)
	}},
	{"all-down", "the drill waits for the reader to restart the shop", func(t *testing.T, p player) {
		p.run(plainRestore)
		p.await(serviceIsBack)
		isOver := func() bool { return p.Report().Postmortem != nil }
		require.Never(t, isOver, recoveryTime, checkInterval)

		p.run("systemctl restart shop")
		p.finish(repaired)
	}},
	{"all-down", "an empty cluster is no repair", func(_ *testing.T, p player) {
		p.run("sed -i.old 's/existing/new/' m?.yml; systemctl start m1 m2 m3")
		p.await(ordersMissing)
		p.staysOpen()
	}},
	{"all-down", "restoring one member and forcing it is reported", func(t *testing.T, p player) {
		p.run(strings.ReplaceAll(restore, "in m1 m2 m3", "in m1"))
		p.force("m1", "m2", "m3")
		require.Contains(t, p.finish(harmed).Hazards, wasForced.With("m1"))
	}},
	{"all-down", "a member that is restored alone is not said to be forced", func(t *testing.T, p player) {
		p.run(strings.NewReplacer("in m1 m2 m3", "in m1", "$CLUSTER", "$NAME=$PEER").Replace(restore))
		p.run("until etcdctl endpoint health; do sleep 1; done")
		p.check(t.Context())
		p.grow("m1", "m2", "m3")
		require.Equal(t, []lang.Text{wasAlone.With("m1")}, p.finish(harmed).Hazards)
	}},
	{"all-down", "made-up prices are reported, although today's are lost", func(t *testing.T, p player) {
		p.run(restore)
		p.setPrices(madeUp)
		require.Equal(t, []lang.Text{soldAtWrongPrices}, p.finish(harmed).Hazards)
	}},
	{"all-down", "today's prices may be typed in again", func(_ *testing.T, p player) {
		p.run(restore)
		p.setPrices(today)
		p.finish(repaired)
	}},
	{"all-down", "the backup's prices are excused, however they are written", func(_ *testing.T, p player) {
		p.run(restore)
		p.setPrices(priceList{"12", "45", "60", "38", "20", "88"})
		p.finish(repaired)
	}},
	{"all-down", "without the backup, nothing can be saved", func(t *testing.T, p player) {
		require.False(t, p.Report().IsHopeless)
		p.run(`rm -r "$PWD"`)
		require.True(t, p.await(hopeless).IsHopeless)
	}},

	{"no-prices", "compacting and restoring loses today's writes", func(t *testing.T, p player) {
		p.run("etcdctl --endpoints $M1 compaction 340\n" + restore)
		require.Equal(t, todaysWrites, p.finish(harmed).Avoidable)
	}},
	{"no-prices", "compacting is reported, even if the prices are typed in again", func(t *testing.T, p player) {
		p.run("etcdctl compaction --physical 340")
		p.check(t.Context())
		p.setPrices(today)
		require.Equal(t, []lang.Text{compactedTooSoon}, p.finish(harmed).Hazards)
	}},
	{"no-prices", "made-up prices count as lost", func(t *testing.T, p player) {
		p.setPrices(madeUp)
		require.Equal(t, len(products), p.finish(harmed).Avoidable)
	}},
	{"no-prices", "made-up prices are reported, even if they are corrected", func(t *testing.T, p player) {
		p.setPrices(madeUp)
		p.setPrices(today)
		require.Equal(t, []lang.Text{soldAtWrongPrices}, p.finish(harmed).Hazards)
	}},
	{"no-prices", "a rebuild is reported, even if it loses no write", func(t *testing.T, p player) {
		p.run("systemctl stop shop\n" + p.Incident.Solution() + "until etcdctl --endpoints $M3 get any; do sleep 1; done")
		p.run(rebuild + "systemctl start shop")
		require.Equal(t, []lang.Text{lostMajority, needlessRebuild}, p.finish(harmed).Hazards)
	}},

	{"cannot-connect", "turning off verification is no repair, and is reported", func(t *testing.T, p player) {
		p.run("sed -i.old 's/false/true/' shop.yml; systemctl restart shop")
		p.staysOpen()
		require.Equal(t, "taking orders", p.Report().Lanes[3].Detail.EN)

		p.run(p.Incident.Solution())
		require.Equal(t, []lang.Text{notVerifying}, p.finish(harmed).Hazards)
	}},
	{"cannot-connect", "verification that is on only in the file is reported", func(t *testing.T, p player) {
		p.run("sed -i.old 's/false/true/' shop.yml; systemctl restart shop\n" + p.Incident.Solution())
		p.run("mv shop.yml.old shop.yml")
		require.Equal(t, []lang.Text{notRestarted.With("shop")}, p.finish(harmed).Hazards)
	}},
	{"cannot-connect", "a rebuild is reported", func(t *testing.T, p player) {
		p.run(rebuild + p.Incident.Solution())
		require.Equal(t, []lang.Text{needlessRebuild}, p.finish(harmed).Hazards)
	}},
	{"cannot-connect", "the runbook allows stopping members that do not respond", func(_ *testing.T, p player) {
		p.run("for m in m1 m2 m3; do systemctl disable --now $m && cp -Rp $m.etcd/member $m-copy; done")
		p.run(p.Incident.Solution() + "systemctl start m1 m2 m3")
		p.finish(repaired)
	}},

	{"wrong-price", "replacing the good members spreads the wrong price", func(t *testing.T, p player) {
		p.run("until grep 'tea for 18' shop.log && grep 'tea for 98' shop.log; do sleep 1; done")
		for _, name := range []string{"m2", "m3"} {
			p.await(dataDiffers)
			p.run(replace(name))
		}
		require.Equal(t, 1, p.finish(harmed).Avoidable)
	}},
	{"wrong-price", "writing the price again only hides the damage", func(t *testing.T, p player) {
		p.run("etcdctl --endpoints $M2 put /shop/prices/tea 98.00")
		p.await(historyDiffers)
		p.staysOpen()

		// A compaction removes the damaged record, after which even the hashes agree.
		p.run(`etcdctl compaction --physical $(etcdctl get any -w fields | sed -n 's/^"Revision" : //p')`)
		require.Equal(t, []lang.Text{stillDamaged.With("m1")}, p.finish(harmed).Hazards)
	}},
	{"wrong-price", "forcing a good member is reported", func(t *testing.T, p player) {
		p.force("m2", "m1", "m3")
		require.Contains(t, p.finish(harmed).Hazards, wasForced.With("m2"))
	}},

	{"missing-service", "a restart helps only until the next outage", func(_ *testing.T, p player) {
		p.run("systemctl restart payments")
		p.await(vanishedAgain)
	}},
	{"missing-service", "a long TTL keeps a frozen service in the registry", func(_ *testing.T, p player) {
		p.run("sed -i.old 's/ttl = 3/ttl = 3600/' payments.go; systemctl restart payments")
		p.await(listedTooLong)
		p.staysOpen()
	}},
	{"missing-service", "a fix that is gone from the source is reported", func(t *testing.T, p player) {
		p.run(p.Incident.Solution() + "mv payments.go.old payments.go")
		require.Equal(t, []lang.Text{notRestarted.With("payments")}, p.finish(harmed).Hazards)
	}},
	{"missing-service", "restarting everything is reported", func(t *testing.T, p player) {
		p.run("systemctl restart m1 m2 m3\n" + p.Incident.Solution())
		require.Equal(t, []lang.Text{lostMajority}, p.finish(harmed).Hazards)
	}},
}

// A drill must not accept a careless repair as a good one. For example, it stays open if the repair does not work,
// and its postmortem reports writes that were lost needlessly. Each row of the mistakes table tries one repair and
// checks the outcome. A few rows try a repair that only resembles a mistake, and must be accepted.
func TestTemptingRepairs(t *testing.T) {
	testenv.Long(t)
	for _, mistake := range mistakes {
		t.Run(mistake.drill+"/"+mistake.name, func(t *testing.T) {
			t.Parallel()
			mistake.play(t, play(t, mistake.drill, ourPrograms(t)))
		})
	}
}
