package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

var scenariosOfLeases = []string{"lease-grant", "keep-alive"}

// Each lease scenario must run twice without an error. The test uses a cluster of one real member, because fakeKV
// has no leases.
func TestLeaseScenarios(t *testing.T) {
	for _, name := range scenariosOfLeases {
		o := small()
		conns, err := dial(t.Context(), []string{"http://" + v3rpctest.Start(t)}, o.conns)
		require.NoError(t, err)
		s := named(name)
		adapted := s.adapted(*o, 1)
		l := &load{scenario: s, options: &adapted, conns: conns, members: 1}
		for range 2 {
			require.NoError(t, l.run(t.Context(), new(side)), name)
		}
	}
}
