package main

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// cpuTime returns the CPU time, user and system, that the processes have used so far. It reads their
// clocks (clock_getcpuclockid(3)), because /proc counts in steps of 10 ms.
func cpuTime(pids []int) (time.Duration, error) {
	var sum time.Duration
	for _, pid := range pids {
		var used unix.Timespec
		if err := unix.ClockGettime(int32(^pid<<3|2), &used); err != nil {
			return 0, fmt.Errorf("CPU time of process %d: %w", pid, err)
		}
		sum += time.Duration(used.Nano())
	}
	return sum, nil
}

// memory returns the memory of a process in bytes: what it has allocated, and the same with pages
// of files, such as its database.
func memory(pid int) (anonymous, resident int64, err error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, 0, fmt.Errorf("memory of process %d: %w", pid, err)
	}
	field := func(name string) (kib int64) {
		_, rest, _ := strings.Cut(string(status), "\n"+name+":")
		_, _ = fmt.Sscan(rest, &kib) // 0: unknown
		return kib << 10
	}
	return field("RssAnon"), field("VmRSS"), nil
}

// listenerPID returns the process on this machine that listens on the address. It finds the
// socket's inode in the kernel's table, and then the process that has it open.
func listenerPID(addr netip.AddrPort) (int, error) {
	inode := ""
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, err := os.ReadFile(table)
		if err != nil && !errors.Is(err, os.ErrNotExist) { // a machine may have no IPv6
			return 0, err
		}
		if found := listeningInode(string(text), addr); found != "" {
			inode = found
			break
		}
	}
	if inode == "" {
		return 0, fmt.Errorf("nothing on this machine listens on %s", addr)
	}
	links, err := filepath.Glob("/proc/[0-9]*/fd/*")
	if err != nil {
		return 0, err
	}
	for _, link := range links {
		if target, err := os.Readlink(link); err == nil && target == "socket:["+inode+"]" {
			return strconv.Atoi(strings.Split(link, "/")[2])
		}
	}
	return 0, fmt.Errorf("the process that listens on %s belongs to another user: give its ID with --server-pid", addr)
}

// listeningInode returns the inode of a listening socket (state 0A) in a table like /proc/net/tcp.
// The socket listens on the address, or on its port of all addresses.
func listeningInode(table string, addr netip.AddrPort) string {
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) < 10 || fields[3] != "0A" {
			continue
		}
		local, ok := parseKernelAddr(fields[1])
		if ok && local.Port() == addr.Port() && (local.Addr() == addr.Addr().Unmap() || local.Addr().IsUnspecified()) {
			return fields[9]
		}
	}
	return ""
}

// parseKernelAddr parses HEXADDR:HEXPORT. The address consists of words in the machine's byte
// order, which is assumed to be little-endian.
func parseKernelAddr(s string) (netip.AddrPort, bool) {
	host, port, _ := strings.Cut(s, ":")
	b, err := hex.DecodeString(host)
	p, err2 := strconv.ParseUint(port, 16, 16)
	if err != nil || err2 != nil || len(b)%4 != 0 {
		return netip.AddrPort{}, false
	}
	for word := range slices.Chunk(b, 4) {
		slices.Reverse(word)
	}
	ip, ok := netip.AddrFromSlice(b)
	return netip.AddrPortFrom(ip.Unmap(), uint16(p)), ok
}
