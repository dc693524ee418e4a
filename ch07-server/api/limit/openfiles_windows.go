package limit

// maxHandles is a conservative stand-in for the limit on open files and sockets, which on Windows
// are limited only by memory.
const maxHandles = 1 << 16

// MaxOpenFiles returns how many files the process may have open.
func MaxOpenFiles() (int, error) { return maxHandles, nil }
