package e2e

import (
	"context"
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/oracle/compare"
)

var (
	modelSeed      = flag.Uint64("model.seed", 1, "first seed of the histories that are compared with the model")
	modelHistories = flag.Int("model.histories", 4, "how many histories are compared with the model")
	modelSteps     = flag.Int("model.steps", 400, "steps of a history")
)

// The model is a simple implementation of etcd's API. It must give the same responses to random requests as
// Debian's etcd, apart from the known differences in rows34. endsIn34 skips the invalid transactions that etcd 3.4
// may execute.
func TestModelAgreesWithDebian(t *testing.T) {
	compareWithModel(t, reference(t), compare.Options{Rows: rows34, Skip: endsIn34})
}

// Our server must give the same responses as the model. Unlike for Debian's etcd, no differences are allowed.
func TestServerAgreesWithModel(t *testing.T) {
	compareWithModel(t, ours(t), compare.Options{})
}

// With users, roles and permissions, the model must still give the same responses as Debian's etcd, apart from the
// known differences in rows34. allowedBy34 skips the requests that etcd 3.4 may execute although it should refuse
// them.
func TestModelUsersAgreeWithDebian(t *testing.T) {
	compareWithModel(t, reference(t), compare.Options{Accounts: true, Rows: rows34, Skip: allowedBy34})
}

// With users, roles and permissions, our server must still give the same responses as the model. No requests are
// skipped, because our server also checks the permissions that etcd 3.4 overlooks.
func TestUsersAgreeWithModel(t *testing.T) {
	compareWithModel(t, ours(t), compare.Options{Accounts: true})
}

func compareWithModel(t *testing.T, binary string, o compare.Options) {
	t.Parallel()
	o.Expiry, o.MinTTL, o.Timeout = true, 1, 10*time.Second
	length := *modelSteps
	if o.Accounts {
		length /= 4 // there are few users and roles, so a short history is enough
	}
	var total compare.Report
	for i := range *modelHistories {
		seed := *modelSeed + uint64(i)
		steps := compare.History(seed, length)
		report, diverged := runHistory(t, binary, steps, o)
		total.Add(report)
		if diverged == nil {
			continue
		}
		steps, diverged = compare.Shrink(steps, diverged, 40, func(steps []compare.Step) *compare.Divergence {
			_, d := runHistory(t, binary, steps, o)
			return d
		})
		t.Fatalf("%s and the model differ after %d steps of seed %d:\n%s\nreplay: go test ./final/test/e2e -run '^%s$' --model.seed=%d --model.histories=1 --model.steps=%d",
			binary, len(steps), seed, diverged, t.Name(), seed, *modelSteps)
	}
	t.Logf("%s: %d histories, %d requests, %d watches, %d events; known differences: %v",
		binary, *modelHistories, total.Requests, total.Watches, total.Events, total.Rows)
	require.Greater(t, total.Requests, *modelHistories*length/10, "too little was compared")
}

// runHistory runs one history on a new server.
func runHistory(
	t *testing.T, binary string, steps []compare.Step, o compare.Options,
) (compare.Report, *compare.Divergence) {
	t.Helper()
	s, err := NewServer(binary, t.TempDir(), Options{Flags: []string{"--bcrypt-cost", "4"}})
	require.NoError(t, err)
	defer s.Close()
	require.NoError(t, s.Start())
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	target, err := newTarget(ctx, s.Conn)
	require.NoError(t, err)
	report, diverged, err := compare.Run(target, steps, o)
	require.NoError(t, err, fmt.Sprintf("log of %s:\n%s", binary, s.Log()))
	return report, diverged
}
