package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"time"

	"insideetcd/labs/own/node"
)

// fromHeader is the HTTP header in which a member identifies itself to a peer, as in etcd. The proxies in
// package localcluster read the header to learn which member opened a connection. Requiring the header also
// blocks requests from web pages, because a browser cannot send a custom header to another site without
// that site's consent.
const fromHeader = "X-Server-From"

var peerClient = http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 64}}

// post sends a request to another member's peer port.
func (s *Server) post(ctx context.Context, url string, body io.Reader) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, body)
	if err != nil {
		return nil, err
	}
	request.Header.Set(fromHeader, s.member(s.id).ID.String())
	return peerClient.Do(request)
}

// stream sends messages to a peer until ctx is canceled. Each message is one line in the body of a single
// endless HTTP request. Whenever that request fails, stream starts a new one.
func (s *Server) stream(ctx context.Context, to Member, messages chan []byte) {
	for ctx.Err() == nil {
		// Drop the messages that piled up while the peer was unreachable. They are out of date.
		for len(messages) > 0 {
			<-messages
		}

		attempt, cancel := context.WithCancel(ctx)
		response, err := s.post(attempt, to.PeerURL+"/messages", &lineReader{ctx: attempt, messages: messages})
		if err == nil {
			response.Body.Close()
		}
		cancel()
		time.Sleep(s.Tick)
	}
}

// A lineReader is an io.Reader that yields one line for each message from a channel.
type lineReader struct {
	ctx      context.Context
	messages chan []byte
	unread   bytes.Buffer // the remainder of the current line
}

func (l *lineReader) Read(p []byte) (int, error) {
	if l.unread.Len() == 0 {
		select {
		case m := <-l.messages:
			l.unread.Write(append(m, '\n'))
		case <-l.ctx.Done():
			return 0, io.EOF
		}
	}
	return l.unread.Read(p)
}

// forward passes a client's request to another member, and returns the response of that member's node.
func (s *Server) forward(ctx context.Context, to Member, r node.Request) (response node.Response, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*s.electionTimeout())
	defer cancel()

	text, _ := json.Marshal(r) // cannot fail, because a request holds only plain values
	reply, err := s.post(ctx, to.PeerURL+"/request", bytes.NewReader(text))
	if err != nil {
		return response, err
	}
	defer reply.Body.Close()

	text, _ = io.ReadAll(reply.Body) // if the body is incomplete, Unmarshal fails
	err = json.Unmarshal(text, &response)
	return response, err
}

// servePeer handles the requests from other members, which are sent by [Server.stream] and [Server.forward].
func (s *Server) servePeer(w http.ResponseWriter, r *http.Request) {
	sender := 1 + slices.IndexFunc(s.Members, func(m Member) bool { return m.ID.String() == r.Header.Get(fromHeader) })
	if sender == 0 {
		http.Error(w, "this port is only for the other members", http.StatusForbidden)
		return
	}
	body := json.NewDecoder(r.Body)

	if r.URL.Path == "/messages" {
		for {
			m := &node.Message{From: sender}
			if body.Decode(&m.Body) != nil {
				return
			}
			s.inbox <- input{Message: m}
		}
	}

	// After an error, leave the reply empty, so that the sender's call to Server.forward fails.
	var request node.Request
	if body.Decode(&request) != nil {
		return
	}
	if response, err := s.Ask(r.Context(), request); err == nil {
		_ = json.NewEncoder(w).Encode(response) // fails only if the sender has given up
	}
}
