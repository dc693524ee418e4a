//go:build !linux

package fileutil

import "os"

// Fdatasync performs a full sync, because this system has no cheaper call that is safe. On macOS,
// os.File.Sync uses F_FULLFSYNC, which is the only call there that also flushes the drive's own
// cache.
func Fdatasync(f *os.File) error { return f.Sync() }
