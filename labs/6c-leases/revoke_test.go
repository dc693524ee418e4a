package leases

import (
	"fmt"
	"testing"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/lease"

	"github.com/stretchr/testify/require"
)

var (
	errorLabel       = lang.Text{EN: "error", ZH: "錯誤"}
	deletedKeysLabel = lang.Text{EN: "keys of each ended transaction", ZH: "每個交易刪除的鍵（只算呼叫了End的交易）"}
	lockedLabel      = lang.Text{EN: "the backend is still locked", ZH: "backend還沒解鎖"}
)

// Each revocation is one transaction, which deletes the lease's record and its keys in ascending order. The lease
// must be gone from memory before the transaction ends. Lease 1 has four keys and lease -3 has none. Key b belongs to
// lease 2, so it stays until that lease is revoked. None of the leases has expired, because a client may revoke early.
func TestKeysAndLeaseAreDeletedTogether(t *testing.T) {
	play(t, func(m *member) {
		m.promote()
		m.grant(1, 10, "d", "a", "e", "c")
		m.grant(2, 10, "b")
		m.grant(-3, 10)
		for _, id := range []lease.ID{1, -3} {
			m.disk.before["end"] = func() {
				label := lang.Text{EN: "the lease is forgotten before End", ZH: "呼叫End之前，已經刪除了記憶體中的租約"}
				expect(m, ruleTogether, label, true, m.Lookup(id) == nil)
			}
			expect(m, ruleTogether, errorLabel, nil, m.revoke(id))
		}

		expect(m, ruleTogether, deletedKeysLabel, "[[a c d e] []]", m.disk.keys)
		expect(m, ruleTogether, lang.Text{EN: "deleted records", ZH: "刪除的記錄"}, "[1 -3]", m.disk.records)

		m.tell(lang.Text{EN: "lease 2 gets 1,500 more keys", ZH: "租約2又綁定了1500個鍵"})
		for i := range 1500 {
			require.NoError(m.T, m.Assign(fmt.Append(nil, i), 2))
		}
		expect(m, ruleTogether, errorLabel, nil, m.revoke(2))
		label := lang.Text{EN: "keys deleted in the next transaction", ZH: "下一個交易刪除的鍵的個數"}
		expect(m, ruleTogether, label, 1501, len(m.disk.keys[2]))
	})
}

// The lease changes while Revoke waits for its transaction to begin. Revoke must act on the lease as it is afterward.
func TestRevokeSeesChangesBeforeItsTransaction(t *testing.T) {
	for _, keys := range []struct{ before, after []string }{
		{before: []string{"a", "b"}, after: []string{"b", "c"}},
		{before: []string{"a"}},
		{after: []string{"c"}},
	} {
		play(t, func(m *member) {
			m.grant(1, 10, keys.before...)
			m.disk.before["begin"] = func() {
				m.tell(lang.Text{
					EN: "while beginDelete waits, another transaction changes the lease's keys to %v",
					ZH: "beginDelete等待期間，另一個交易把租約綁定的鍵改成了%v",
				}, keys.after)
				require.NoError(m.T, m.Assign([]byte("a"), lease.NoLease))
				for _, key := range keys.after {
					require.NoError(m.T, m.Assign([]byte(key), 1))
				}
			}
			expect(m, ruleKeys, errorLabel, nil, m.revoke(1))
			expect(m, ruleKeys, deletedKeysLabel, [][]string{keys.after}, m.disk.keys)
		})
	}

	play(t, func(m *member) {
		m.grant(2, 10, "e")
		m.disk.before["begin"] = func() {
			m.tell(lang.Text{
				EN: "while beginDelete waits, another call revokes the lease",
				ZH: "beginDelete等待期間，另一次Revoke呼叫撤銷了這個租約",
			})
			require.NoError(m.T, m.Revoke(2))
		}
		expect(m, ruleKeys, errorLabel, lease.ErrLeaseNotFound, m.revoke(2))
		expect(m, ruleAbort, lockedLabel, false, m.disk.locked)
		expect(m, ruleAbort, deletedKeysLabel, "[[e]]", m.disk.keys)
	})
}

// If deleting the second key panics, the panic must reach the caller of Revoke, and the backend must be unlocked. The
// lease must keep its keys and its record.
func TestAFailedRevocationChangesNothing(t *testing.T) {
	play(t, func(m *member) {
		const broken = "DeleteRange panics"
		m.grant(1, 10, "a", "b")
		m.disk.before["delete b"] = func() { panic(broken) }
		defer func() {
			found := recover()
			if found != nil && found != broken {
				panic(found)
			}
			m.tell(lang.Text{EN: "DeleteRange panics at key b", ZH: "刪除鍵b時，DeleteRange發生panic"})
			label := lang.Text{EN: "the panic that the caller sees", ZH: "呼叫者看到的panic"}
			expect(m, ruleAbort, label, broken, found)
			expect(m, ruleAbort, lockedLabel, false, m.disk.locked)
			expect(m, ruleAbort, lang.Text{EN: "ended transactions", ZH: "呼叫了End的交易個數"}, 0, len(m.disk.keys))
			expect(m, ruleAbort, lang.Text{EN: "keys of the lease", ZH: "租約的鍵"}, "[a b]", m.Keys(1))
			expect(m, ruleAbort, lang.Text{EN: "deleted records", ZH: "刪除的記錄"}, "[]", m.disk.records)
		}()

		_ = m.revoke(1)
	})
}

func TestALeaseIsRevokedOnce(t *testing.T) {
	play(t, func(m *member) {
		m.grant(1, 10, "a", "b")
		expect(m, ruleOnce, errorLabel, nil, m.revoke(1))
		expect(m, ruleOnce, errorLabel, lease.ErrLeaseNotFound, m.revoke(1))
		expect(m, ruleOnce, lang.Text{EN: "transactions", ZH: "開始過的交易個數"}, 1, m.disk.begun)
	})
}
