package tickets

import (
	"context"
	"os"
	"os/exec"
	"testing"
	"testing/synctest"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/9a-tickets/office"
	"insideetcd/labs/internal/explain"

	"github.com/stretchr/testify/require"
)

// A comparison with the value of a missing key is always false, so an office that relies on one retries forever. To
// find that mistake, a student has to see what was read, what was compared, and which branch was taken.
func TestTheStoryShowsRequestsAndResponses(t *testing.T) {
	h := open(t)
	compareValue := func(o office.Office, ctx context.Context, _ office.Order) (int, error) {
		_, err := o.KV.Get(ctx, "last")
		require.NoError(t, err)
		_, err = o.KV.Txn(ctx).
			If(clientv3.Compare(clientv3.Value("last"), "=", "0")).
			Then(clientv3.OpPut("last", "1")).
			Else(clientv3.OpPut("other", "2"), clientv3.OpGet("other")).Commit()
		return 0, err
	}
	h.ask("Sell", compareValue, &visit{order: order("ann", 1)})

	require.Contains(t, h.Text(), `If(Value(last) = "0") Then(Put last "1") Else(Put other "2", Get other)`)
	require.Contains(t, h.Text(), `Succeeded = false; other = "2" (CreateRevision 2, ModRevision 2, Version 1)`)
	require.Contains(t, h.Text(), explain.Phrase(nothingFound))
}

// An office that holds a package-level lock makes another office wait forever, without sending any requests. The
// failure must not blame the limit on requests. It is a panic, so this test runs itself again in another process.
func TestABlockedCallIsExplained(t *testing.T) {
	const isChild = "TICKETS_BLOCKED_CALL"
	if os.Getenv(isChild) != "" {
		synctest.Test(t, func(t *testing.T) {
			h := &hall{cluster: &cluster{Story: explain.Begin(t)}, offices: make([]office.Office, 1)}
			blocked := func(office.Office, context.Context, office.Order) (int, error) { select {} }
			h.ask("Sell", blocked, &visit{order: order("ann", 1)})
		})
	}

	self, err := os.Executable()
	require.NoError(t, err)
	child := exec.CommandContext(t.Context(), self, "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), isChild+"=1", "LC_ALL=en")
	output, err := child.CombinedOutput()
	require.Error(t, err)
	require.Regexp(t, `panic: Sell\(ann/1\) .*is blocked`, string(output))
	require.NotContains(t, string(output), "100 requests")
}
