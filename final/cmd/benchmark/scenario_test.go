package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

var scenariosOfLeases = []string{"lease-grant", "keep-alive"}

// TestLeaseScenarios uses a real member, because fakeKV has no leases.
func TestLeaseScenarios(t *testing.T) {
	for _, name := range scenariosOfLeases {
		o := small()
		conns, closeAll, err := dial([]string{"http://" + v3rpctest.Start(t)}, o.conns)
		require.NoError(t, err)
		t.Cleanup(closeAll)
		s := named(name)
		l := &load{scenario: s, options: s.adapted(*o), conns: conns}
		for range 2 {
			r, err := l.run(t.Context())
			require.NoError(t, err, name)
			require.Equal(t, l.options.total, r.operations, name)
		}
	}
}
