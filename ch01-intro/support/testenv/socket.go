package testenv

import (
	"os"
	"runtime"
)

// SocketPath returns an unused path for a Unix socket, which can follow "unix://" in a URL. A path in
// t.TempDir would often exceed the limit of about 100 bytes.
//
// A URL cannot hold a drive letter, so on Windows the path is relative, and SocketPath changes the working
// directory. The test must therefore not be parallel.
func SocketPath(t T) string {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Chdir(t.TempDir())
		return "localhost"
	}

	dir, err := os.MkdirTemp("/tmp", "etcd")
	if err != nil {
		t.Fatalf("%v", err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir + "/socket"
}
