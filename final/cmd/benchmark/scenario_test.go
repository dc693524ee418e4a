package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

var scenariosOfLeases = []string{"lock", "lease", "lease-grant", "keep-alive"}

// TestScenariosOfLeases uses a real member, because locks need leases and watches.
func TestScenariosOfLeases(t *testing.T) {
	for _, name := range scenariosOfLeases {
		o := small()
		conns, closeAll, err := dial([]string{v3rpctest.Start(t)}, o.conns)
		require.NoError(t, err)
		t.Cleanup(closeAll)
		s := named(name)
		l := &load{scenario: s, options: s.adapted(*o), conns: conns}
		for range 2 {
			r, err := l.run(t.Context())
			require.NoError(t, err, name)
			require.Equal(t, l.options.total, r.operations, name)
			if name == "lock" { // a client that finds no other owner needs no second request
				require.LessOrEqual(t, r.requests, int64(3*r.operations), "queue, check, unlock")
				require.GreaterOrEqual(t, r.requests, int64(2*r.operations))
			}
		}
	}
}
