//go:build linux || darwin

package reads

import (
	"context"
	"os"
	"reflect"
	"runtime/debug"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/etcdserver"
)

// A read must look at r.next before it signals the loop. This test uses a protected page of memory, as a debugger
// would, to stop the read when it first accesses r.next. It then checks that the read has not sent its signal yet.
func TestNoWakeUpIsLost(t *testing.T) {
	follow(t, func(f *follower) {
		wanted := make(chan struct{}, 1) // the loop does not know this channel, so a signal stays in it
		server := f.withUnreadableNext(wanted)
		ctx, cancel := context.WithTimeout(f.T.Context(), time.Second) // in case the read never uses r.next
		defer cancel()

		f.Tell(lang.Text{
			EN: "a read begins, and is stopped right before it first uses r.next",
			ZH: "一個讀請求到達，測試讓它停在第一次使用r.next之前",
		})
		stopped := faults(func() { _ = server.LinearizableReadNotify(ctx) })
		expect(f, ruleWakeUp, lang.Text{EN: "the read uses r.next", ZH: "讀請求是否用到了r.next"}, true, stopped)
		label := lang.Text{EN: "the read has already signaled the loop", ZH: "此時是否已經發出通知"}
		expect(f, ruleWakeUp, label, false, len(wanted) > 0)
	})
}

// withUnreadableNext returns a server that is empty except for a copy of the follower's readers. The copy
// straddles two pages of memory. Its field next is at the start of the second page, which is protected.
func (f *follower) withUnreadableNext(wanted chan struct{}) *etcdserver.EtcdServer {
	page := os.Getpagesize()
	const readWrite = syscall.PROT_READ | syscall.PROT_WRITE
	memory, err := syscall.Mmap(-1, 0, 2*page, readWrite, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	require.NoError(f.T, err)
	f.T.Cleanup(func() { require.NoError(f.T, syscall.Munmap(memory)) })

	readers := field(reflect.ValueOf(f.server), "readers").Elem()
	next, _ := readers.Type().FieldByName("next")
	copied := reflect.NewAt(readers.Type(), unsafe.Pointer(&memory[page-int(next.Offset)]))
	copied.Elem().Set(readers)
	field(copied, "wanted").Set(reflect.ValueOf(wanted))
	require.NoError(f.T, syscall.Mprotect(memory[page:], syscall.PROT_NONE))

	server := new(etcdserver.EtcdServer)
	field(reflect.ValueOf(server), "readers").Set(copied)
	return server
}

// faults reports whether call panics because it accesses protected memory.
func faults(call func()) (faulted bool) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		found := recover()
		_, faulted = found.(interface{ Addr() uintptr })
		if found != nil && !faulted {
			panic(found)
		}
	}()
	call()
	return false
}
