package traffic

import (
	"bytes"
	"net/http"
	"reflect"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch04-rafthttp/rafthttp"
)

// Task 4A.1: choosing a peer URL. Member a has several URLs for member b, and none of them works.

const (
	refusing = "http://refusing:1" // A dial to this URL is refused immediately.
	another  = "http://refusing:2" // So is a dial to this one.
	cutOff   = "http://cutoff:1"   // A dial to this URL times out after a second.
)

// request starts a request to b's current URL. It is a snapshot, because a sends those independently of its streams.
func (a *member) request() *rafthttp.SnapshotMessage {
	a.Tell(lang.Text{EN: "a sends a request to %q", ZH: "a向%q發出一個請求"}, a.picked())
	m := rafthttp.NewSnapshotMessage(pb.Message{To: uint64(other)}, http.NoBody, 0)
	a.Tr.SendSnapshot(m)
	synctest.Wait()
	return m
}

// picked returns the URL that a uses for b. It waits until all goroutines are idle.
func (a *member) picked() string {
	synctest.Wait()
	u := a.Tr.Peers()[other]
	return u.String()
}

// withURLs calls f with a member whose URLs for b are the given ones. Its streams stay connected, so they do not dial.
func withURLs(t *testing.T, urls []string, f func(a *member)) {
	synctest.Test(t, func(t *testing.T) {
		a, b := startPair(t)
		defer stopPair(a, b)
		a.Tr.UpdatePeer(other, urls)
		a.Tell(lang.Text{
			EN: "b's URLs are %v; requests to the host cutoff fail after a second, and all others immediately",
			ZH: "b的URL是%v；發往主機cutoff的請求一秒後失敗，其他請求立即失敗",
		}, urls)
		f(a)
	})
}

var labelPicked = lang.Text{EN: "URL in use", ZH: "目前在用的URL"}

// Each time that a request fails, member a tries the next URL of member b, and goes around the list again and again.
func TestTheNextAddressIsTried(t *testing.T) {
	urls := []string{refusing, another, "http://refusing:3"}
	withURLs(t, urls, func(a *member) {
		for i := 1; i <= 7; i++ {
			a.request()
			expect(a, ruleNext, labelPicked, urls[i%len(urls)], a.picked())
		}
	})
}

// Two requests go to the URL cutOff, half a second apart. By the time that the second fails, member a has left that
// URL and the next one behind. It may also have been given a new list, which is empty, has the URL in a later place,
// or has a similar one.
func TestAStaleFailureChangesNothing(t *testing.T) {
	for _, update := range [][]string{
		nil, // The list does not change.
		{},
		{refusing, another, cutOff},
		{refusing, "http://cutoff:2", another},
		{refusing, "https://cutoff:1", another},
	} {
		withURLs(t, []string{cutOff, refusing, another}, func(a *member) {
			first := a.request()
			time.Sleep(time.Second / 2)
			second := a.request()
			<-first.Done()
			if update != nil {
				a.Tr.UpdatePeer(other, update)
				a.Tell(lang.Text{EN: "b's URLs become %v", ZH: "b的URL變為%v"}, update)
			}
			a.request()

			want := a.picked()
			<-second.Done()
			a.Tell(lang.Text{EN: "only now does the second request fail", ZH: "這時，第二個請求才失敗"})
			expect(a, ruleStale, labelPicked, want, a.picked())
		})
	}

	// A failure can also become stale while its report waits for the lock. The test plays the goroutine that holds
	// the lock, and uses reflection to reach the picker's fields.
	withURLs(t, []string{cutOff, refusing, another}, func(a *member) {
		peer := reflect.ValueOf(a.Tr).Elem().FieldByName("peers").MapIndex(reflect.ValueOf(other))
		picker := peer.Elem().FieldByName("picker").Elem()
		mu := (*sync.Mutex)(picker.FieldByName("mu").Addr().UnsafePointer())
		picked := (*int)(picker.FieldByName("picked").Addr().UnsafePointer())

		request := a.request()
		mu.Lock()
		time.Sleep(time.Second)
		waited := waitForMutex(request)
		*picked++
		mu.Unlock()
		a.Tell(lang.Text{
			EN: "the request fails while another goroutine holds p.mu and switches to the second URL",
			ZH: "請求失敗時，另一個goroutine正持有p.mu，並改用了第二個URL",
		})
		expect(a, ruleLock, lang.Text{EN: "unreachable waits for p.mu", ZH: "unreachable是否等待p.mu"}, true, waited)
		expect(a, ruleLock, labelPicked, refusing, a.picked())
	})
}

// waitForMutex reports whether a goroutine blocks on a mutex before the request ends. It inspects the stack traces,
// because package synctest cannot detect that kind of blocking.
func waitForMutex(request *rafthttp.SnapshotMessage) bool {
	stacks := make([]byte, 1<<18)
	for !bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte("[sync.Mutex.Lock")) {
		select {
		case <-request.Done():
			return false
		default:
			runtime.Gosched()
		}
	}
	return true
}
