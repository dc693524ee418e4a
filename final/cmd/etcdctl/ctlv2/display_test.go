package ctlv2

import (
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv2"
)

// A server other than etcd may send a response that lacks the previous node.
func TestPrintingADeletionWithoutPreviousNodeSucceeds(t *testing.T) {
	for _, output := range []string{"simple", "extended", "json"} {
		require.NoError(t, (&ctl{output: output}).print(&clientv2.Response{Action: "delete", Node: &clientv2.Node{}}))
	}
}
