package judge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/labs/own/node"
)

// The operation has already succeeded, and now gets a second response with an error. That is acceptable for a
// keepalive, because executing one twice does no harm.
func TestOnlyAKeepaliveMayGetADifferentResponseWhenItIsRepeated(t *testing.T) {
	isAccepted := func(kind string) bool {
		r := &run{}
		answered := &operation{request: node.Request{Op: kind}, response: &node.Response{}}
		r.answer(answered, &member{}, node.Response{Error: "lease_not_found"})
		return !r.hasFailed()
	}

	require.True(t, isAccepted("keepalive"))
	require.False(t, isAccepted("revoke"))
}
