package clientv2

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Watcher reports the changes of a key, one by one, in order.
//
// It continues after failures of connections and members: each Next begins after the last event, on
// any member that answers. After the end of its context, or a *ClusterError, Next can be called again,
// and no change is lost or repeated. This is true from the first connection to a member, or from
// WatcherOptions.AfterIndex.
//
// The server remembers the last 1000 changes of all keys. A watcher that is further behind gets an
// Error with code 401 (IsEventIndexCleared) at every Next, because changes are lost. This can also
// happen to a watcher without events: its connection breaks after 1000 changes of other keys. The
// program then reads the key with Quorum, uses the result as the new state, and creates a watcher with
// that Response.Index as AfterIndex. Follow does all this.
type Watcher interface {
	// Next waits for the next change. Only one goroutine at a time may call it.
	Next(ctx context.Context) (*Response, error)
}

// WatcherOptions are the options of a Watcher.
type WatcherOptions struct {
	// AfterIndex reports the changes after this index; 0 starts with the first Next. Use
	// Response.Index of the Get that read the key. The node's ModifiedIndex may be older than the
	// events that the server remembers.
	AfterIndex uint64

	// Recursive reports the changes of all keys below a directory, too.
	Recursive bool
}

func (k *httpKeysAPI) Watcher(key string, opts *WatcherOptions) Watcher {
	o := orZero(opts)
	act := &waitAction{prefix: k.prefix, key: key, recursive: o.Recursive}
	if o.AfterIndex > 0 {
		act.waitIndex = o.AfterIndex + 1
	}
	return &httpWatcher{client: k.client, nextWait: act}
}

// httpWatcher sends one request for each change; the server answers when there is one.
//
//	1  nextWait.waitIndex is the first index that was not reported, known from the first header on.
type httpWatcher struct {
	client   httpClient
	nextWait *waitAction
}

func (hw *httpWatcher) Next(ctx context.Context) (*Response, error) {
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		hw.nextWait.waits = false
		resp, body, err := hw.client.Do(ctx, hw.nextWait)
		if err == nil {
			var event *Response
			event, err = unmarshalHTTPResponse(resp, body)
			if err == nil {
				hw.nextWait.waitIndex = event.Node.ModifiedIndex + 1
				return event, nil
			}
		}
		if !hw.nextWait.waits || !mayWaitAgain(err) {
			return nil, err
		}
		if err := sleep(ctx, pause); err != nil {
			return nil, err
		}
	}
}

// Pauses between the requests if a member or a proxy ends each watch at once.
const (
	firstPause   = 25 * time.Millisecond
	longestPause = time.Second
)

// mayWaitAgain reports whether a watch ended with its connection: the member stopped, or a proxy had a
// timeout.
func mayWaitAgain(err error) bool {
	var cluster *ClusterError
	return errors.Is(err, ErrEmptyBody) || errors.As(err, &cluster) && !errors.Is(err, errTooLong)
}

func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// waitAction requests the next change.
type waitAction struct {
	prefix, key string
	recursive   bool
	waitIndex   uint64 // 0: the next change from now on
	waits       bool   // a member has started the watch
}

func (w *waitAction) HTTPRequest(endpoint url.URL) *http.Request {
	return newRequest(http.MethodGet, endpoint, keyPath(w.prefix, w.key), url.Values{
		"wait":      {"true"},
		"waitIndex": {strconv.FormatUint(w.waitIndex, 10)},
		"recursive": {strconv.FormatBool(w.recursive)},
	}, "", "")
}

// learnStart reads from the header where the watch begins, BEFORE there is an event. If the connection
// breaks now, the next attempt has to begin there, too.
func (w *waitAction) learnStart(resp *http.Response) {
	if resp.StatusCode != http.StatusOK {
		return
	}
	w.waits = true
	if index := storeIndex(resp); w.waitIndex == 0 && index > 0 {
		w.waitIndex = index + 1
	}
}
