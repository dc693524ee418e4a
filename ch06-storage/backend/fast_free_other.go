//go:build !linux

package backend

func keepBlocks(string) (free func()) { return func() {} } // the file is freed at once
