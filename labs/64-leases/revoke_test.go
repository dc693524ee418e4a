package leases

import (
	"testing"

	"insideetcd/ch06-storage/lease"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

func TestKeysAndLeaseAreDeletedTogether(t *testing.T) {
	play(t, func(m *member) {
		m.grant(1, 10, "d", "a", "e", "c")
		m.grant(2, 10, "b")
		m.grant(3, 10)
		for _, id := range []lease.ID{1, 3} {
			m.disk.before["end"] = func() {
				expect(m, ruleTogether, "the lease is forgotten before End", true, m.Lookup(id) == nil)
			}
			expect(m, ruleTogether, "error", nil, m.revoke(id))
		}
		expect(m, ruleTogether, "keys of each ended transaction", "[[a c d e] []]", m.disk.keys)
		expect(m, ruleTogether, "deleted records", "[1 3]", m.disk.records)
	})
}

func TestAChangeRightBeforeTheTransaction(t *testing.T) {
	play(t, func(m *member) {
		m.grant(1, 10, "a", "b")
		m.disk.before["begin"] = func() {
			m.tell("while beginDelete waits, another transaction detaches a and attaches c")
			require.NoError(m.T, m.Assign([]byte("a"), lease.NoLease))
			require.NoError(m.T, m.Assign([]byte("c"), 1))
		}
		expect(m, ruleKeys, "error", nil, m.revoke(1))
		expect(m, ruleKeys, "keys of each ended transaction", "[[b c]]", m.disk.keys)

		m.grant(2, 10)
		m.disk.before["begin"] = func() {
			m.tell("while beginDelete waits, another call revokes the lease")
			require.NoError(m.T, m.Revoke(2))
		}
		expect(m, ruleKeys, "error", lease.ErrLeaseNotFound, m.revoke(2))
		expect(m, ruleAbort, "the backend is still locked", false, m.disk.locked)
	})
}

func TestAFailedRevocationChangesNothing(t *testing.T) {
	play(t, func(m *member) {
		const broken = "DeleteRange panics"
		m.grant(1, 10, "a", "b")
		m.disk.before["delete"] = func() { panic(broken) }
		defer func() {
			found := recover()
			if found != nil && found != broken {
				panic(found)
			}
			m.tell(broken)
			expect(m, ruleAbort, "the panic that the caller sees", broken, found)
			expect(m, ruleAbort, "the backend is still locked", false, m.disk.locked)
			expect(m, ruleAbort, "ended transactions", 0, len(m.disk.keys))
			expect(m, ruleAbort, "keys of the lease", "[a b]", m.Keys(1))
			expect(m, ruleAbort, "deleted records", "[]", m.disk.records)
		}()
		_ = m.revoke(1)
	})
}

func TestALeaseIsRevokedOnce(t *testing.T) {
	play(t, func(m *member) {
		before := revocations()
		m.grant(1, 10, "a", "b")
		expect(m, ruleOnce, "error", nil, m.revoke(1))
		expect(m, ruleOnce, "error", lease.ErrLeaseNotFound, m.revoke(1))
		expect(m, ruleOnce, "transactions", 1, m.disk.begun)
		expect(m, ruleOnce, "increase of revokedTotal", 1, revocations()-before)
	})
}

func revocations() float64 {
	families, _ := prometheus.DefaultGatherer.Gather() // errors of other metrics do not matter
	for _, f := range families {
		if f.GetName() == "etcd_debugging_lease_revoked_total" {
			return f.GetMetric()[0].GetCounter().GetValue()
		}
	}
	return 0
}
