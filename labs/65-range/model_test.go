package ranges

import (
	"fmt"
	"maps"
	"strings"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch06-storage/mvcc"
)

// state has all keys of one revision.
type state map[string]*mvccpb.KeyValue

// after returns the state after transaction main, and its records. Changes such as "+a -b" put a and delete
// b. The value of a put is its revision.
func (s state) after(main int64, changes string) (state, map[mvcc.Revision]*mvccpb.KeyValue) {
	next, records := maps.Clone(s), map[mvcc.Revision]*mvccpb.KeyValue{}
	for change := range strings.FieldsSeq(changes) {
		key, rev := change[1:], mvcc.Revision{Main: main, Sub: int32(len(records)), Tombstone: change[0] == '-'}
		old, kv := next[key], &mvccpb.KeyValue{Key: []byte(key)}
		if !rev.Tombstone {
			kv.Value, kv.CreateRevision, kv.ModRevision, kv.Version = []byte(rev.String()), main, main, 1
			if old != nil {
				kv.CreateRevision, kv.Version = old.CreateRevision, old.Version+1
			}
			next[key], records[rev] = kv, kv
		} else if old != nil {
			delete(next, key)
			records[rev] = kv
		}
	}
	return next, records
}

// pair prints a key with its value and version: "a=3.1/v2".
func pair(key, value []byte, version int64) string {
	return fmt.Sprintf("%s=%s/v%d", key, value, version)
}
