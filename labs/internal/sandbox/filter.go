package sandbox

import (
	"encoding/binary"
	"fmt"
	"os"
	"runtime"
	"slices"

	"golang.org/x/net/bpf"
)

// The limit of memory is per process, and the limit of processes also counts threads, which Go needs. So a
// filter of system calls (seccomp) allows new threads, and refuses new processes.

// A system has the numbers by which Linux knows a processor and its calls.
type system struct {
	processor, clone uint32
	forks            []uint32
	reserve          []uint32 // fallocate, memfd_create, shmget: they take space that no limit counts
}

var systems = map[string]system{
	"linux/amd64": {0xc000003e, 56, []uint32{57, 58}, []uint32{285, 319, 29}},
	"linux/arm64": {0xc00000b7, 220, nil, []uint32{47, 279, 194}},
}

func (s system) filter(refused []uint32) []bpf.Instruction {
	const (
		call, processor, flags = 0, 4, 16                 // offsets in struct seccomp_data
		clone3                 = 435                      // a filter cannot see its flags; the C library then uses clone
		x32                    = 1 << 30                  // marks a second set of numbers for the same calls
		thread                 = 0x10000                  // CLONE_THREAD
		allow, refuse          = 0x7fff0000, 0x50000 | 38 // ENOSYS
	)
	var program []bpf.Instruction
	rule := func(offset uint32, is bpf.JumpTest, value, verdict uint32) {
		program = append(program, bpf.LoadAbsolute{Off: offset, Size: 4},
			bpf.JumpIf{Cond: is, Val: value, SkipFalse: 1}, bpf.RetConstant{Val: verdict})
	}
	rule(processor, bpf.JumpNotEqual, s.processor, refuse)
	rule(call, bpf.JumpBitsSet, x32, refuse)
	rule(call, bpf.JumpEqual, clone3, refuse)
	for _, number := range refused {
		rule(call, bpf.JumpEqual, number, refuse)
	}
	rule(call, bpf.JumpNotEqual, s.clone, allow)
	rule(flags, bpf.JumpBitsSet, thread, allow)
	return append(program, bpf.RetConstant{Val: refuse})
}

// openFilter returns a pipe from which bwrap can read the filter. A lab's log needs fallocate, a node does not.
func openFilter(forNode bool) (*os.File, error) {
	name := runtime.GOOS + "/" + runtime.GOARCH
	s, ok := systems[name]
	if !ok {
		return nil, fmt.Errorf("there is none for %s", name)
	}
	refused := s.forks
	if forNode {
		refused = slices.Concat(s.forks, s.reserve)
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
