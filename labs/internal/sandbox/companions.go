package sandbox

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Companions are the paths of trusted programs that a program may start, such as etcd. They run in its sandbox.
// Files and network stay hidden, but the program can then start processes: a filter cannot tell which.
type Companions []string

const (
	firstCompanion    = 5 // descriptor
	companionVariable = "LABS_COMPANION_"

	// etcd reserves 10 GiB of addresses for each open database, and defragmentation opens a second one. The
	// program's own limit becomes a soft one, which prlimit raises for a companion.
	companionAddresses = "68719476736"
)

// widen changes the command line of a sandbox. Three members need 384 MB for their logs.
func (c Companions) widen(line string) string {
	if len(c) == 0 {
		return line
	}
	binds := ""
	for i := range c {
		binds += fmt.Sprintf(" --perms 0111 --ro-bind-data %d /%[1]d", firstCompanion+i)
	}
	return strings.NewReplacer(
		noProcesses, binds,
		limitTmp, "--size 536870912",
		limitThreads, "--nproc=512",
		limitAddresses, limitAddresses+":"+companionAddresses,
	).Replace(line)
}

// variables tell a program at this level how to start its companions.
func (c Companions) variables(l Level) (all []string) {
	for i, path := range c {
		command := path
		switch l {
		case Full:
			command = fmt.Sprintf("/prlimit\n--as=%s\n/%d", companionAddresses, firstCompanion+i)
		case User:
			command = fmt.Sprintf("prlimit\n--as=%s\n/proc/self/fd/%d", companionAddresses, firstCompanion+i)
		}
		name := strings.TrimSuffix(filepath.Base(path), ".exe")
		all = append(all, companionVariable+name+"="+command)
	}
	return all
}

// Companion returns the command that starts a companion of this process.
func Companion(name string) (command []string, ok bool) {
	lines, ok := os.LookupEnv(companionVariable + name)
	return strings.Split(lines, "\n"), ok
}
