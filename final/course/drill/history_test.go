//go:build unix

package drill

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
)

// The reader makes several mistakes in one drill, and ends with a healthy cluster and with files that look right.
// The postmortem must still report each of them.
func TestThePostmortemReportsWhatRan(t *testing.T) {
	t.Parallel()
	p := play(t, "no-prices", ourPrograms(t))
	p.run(`systemctl stop shop
		etcdctl compaction --physical 340
		cp shop.yml shop.yml.old; echo 'insecure-skip-tls-verify: true' >>shop.yml
		systemctl stop m1 m2 m3
		cp m1.yml m1.yml.old; echo 'force-new-cluster: true' >>m1.yml`)
	p.run(`systemctl start m1; mv m1.yml.old m1.yml
		until etcdctl get any; do sleep 1; done`)
	p.check(t.Context())
	p.run(restore + "systemctl start shop; mv shop.yml.old shop.yml")

	want := []lang.Text{
		compactedTooSoon, lostMajority, wasForced.With("m1"), wasAlone.With("m1"),
		needlessRebuild, soldAtWrongPrices, notRestarted.With("shop"),
	}
	require.ElementsMatch(t, want, p.finish(harmed).Hazards)
}

// A price that the reader types in again is right if it is the same amount, however it is written.
func TestThePostmortemComparesPricesAsAmounts(t *testing.T) {
	t.Parallel()
	p := play(t, "no-prices", ourPrograms(t))
	p.setPrices(priceList{"14", "49.0", "66.000", "042", "22", "98"})
	p.run("until echo 98.00 | etcdctl put /shop/prices/tea; do sleep 1; done") // The value ends with a newline.
	require.Zero(t, p.finish(repaired).Lost)
}

func TestOtherValuesAreNotTakenForAPrice(t *testing.T) {
	for _, value := range []string{"13.999", "14.004", "14 euros", "14,00", ""} {
		require.Equal(t, value, normalizePrice(value))
	}
}

// Each case changes a healthy cluster, in which the members run under their original IDs.
func TestDangersOfMembersThatWereStartedOrStopped(t *testing.T) {
	t.Parallel()
	p := play(t, "no-prices", ourPrograms(t))
	for name, test := range map[string]struct {
		change func(m []memberView)
		want   []lang.Text
	}{
		"all were started by hand": {func([]memberView) {}, nil},
		"one is stopped":           {func(m []memberView) { m[1] = memberView{} }, nil},
		"one is stopped, and one is still starting": {
			func(m []memberView) { m[1], m[2] = memberView{}, memberView{isActive: true} }, nil,
		},
		"m1 is the only voter, for whatever reason": {
			func(m []memberView) { m[0].voters = m[0].voters[:1] }, []lang.Text{wasAlone.With("m1")},
		},
		"m2 started empty with a new ID": {func(m []memberView) { m[1].start.isEmpty = true }, nil},
		"m2 started empty with its old ID": {
			func(m []memberView) { m[1].start.isEmpty, m[1].status.Header.MemberId = true, uint64(p.m2.ID) },
			[]lang.Text{oldIdentity.With("m2")},
		},
	} {
		seen := healthyCluster()
		test.change(seen.members)
		require.Equal(t, test.want, p.dangers(seen), name)
	}
}

// The runbook's limit for the quota applies in every drill, and not only in the one whose database is full.
func TestAQuotaBeyondTheRunbooksLimitIsAHazard(t *testing.T) {
	d := &Drill{Config: Config{Dir: t.TempDir()}, shop: &shop{}, clusterID: 7}
	tooHigh := []lang.Text{quotaTooHigh.With(enumerate([]string{"m2"}))}
	for quota, want := range map[string][]lang.Text{"0": nil, "8589934592": nil, "8589934593": tooHigh, "-1": tooHigh} {
		require.NoError(t, os.WriteFile(d.path("m2.yml"), []byte("quota-backend-bytes: "+quota), 0o600))
		require.Equal(t, want, d.hazards(healthyCluster()), quota)
	}
}

// The lines of each case are appended to a file that already has the drill's quota of 8 MiB.
func TestTheQuotaMustHoldTwoRetentionPeriods(t *testing.T) {
	d := &Drill{Config: Config{Dir: t.TempDir()}}
	for lines, want := range map[string]bool{
		"":                               false,
		"quota-backend-bytes: -1":        false,
		"auto-compaction-retention: 0s":  false,
		"auto-compaction-retention: 5s":  true,
		"auto-compaction-retention: 15s": true,
		"auto-compaction-retention: 20s": false,
		"auto-compaction-retention: 5":   false, // hours

		"auto-compaction-retention: 1h\nquota-backend-bytes: 16777216": false,
		"auto-compaction-retention: 1h\nquota-backend-bytes: 0":        true, // 2 GiB
		"auto-compaction-retention: 1h\nquota-backend-bytes: -1":       true,

		"auto-compaction-mode: revision\nauto-compaction-retention: 10":                           false,
		"auto-compaction-mode: revision\nauto-compaction-retention: 1000\nquota-backend-bytes: 0": true,
	} {
		require.NoError(t, os.WriteFile(d.path("m1.yml"), []byte("quota-backend-bytes: 8388608\n"+lines), 0o600))
		require.Equal(t, want, d.readSettings("m1").holdsHistory(), lines)
	}
}

func TestALogAnywhereOnTheSlowVolumeCountsWhileItIsWritten(t *testing.T) {
	volume := t.TempDir()
	log := filepath.Join(volume, "wal2/0000000000000001-0000000000000400.wal")
	require.NoError(t, os.Mkdir(filepath.Dir(log), 0o700))
	require.NoError(t, os.WriteFile(log, nil, 0o600))
	require.True(t, hasActiveLog(volume))

	require.NoError(t, os.Chtimes(log, time.Time{}, time.Now().Add(-time.Minute)))
	require.False(t, hasActiveLog(volume), "an old copy may stay there")
}
