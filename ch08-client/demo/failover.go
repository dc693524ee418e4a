package demo

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv2"
)

var (
	refusedTitle = lang.Text{
		EN: "1. Job x is added to a queue. The first endpoint refuses the connection:",
		ZH: "1. 把任務x加入佇列。第一個endpoint不接受連線：",
	}
	cutTitle = lang.Text{
		EN: "2. Job y is added, then the queue is read. Each call loses its first response:",
		ZH: "2. 加入任務y，再讀取佇列。兩次呼叫的第一個回覆都不完整：",
	}
	redirectTitle = lang.Text{
		EN: "3. The endpoint redirects a read to another host:",
		ZH: "3. endpoint把讀取請求重新導向到另一台主機：",
	}
)

// playFailover shows which failures make the v2 client try the next endpoint.
func playFailover(story lang.Story) error {
	cfg := clientv2.Config{Endpoints: []string{"a", "b", "c"}, Username: "alice", Password: "secret"}
	return withV2(cfg, func(ctx context.Context, c clientv2.Client, n *network) error {
		keys := clientv2.NewKeysAPI(c)
		f := &faults{story: story, endpoints: c.Endpoints(), picture: newV2Picture(ctx, story, n)}
		n.around = f.around
		add := func(job string, first fault) {
			f.call, f.next = job, first
			_, err := keys.CreateInOrder(ctx, "/jobs", job, nil)
			f.picture.added(job, err)
			if err != nil {
				story.Show("job %s: %T, MayHaveTakenEffect=%t", job, err, clientv2.MayHaveTakenEffect(err))
				return
			}
			story.Show("job %s: OK", job)
		}

		story.Title(refusedTitle)
		f.picture.begin(aClient, lane("e1"), lane("e2"), lane("e3"))
		add("x", refused)

		story.Title(cutTitle)
		add("y", responseCut)
		f.call, f.next = "read", responseCut
		if err := showQueue(ctx, story, keys); err != nil {
			return err
		}

		story.Title(redirectTitle)
		f.picture.begin(aClient, lane("e1"), lane("e2"), lane("e3"), lane(otherHost))
		f.call, f.next = "redirect", redirected
		return showQueue(ctx, story, keys)
	})
}

func showQueue(ctx context.Context, story lang.Story, keys clientv2.KeysAPI) error {
	dir, err := keys.Get(ctx, "/jobs", &clientv2.GetOptions{Sort: true, Quorum: true})
	if err != nil {
		return err
	}
	var jobs []string
	for _, node := range dir.Node.Nodes {
		jobs = append(jobs, node.Value)
	}
	story.Show("queue: %v", jobs)
	return nil
}

const otherHost = "other-host"

// fault is a way for a request to fail. Its value is the note that is printed after the request.
type fault string

const (
	none        fault = ""
	refused     fault = "  × no connection"
	responseCut fault = "  × response cut off"
	redirected  fault = "  × redirected"
)

// faults prints each request that the v2 client makes, and can make the next request fail.
type faults struct {
	story     lang.Story
	endpoints []string // in the client's shuffled order; printed as e1, e2 and e3
	next      fault    // the fault to inject into the next request
	picture   *v2Picture
	call      string // label for the current call, used to name its steps in the sequence diagram
}

func (f *faults) around(r *http.Request, send sender) (response *http.Response, err error) {
	host := r.URL.Host
	now := f.next
	f.next = none
	if i := slices.Index(f.endpoints, "http://"+host); i >= 0 {
		host = fmt.Sprint("e", i+1)
	}

	_, password, _ := r.BasicAuth()
	f.story.Show("  → %s %s, password %q%s", host, r.Method, password, now)
	defer func() { f.picture.attempt(f.call, host, r.Method, password, now, response) }()

	switch now {
	case refused:
		send = unreachable.RoundTrip
	case redirected:
		header := http.Header{"Location": {"http://" + otherHost + r.URL.RequestURI()}}
		return &http.Response{StatusCode: http.StatusTemporaryRedirect, Header: header, Body: http.NoBody}, nil
	}
	response, err = send(r)
	if err == nil && now == responseCut {
		cut(response)
	}
	return response, err
}

var unreachable = &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
	return nil, errors.New("connection refused")
}}
