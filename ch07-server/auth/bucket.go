package auth

import (
	"encoding/binary"
	"fmt"

	"insideetcd/ch01-intro/api/authpb"
	"insideetcd/ch06-storage/backend"
)

// As in etcd 3.4, the store uses three buckets. The "authUsers" and "authRoles" buckets map names to
// encoded messages, and the "auth" bucket holds these two keys.
var (
	keyEnabled  = []byte("authEnabled")  // a single byte, 0 or 1; missing until first enabled
	keyRevision = []byte("authRevision") // a big-endian uint64
)

// A message is a user or a role that can be stored.
type message interface {
	MarshalVTStrict() ([]byte, error)
}

// createBuckets creates the buckets if they do not exist, and starts the auth revision at 1. The
// result has to match etcd 3.4 exactly, because the hash of the database covers even empty buckets.
func createBuckets(be backend.Backend) {
	tx := be.BatchTx()
	tx.Lock()
	defer tx.Unlock()
	for _, b := range []backend.Bucket{backend.BucketAuth, backend.BucketAuthUsers, backend.BucketAuthRoles} {
		tx.UnsafeCreateBucket(b)
	}
	if tx.UnsafeGet(backend.BucketAuth, keyRevision) == nil {
		tx.UnsafePut(backend.BucketAuth, keyRevision, binary.BigEndian.AppendUint64(nil, 1))
	}
}

// read loads the users, the roles and the authentication settings from the database.
func read(be backend.Backend) (*state, error) {
	tx := be.BatchTx()
	tx.Lock()
	defer tx.Unlock()

	a := &state{users: map[string]*authpb.User{}, roles: map[string]*authpb.Role{}}
	a.enabled = string(tx.UnsafeGet(backend.BucketAuth, keyEnabled)) == "\x01"
	if rev := tx.UnsafeGet(backend.BucketAuth, keyRevision); len(rev) == 8 {
		a.revision = binary.BigEndian.Uint64(rev)
	} else if rev != nil {
		return nil, damaged(backend.BucketAuth, keyRevision, fmt.Errorf("it has %d bytes, not 8", len(rev)))
	}

	err := tx.UnsafeForEach(backend.BucketAuthUsers, func(name, v []byte) error {
		u := new(authpb.User)
		a.users[string(name)] = u
		return damaged(backend.BucketAuthUsers, name, u.UnmarshalVT(v))
	})
	if err != nil {
		return nil, err
	}

	err = tx.UnsafeForEach(backend.BucketAuthRoles, func(name, v []byte) error {
		r := new(authpb.Role)
		a.roles[string(name)] = r
		return damaged(backend.BucketAuthRoles, name, r.UnmarshalVT(v))
	})
	if err != nil {
		return nil, err
	}

	a.computeRights()
	return a, nil
}

func damaged(b backend.Bucket, key []byte, reason error) error {
	if reason == nil {
		return nil
	}
	return fmt.Errorf("auth: %q in bucket %s is damaged: %w; replace this member", key, b, reason)
}

// write stores the draft's changes in the database.
func (d *draft) write(tx backend.BatchTx) {
	for _, name := range sortedNames(d.users) {
		put(tx, backend.BucketAuthUsers, name, d.users[name], d.users[name] == nil)
	}
	for _, name := range sortedNames(d.roles) {
		put(tx, backend.BucketAuthRoles, name, d.roles[name], d.roles[name] == nil)
	}

	if d.enabledChanged {
		flag := []byte{0}
		if d.enabled {
			flag[0] = 1
		}
		tx.UnsafePut(backend.BucketAuth, keyEnabled, flag)
	}
	tx.UnsafePut(backend.BucketAuth, keyRevision, binary.BigEndian.AppendUint64(nil, d.revision))
}

func put(tx backend.BatchTx, b backend.Bucket, name string, m message, gone bool) {
	if gone {
		tx.UnsafeDelete(b, []byte(name))
		return
	}
	tx.UnsafePut(b, []byte(name), encode(name, m))
}

func encode(name string, m message) []byte {
	v, err := m.MarshalVTStrict()
	if err != nil {
		panic(fmt.Sprintf("auth: cannot encode %q: %v", name, err))
	}
	return v
}
