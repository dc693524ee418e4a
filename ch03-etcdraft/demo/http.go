package demo

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch03-etcdraft/raftexample"
)

var (
	beforeElection = lang.Text{
		EN: "1. Three members have started, and there is no leader yet:",
		ZH: "1. 三個節點剛啟動，還沒有Leader：",
	}
	anyMember = lang.Text{
		EN: "2. S1 is the leader. Clients may use any member:",
		ZH: "2. S1是Leader。客戶端可以問任何一個節點：",
	}
	memberCutOff = lang.Text{
		EN: "3. S3 is cut off. Its clients get no response and give up:",
		ZH: "3. S3斷線了。它的客戶端等不到回覆，只好放棄：",
	}
)

func playHTTP(s lang.Story) error {
	empty := func() raftexample.Config { return raftexample.Config{Log: raftexample.NewMemoryLog()} }
	c := startCluster(empty(), empty(), empty())
	defer c.stop()

	s.Drawing("relay", relayWords)
	drawn := exchange{Writes: map[uint64]string{}}
	ask := func(name string, id uint64, method, target, body string, sentence lang.Text) (status int) {
		w := c.serve(id, httptest.NewRequest(method, target, strings.NewReader(body)))
		answer := http.StatusText(w.Code)
		if w.Code < http.StatusInternalServerError {
			answer = fmt.Sprintf("%q", strings.TrimSpace(w.Body.String()))
		}
		s.Show("S%d: %-24s → %d %s", id, method+" "+target+" "+body, w.Code, answer)

		drawn.observe(c)
		if w.Code == http.StatusOK && method == http.MethodPut {
			drawn.Writes[drawn.Applied[0]] = body
			answer = "OK" // the body is the previous value, which would look like the result of the PUT
		}
		drawn.Asked = id
		drawn.Request = method + " " + target + " " + body
		drawn.Response = fmt.Sprint(w.Code, " ", answer)
		drawn.Wrong = id == drawn.CutOff && w.Code == http.StatusOK
		if drawn.Wrong {
			sentence = answersAlone
		}
		s.Draw(name, drawn, sentence)
		return w.Code
	}

	s.Title(beforeElection)
	ask("no leader", 1, "PUT", "/kv/x", "old", isNotTaken)

	s.Title(anyMember)
	c.elect()
	drawn.skipElection(c)
	ask("put", 2, "PUT", "/kv/x", "old", isForwarded)
	ask("refused", 2, "PUT", "/kv/x?prev=other", "new", isEntryAnyway)
	ask("get", 3, "GET", "/kv/x", "", readsAnywhere)

	s.Title(memberCutOff)
	c.cutOff.Store(3)
	ask("put new", 1, "PUT", "/kv/x", "new", leavesBehind)
	status := ask("get cut off", 3, "GET", "/kv/x", "", getsNoIndex)
	ask("put cut off", 3, "PUT", "/kv/x", "newer", isUnknown)
	return expect(status != http.StatusOK, "no GET returns an overwritten value")
}

// serve passes r to the HTTP handler of member id, and returns the response. Requests never time out on their
// own, because the members' clocks never tick. Instead, serve cancels r if the network loses the raft message
// that was sent on behalf of r.
func (c *cluster) serve(id uint64, r *http.Request) *httptest.ResponseRecorder {
	ctx, giveUp := context.WithCancel(background)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		select {
		case <-c.lostRequest:
			giveUp()
		case <-ctx.Done():
		}
	})

	w := httptest.NewRecorder()
	raftexample.NewHTTPHandler(c.members[id]).ServeHTTP(w, r.WithContext(ctx))
	giveUp()
	watcher.Wait()
	return w
}
