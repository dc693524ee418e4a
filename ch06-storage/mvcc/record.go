package mvcc

import "insideetcd/ch01-intro/api/mvccpb"

// encodePut returns the record of a put, which is byte for byte what etcd 3.4 would write.
func encodePut(rev Revision, created, ver int64, key, value []byte, lease int64) mvccpb.RawKeyValue {
	kv := mvccpb.KeyValue{
		Key:            key,
		CreateRevision: created,
		ModRevision:    rev.Main,
		Version:        ver,
		Value:          value,
		Lease:          lease,
	}
	return kv.Encode()
}

// encodeTombstone returns the record of a deletion, which contains only the key.
func encodeTombstone(key []byte) mvccpb.RawKeyValue {
	kv := mvccpb.KeyValue{Key: key}
	return kv.Encode()
}
