//go:build !linux

package backend

import bolt "go.etcd.io/bbolt"

// unmapPages does nothing on this platform. The operating system reclaims the file's resident pages
// when it needs the memory.
func unmapPages(*bolt.Tx) {}
