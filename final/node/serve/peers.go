package serve

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"time"

	"insideetcd/final/node"
)

// from names the sender of a request, as in etcd: the proxies of localcluster cut links by it, and no web page can send it.
const from = "X-Server-From"

var peerClient = http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 64}}

func (s *Server) post(ctx context.Context, url string, body io.Reader) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, body)
	if err != nil {
		return nil, err
	}
	request.Header.Set(from, s.Members[s.id-1].ID.String())
	return peerClient.Do(request)
}

// stream sends messages to a peer, as the lines of one endless request.
func (s *Server) stream(ctx context.Context, to Member, messages chan []byte) {
	for ; ctx.Err() == nil; time.Sleep(s.Tick) {
		for len(messages) > 0 { // they are old
			<-messages
		}
		connected, cancel := context.WithCancel(ctx)
		if response, err := s.post(connected, to.PeerURL+"/messages", &lines{ctx: connected, messages: messages}); err == nil {
			response.Body.Close()
		}
		cancel()
	}
}

// lines reads a channel.
type lines struct {
	ctx      context.Context
	messages chan []byte
	rest     bytes.Buffer
}

func (l *lines) Read(p []byte) (int, error) {
	if l.rest.Len() == 0 {
		select {
		case m := <-l.messages:
			l.rest.Write(append(m, '\n'))
		case <-l.ctx.Done():
			return 0, io.EOF
		}
	}
	return l.rest.Read(p)
}

func (s *Server) forward(ctx context.Context, to Member, r node.Request) (response node.Response, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*s.electionTimeout())
	defer cancel()
	text, _ := json.Marshal(r) // it has only plain values
	answer, err := s.post(ctx, to.PeerURL+"/request", bytes.NewReader(text))
	if err != nil {
		return response, err
	}
	defer answer.Body.Close()
	text, _ = io.ReadAll(answer.Body) // a part of it is no JSON
	return response, json.Unmarshal(text, &response)
}

func (s *Server) peerHandler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sender := 1 + slices.IndexFunc(s.Members, func(m Member) bool { return m.ID.String() == r.Header.Get(from) })
		var request node.Request
		switch body := json.NewDecoder(r.Body); {
		case sender == 0:
			http.Error(w, "this port is for the other members", http.StatusForbidden)
		case r.URL.Path == "/messages":
			for m := (&node.Message{From: sender}); body.Decode(&m.Body) == nil; m = (&node.Message{From: sender}) {
				s.inbox <- input{Event: node.Event{Message: m}}
			}
		case body.Decode(&request) == nil:
			if response, err := s.Ask(r.Context(), request); err == nil {
				_ = json.NewEncoder(w).Encode(response) // the sender has given up
			}
		}
	})
}
