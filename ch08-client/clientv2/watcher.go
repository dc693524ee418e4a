package clientv2

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Watcher reports the changes to a key, one at a time and in order.
//
// A Watcher survives failures of connections and members, because each call to Next resumes after the
// previous event, on whichever member responds. Next may be called again after a context error or a
// *[ClusterError], and no change is lost or repeated. This guarantee starts at
// [WatcherOptions.AfterIndex] or, if that is not set, when the watcher first reaches a member.
//
// The server keeps only the last 1000 changes, counting all keys. A watcher that falls further behind has
// missed changes, and every call to Next fails with an error for which [IsEventIndexCleared] is true.
// Even a watcher of an idle key is affected, if its connection breaks after 1000 changes to other keys.
// To recover, read the key with Quorum set, and create a new watcher with that response's Index as
// AfterIndex. [Follow] does all of this automatically.
type Watcher interface {
	// Next blocks until the next change. It must not be called concurrently.
	Next(ctx context.Context) (*Response, error)
}

// WatcherOptions holds the options for [KeysAPI.Watcher].
type WatcherOptions struct {
	// AfterIndex makes the watcher start with the first change after this index. If AfterIndex is 0, the
	// watcher starts at the first call to Next. Use the Response.Index of a Get, rather than the node's
	// ModifiedIndex, which may be older than the history that the server keeps.
	AfterIndex uint64

	// Recursive includes the changes to all keys under a directory.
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

// httpWatcher implements Watcher with long polling. It sends one request per change, and the server
// responds when the change happens. Once any response headers have arrived, nextWait.waitIndex is the
// first index that Next has not returned yet.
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

// A watch that is cut off is retried after a pause that doubles from firstPause up to longestPause. That
// prevents a busy loop if a member or a proxy closes every watch immediately.
const (
	firstPause   = 25 * time.Millisecond
	longestPause = time.Second
)

// mayWaitAgain reports whether a watch that failed with err should be retried. That is the case if the
// watch merely lost its connection, for example because the member stopped or a proxy timed out.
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

// waitAction is a request for the next change.
type waitAction struct {
	prefix, key string
	recursive   bool
	waitIndex   uint64 // first index to report, or 0 for "from now on"
	waits       bool   // whether a member has accepted the current request
}

func (w *waitAction) HTTPRequest(endpoint url.URL) *http.Request {
	return newRequest(http.MethodGet, endpoint, keyPath(w.prefix, w.key), url.Values{
		"wait":      {"true"},
		"waitIndex": {strconv.FormatUint(w.waitIndex, 10)},
		"recursive": {strconv.FormatBool(w.recursive)},
	}, "", "")
}

// learnStart records the index at which a watch started, using the response headers, which arrive before
// any event. If the connection then breaks, the next attempt starts at that same index rather than at
// the server's current index, and so does not miss the changes in between.
func (w *waitAction) learnStart(resp *http.Response) {
	if resp.StatusCode != http.StatusOK {
		return
	}
	w.waits = true
	if index := storeIndex(resp); w.waitIndex == 0 && index > 0 {
		w.waitIndex = index + 1
	}
}
