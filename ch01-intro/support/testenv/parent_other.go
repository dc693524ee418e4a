//go:build !linux

package testenv

import "os/exec"

// killWithParent does nothing, because only Linux can tie a child's lifetime to its parent's.
func killWithParent(*exec.Cmd) {}
