//go:build !linux

package backend

import bolt "go.etcd.io/bbolt"

// unmapPages does nothing on this system, which reclaims the memory when it needs it.
func unmapPages(*bolt.Tx) {}
