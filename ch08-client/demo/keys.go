package demo

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv2"
)

var (
	callsTitle = lang.Text{
		EN: "1. Create twice, then a conditional Set, a Get and a CreateInOrder:",
		ZH: "1. 依序呼叫Create兩次、有條件的Set、Get、CreateInOrder：",
	}
	watcherTitle = lang.Text{
		EN: "2. A watcher loses its connection before the first event:",
		ZH: "2. watcher還沒收到第一個事件，連線就中斷了：",
	}
)

// playKeys shows the HTTP requests behind the methods of the v2 KeysAPI.
func playKeys(story lang.Story) error {
	cfg := clientv2.Config{Endpoints: []string{"member"}}
	return withV2(cfg, func(ctx context.Context, c clientv2.Client, n *network) error {
		keys := clientv2.NewKeysAPI(c)
		picture := &keysPicture{historyPicture: newHistoryPicture(story)}
		show := func(frame string) func(*clientv2.Response, error) {
			return func(r *clientv2.Response, err error) {
				picture.returned(frame, r, err)
				if err != nil {
					story.Show("error %v", err)
					return
				}
				story.Show("%s %s=%s, index %d", r.Action, r.Node.Key, r.Node.Value, r.Node.ModifiedIndex)
			}
		}

		story.Title(callsTitle)
		n.around = func(r *http.Request, send sender) (*http.Response, error) {
			picture.sending(showRequest(story, r))
			return send(r)
		}
		show("create")(keys.Create(ctx, "/a", "1"))
		show("exists")(keys.Create(ctx, "/a", "1"))
		show("swap")(keys.Set(ctx, "/a", "2", &clientv2.SetOptions{PrevValue: "1", TTL: time.Hour}))
		show("get")(keys.Get(ctx, "/a", nil))
		show("post")(keys.CreateInOrder(ctx, "/jobs", "x", nil))

		story.Title(watcherTitle)
		picture.Exchange = nil
		n.around = (&writeDuringWatch{story: story, keys: keys, picture: picture}).around
		watcher := keys.Watcher("/b", nil)
		show("event 1")(watcher.Next(ctx))
		show("event 2")(watcher.Next(ctx))
		return nil
	})
}

// showRequest prints a request on one line, and returns that line.
func showRequest(story lang.Story, r *http.Request) string {
	line := r.Method + " " + r.URL.RequestURI()
	if r.GetBody != nil {
		body, _ := r.GetBody() // an in-memory copy, so this cannot fail
		form, _ := io.ReadAll(body)
		line += "  " + string(form)
	}
	story.Show("  → %s", line)
	return line
}

// writeDuringWatch intercepts watch requests, and writes the key /b each time the member accepts such a
// request. The values written are 1, 2, 3 and so on. writeDuringWatch also cuts off the response to the
// first watch, just after the headers.
type writeDuringWatch struct {
	story   lang.Story
	keys    clientv2.KeysAPI
	picture *keysPicture
	watches int
}

func (w *writeDuringWatch) around(r *http.Request, send sender) (*http.Response, error) {
	response, err := send(r)
	if err != nil || !r.URL.Query().Has("wait") {
		return response, err
	}

	showRequest(w.story, r)
	w.watches++
	if w.watches == 1 {
		w.story.Show("  × cut after the header X-Etcd-Index: %s", response.Header.Get("X-Etcd-Index"))
		cut(response)
	}
	w.picture.waiting(r.URL.Query().Get("waitIndex"), response.Header.Get("X-Etcd-Index"))

	written, err := w.keys.Set(r.Context(), "/b", strconv.Itoa(w.watches), nil)
	if err != nil {
		return nil, err
	}
	w.story.Show("  (written meanwhile: /b=%s)", written.Node.Value)
	w.picture.written(written.Node)
	return response, nil
}
