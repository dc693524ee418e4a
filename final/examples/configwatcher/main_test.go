package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch08-client/clientv3"
)

// A watch that is catching up gets its events in batches, while the header already has the store's
// latest revision. Resuming after that revision would skip the batches that have not arrived yet.
func TestTheWatcherResumesAfterItsLastEvent(t *testing.T) {
	w := &watcher{values: map[string]string{}, next: 5, report: func(settings, error) {}}
	kv := &mvccpb.KeyValue{Key: []byte(prefix + "workers"), Value: []byte("8"), ModRevision: 7}
	w.apply(clientv3.WatchResponse{
		Header: &pb.ResponseHeader{Revision: 2000},
		Events: []*clientv3.Event{{Type: clientv3.EventTypePut, Kv: kv}},
	})
	require.EqualValues(t, 8, w.next) // The last event had revision 7.
}
