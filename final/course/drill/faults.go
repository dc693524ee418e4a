package drill

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
	"insideetcd/final/localcluster"
)

// A fault is the cause of an incident.
type fault struct {
	strike   func(*Drill, context.Context) error
	settings []setting // for all members, in addition to the usual ones
	usesTLS  bool
}

// faults holds the cause of each incident, by the incident's name.
var faults = map[string]fault{
	"writes-fail":     {strike: (*Drill).fillDatabase, settings: []setting{{"quota-backend-bytes", "8388608"}}},
	"member-down":     {strike: (*Drill).loseOneDisk},
	"blackout":        {strike: (*Drill).cutPower},
	"no-leader":       {strike: (*Drill).loseTwoDisks},
	"all-down":        {strike: (*Drill).loseAllDisks},
	"no-prices":       {strike: (*Drill).deletePrices},
	"cannot-connect":  {strike: (*Drill).expireCertificates, usesTLS: true},
	"wrong-price":     {strike: (*Drill).flipBit, settings: []setting{{"snapshot-count", "1000"}}},
	"missing-service": {strike: (*Drill).loseLease},
}

// destroy kills members and empties their disks.
func destroy(members ...*localcluster.Member) (err error) {
	for _, m := range members {
		m.Kill()
		err = errors.Join(err, emptyDirectory(m.Dir))
	}
	return err
}

// makeLeader transfers the leadership to a member, so that an incident unfolds in the same way every time.
func (d *Drill) makeLeader(ctx context.Context, leader *localcluster.Member) error {
	if err := leader.Healthy(ctx); err != nil {
		return err
	}
	return poll(ctx, leader.Name+" to become the leader", func() bool {
		ctx, cancel := context.WithTimeout(ctx, 3*callTimeout) // if a transfer fails, the call never returns
		defer cancel()
		for _, m := range d.cluster.Members() {
			if m != leader && m.Leads(ctx) {
				_ = withClient(m, func(c *clientv3.Client) error { // after an error, poll tries again
					_, err := c.MoveLeader(ctx, uint64(leader.ID))
					return err
				})
			}
		}
		return leader.Leads(ctx)
	})
}

func (d *Drill) loseOneDisk(ctx context.Context) error {
	if err := d.makeLeader(ctx, d.m1); err != nil {
		return err
	}
	d.emptied[d.m2.Name] = d.m2.ID
	return destroy(d.m2)
}

func (d *Drill) loseTwoDisks(context.Context) error {
	d.emptied[d.m1.Name], d.emptied[d.m2.Name] = d.m1.ID, d.m2.ID
	return destroy(d.m1, d.m2)
}

func (d *Drill) loseAllDisks(context.Context) error {
	d.unavoidable = map[string]bool{} // everything that was written after the backup
	for _, product := range products {
		d.unavoidable[pricePrefix+product] = true
	}
	for number := range int64(ordersToday) {
		d.unavoidable[orderKey(ordersYesterday+number+1)] = true
	}
	return destroy(d.m1, d.m2, d.m3)
}

// fillDatabase runs a job that overwrites one large key again and again, until the quota is reached. The job then
// continues at a slower pace.
func (d *Drill) fillDatabase(ctx context.Context) error {
	report := strings.Repeat("sales are up. ", 7000)
	writeReport := func(ctx context.Context) error {
		return withClient(d.m1, func(c *clientv3.Client) error {
			_, err := c.Put(ctx, "/reports/sales", report)
			return err
		})
	}

	// At this pace, the reader has ten minutes to check a repair before the database is nearly full again.
	d.meanwhile = func(ctx context.Context) {
		for sleep(ctx, 10*time.Second) {
			_ = writeReport(ctx) // like the shop, the job fails while the alarm is active
		}
	}
	for sleep(ctx, 10*time.Millisecond) { // etcd notices the growth only when it commits a batch of writes
		if err := writeReport(ctx); errors.Is(err, rpctypes.ErrNoSpace) {
			return nil
		}
	}
	return ctx.Err()
}

// deletePrices deletes the prices, and then lets other programs write, so that the deletion is not the latest change.
func (d *Drill) deletePrices(ctx context.Context) error {
	return withClient(d.m1, func(c *clientv3.Client) error {
		if _, err := c.Delete(ctx, pricePrefix, clientv3.WithPrefix()); err != nil {
			return err
		}
		return countVisits(ctx, c, 37)
	})
}

func countVisits(ctx context.Context, c *clientv3.Client, visits int) error {
	return concurrently(visits, func() error {
		_, err := c.Put(ctx, "/stats/last-visit", time.Now().Format(time.TimeOnly))
		return err
	})
}

// cutPower kills all members, damages a record in the write-ahead log of m2, and starts them again.
func (d *Drill) cutPower(ctx context.Context) error {
	for _, m := range d.cluster.Members() {
		m.Kill()
	}
	d.emptied[d.m2.Name] = d.m2.ID

	key := orderKey(ordersYesterday + ordersToday/2)
	if err := damage(d.m2, "wal/*.wal", key, strings.Repeat("?", len(key))); err != nil {
		return err
	}
	if err := errors.Join(d.m1.Start(), d.m2.Start(), d.m3.Start()); err != nil {
		return err
	}
	return poll(ctx, "m2 to fail", func() bool { return d.m2.State() == localcluster.Ended && d.m1.Health(ctx) == nil })
}

// flipBit changes one bit of a price in the database of m1, and makes m1 the leader.
func (d *Drill) flipBit(ctx context.Context) error {
	// A leader keeps the last 5,000 entries of its log. As in any cluster that has been running for a while, there
	// must be more than that, so that a new member starts from a copy of the leader's database.
	err := withClient(d.m2, func(c *clientv3.Client) error { return countVisits(ctx, c, 6000) })
	if err != nil {
		return err
	}

	// In the database, a value follows its length, which tells the price from the orders that mention it.
	d.m1.Stop()
	d.damaged = d.m1.ID
	if err := damage(d.m1, "snap/db", "\x0598.00", "\x0518.00"); err != nil {
		return err
	}
	if err := d.m1.Start(); err != nil {
		return err
	}
	return d.makeLeader(ctx, d.m1)
}

// damage replaces some bytes in the first of a stopped member's files that matches the pattern.
func damage(m *localcluster.Member, pattern, good, bad string) error {
	files, _ := filepath.Glob(filepath.Join(m.Dir, "member", pattern))
	if len(files) == 0 {
		return fmt.Errorf("%s has no file %s", m.Name, pattern)
	}
	data, err := os.ReadFile(files[0])
	if err != nil {
		return err
	}
	if !bytes.Contains(data, []byte(good)) {
		return fmt.Errorf("%s does not contain %q", files[0], good)
	}
	return os.WriteFile(files[0], bytes.ReplaceAll(data, []byte(good), []byte(bad)), 0o600)
}

// expireCertificates also restarts the shop, because a certificate is checked only when a connection is opened.
func (d *Drill) expireCertificates(context.Context) error {
	for _, m := range d.cluster.Members() {
		if err := d.cluster.IssueCertificate(m, -9*time.Hour); err != nil {
			return err
		}
	}
	d.shop.Stop()
	return d.shop.Start()
}
