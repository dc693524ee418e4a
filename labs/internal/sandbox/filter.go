package sandbox

import (
	"encoding/binary"
	"fmt"
	"os"
	"runtime"

	"golang.org/x/net/bpf"
)

// The memory limit applies to each process separately, so a program could get around it by starting
// more processes. The limit on processes cannot prevent that, because it also counts threads, which Go
// needs. The sandbox therefore installs a system call filter (seccomp) that allows new threads but
// refuses new processes. The filter also refuses new namespaces, because in a namespace of its own a
// program could mount a tmpfs, and fill it with data that no limit covers.

// A system holds the numbers by which Linux identifies one architecture and its system calls.
type system struct {
	arch  uint32 // the AUDIT_ARCH constant
	calls map[string]uint32
}

// The numbers are listed here because package unix declares them only for the system that it is compiled for.
var systems = map[string]system{
	"linux/amd64": {arch: 0xc000003e, calls: map[string]uint32{
		"clone": 56, "unshare": 272, "fallocate": 285, "memfd_create": 319, "shmget": 29, "fork": 57, "vfork": 58,
	}},
	"linux/arm64": {arch: 0xc00000b7, calls: map[string]uint32{
		"clone": 220, "unshare": 97, "fallocate": 47, "memfd_create": 279, "shmget": 194,
	}},
}

// filter returns a BPF program that refuses the given system calls, as well as any clone call that
// would create a process. The first rule that matches a call determines whether the call is allowed.
func (s system) filter(refused []string) []bpf.Instruction {
	const (
		// These are offsets in struct seccomp_data.
		call  = 0
		arch  = 4
		flags = 16 // the first argument

		// A filter cannot see the flags of clone3. When that call is refused, the C library falls
		// back to clone.
		clone3 = 435

		x32    = 1 << 30      // marks the x32 ABI, which has different numbers for the same calls
		thread = 0x10000      // CLONE_THREAD
		allow  = 0x7fff0000   // SECCOMP_RET_ALLOW
		refuse = 0x50000 | 38 // SECCOMP_RET_ERRNO with ENOSYS
	)

	var program []bpf.Instruction
	rule := func(offset uint32, is bpf.JumpTest, value, verdict uint32) {
		program = append(program,
			bpf.LoadAbsolute{Off: offset, Size: 4},
			bpf.JumpIf{Cond: is, Val: value, SkipFalse: 1},
			bpf.RetConstant{Val: verdict})
	}

	rule(arch, bpf.JumpNotEqual, s.arch, refuse)
	rule(call, bpf.JumpBitsSet, x32, refuse)
	rule(call, bpf.JumpEqual, clone3, refuse)
	for _, name := range refused {
		if number, exists := s.calls[name]; exists {
			rule(call, bpf.JumpEqual, number, refuse)
		}
	}
	rule(call, bpf.JumpNotEqual, s.calls["clone"], allow)
	rule(flags, bpf.JumpBitsSet, thread, allow)
	return append(program, bpf.RetConstant{Val: refuse})
}

// openFilter returns a pipe from which bwrap can read the system call filter. If forNode is set, the
// filter is for a student's node (see [Box]), and also refuses the calls that reserve space. The filter
// for a lab's tests has to allow those calls, because the write-ahead log needs fallocate.
func openFilter(forNode bool) (*os.File, error) {
	name := runtime.GOOS + "/" + runtime.GOARCH
	s, ok := systems[name]
	if !ok {
		return nil, fmt.Errorf("there is no system call filter for %s", name)
	}

	refused := []string{"unshare", "fork", "vfork"}
	if forNode {
		refused = append(refused, "fallocate", "memfd_create", "shmget") // no limit covers the space they allocate
	}
	program, err := bpf.Assemble(s.filter(refused))
	if err != nil {
		return nil, err
	}

	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer w.Close()
	return r, binary.Write(w, binary.NativeEndian, program)
}
