package demo

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
)

// httpServerDemo demonstrates the features of http.Server that chapter 4 relies on, in four steps (book §4.1.1):
//
//	go run ./ch04-rafthttp httpserver
var httpServerDemo = play.Demo{
	Name: "httpserver", Section: "4.1.1",
	About: lang.Text{EN: "Go's HTTP server, in four steps", ZH: "Go的HTTP伺服器，共四個步驟"},
	Play: illustrated(serverLanes, serverMoments, play.Steps(httpServerSteps, lang.Text{
		EN: "In rafthttp: step 2 is Transport.Handler, and step 3 is streamHandler.",
		ZH: "在rafthttp中：第2步是Transport.Handler，第3步是streamHandler。",
	})),
}

var httpServerSteps = []play.Step{
	{Run: oneConnection, Proves: lang.Text{
		EN: "A server has one goroutine for each connection, and a connection carries many requests.",
		ZH: "伺服器用一個goroutine處理一條連線，一條連線可以傳送許多請求。",
	}},
	{Run: handlersAndMux, Proves: lang.Text{
		EN: "A handler answers one request; a mux chooses the handler by method and path.",
		ZH: "handler回覆一個請求；mux依照方法和路徑選擇handler。",
	}},
	{Run: flushIsStreaming, Proves: lang.Text{
		EN: "Flushed data arrives while the handler is still running, so a response can be a stream.",
		ZH: "Flush之後，資料不必等handler返回就會送達，所以回覆可以當成stream。",
	}},
	{Run: shutdownAndClose, Proves: lang.Text{
		EN: "Shutdown waits for handlers; a stream that does not end needs Close.",
		ZH: "Shutdown會等handler返回；不會結束的stream要用Close關閉。",
	}},
}

// serve runs server on a loopback port. It returns the server's address and a function that stops the server.
func serve(server *http.Server) (addr string, stop func()) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err) // the demo needs a loopback network
	}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(l) })
	return l.Addr().String(), func() {
		_ = server.Close()
		serving.Wait()
	}
}

// newClient returns an HTTP client that shares no connections with other clients, and a function that closes the
// client's idle connections.
func newClient() (c *http.Client, done func()) {
	t := &http.Transport{}
	return &http.Client{Transport: t}, t.CloseIdleConnections
}

func oneConnection() (seen []string, err error) {
	var connections, requests atomic.Int32
	addr, stop := serve(&http.Server{
		Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }),
		ConnState: func(_ net.Conn, state http.ConnState) {
			if state == http.StateNew {
				connections.Add(1)
			}
		},
	})
	defer stop()

	// Use a raw connection, because an http.Client might open a second one.
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return seen, err
	}
	defer conn.Close()

	responses := bufio.NewReader(conn)
	for range 5 {
		fmt.Fprintf(conn, "GET / HTTP/1.1\r\nHost: %s\r\n\r\n", addr)
		resp, err := http.ReadResponse(responses, nil)
		if err != nil {
			return seen, err
		}
		_ = resp.Body.Close() // consumes the rest of this response, so that the next one can be read
	}

	seen = append(seen, fmt.Sprintf("%d requests, %d connection", requests.Load(), connections.Load()))
	return seen, play.Expect(requests.Load() == 5 && connections.Load() == 1, "one connection serves all requests")
}

func handlersAndMux() (seen []string, err error) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /members/{id}", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "member %s", r.PathValue("id"))
	})
	mux.HandleFunc("POST /raft", func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusNoContent) // the status precedes the body, so it cannot be changed later
	})
	addr, stop := serve(&http.Server{Handler: mux})
	defer stop()
	client, done := newClient()
	defer done()

	cases := []struct {
		method, path string
		status       int
	}{
		{"GET", "/members/7", 200},
		{"POST", "/raft", 204},
		{"GET", "/raft", 405},
		{"GET", "/other", 404},
	}
	for _, c := range cases {
		req, _ := http.NewRequest(c.method, "http://"+addr+c.path, nil)
		resp, err := client.Do(req)
		if err != nil {
			return seen, err
		}
		body, _ := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		text := strings.TrimSpace(string(body))
		seen = append(seen, fmt.Sprintf("%-4s %-10s → %s %s", c.method, c.path, resp.Status, text))
		if err := play.Expect(resp.StatusCode == c.status, "%s %s: %s", c.method, c.path, resp.Status); err != nil {
			return seen, err
		}
	}
	return seen, nil
}

func flushIsStreaming() (seen []string, err error) {
	more := make(chan string)
	addr, stop := serve(&http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		control := http.NewResponseController(w)
		_ = control.Flush() // sends the header, which lets the client's Get return
		for text := range more {
			fmt.Fprintln(w, text)
			_ = control.Flush()
		}
	})})
	defer stop()
	client, done := newClient()
	defer done()

	resp, err := client.Get("http://" + addr)
	if err != nil {
		return seen, err
	}
	defer resp.Body.Close()
	seen = append(seen,
		fmt.Sprintf("%s, transfer encoding %v: the length is not known", resp.Status, resp.TransferEncoding))

	lines := bufio.NewReader(resp.Body)
	for _, text := range []string{"append 1", "append 2"} {
		more <- text // the handler then waits for more, so it has not returned yet
		line, err := lines.ReadString('\n')
		if err != nil {
			return seen, err
		}
		seen = append(seen, "read "+strings.TrimSpace(line)+" while the handler runs")
	}

	close(more)
	_, err = lines.ReadByte()
	seen = append(seen, fmt.Sprintf("the handler returns: %v", err))
	return seen, play.Expect(errors.Is(err, io.EOF), "the stream ends with its handler: %v", err)
}

func shutdownAndClose() (seen []string, err error) {
	began, release := make(chan struct{}), make(chan struct{})
	mux := http.NewServeMux()
	mux.HandleFunc("/short", func(w http.ResponseWriter, r *http.Request) {
		close(began)
		<-release
		fmt.Fprint(w, "done")
	})
	mux.HandleFunc("/stream", func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	})

	server := &http.Server{Handler: mux}
	server.RegisterOnShutdown(func() { close(release) }) // keeps /short in progress until Shutdown begins
	addr, stop := serve(server)
	defer stop()
	client, done := newClient()
	defer done()

	stream, err := client.Get("http://" + addr + "/stream")
	if err != nil {
		return seen, err
	}
	defer stream.Body.Close()

	short := make(chan string, 1)
	go func() {
		resp, err := client.Get("http://" + addr + "/short")
		if err != nil {
			short <- err.Error()
			return
		}
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		short <- string(body)
	}()
	select {
	case <-began:
	case failure := <-short:
		return seen, errors.New(failure)
	}

	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	err = server.Shutdown(ctx)
	seen = append(seen, "a request in progress: "+<-short)
	seen = append(seen, fmt.Sprintf("Shutdown with a stream open: %v", err))
	timedOut := errors.Is(err, context.DeadlineExceeded)
	if err := play.Expect(timedOut, "Shutdown waits for the stream: %v", err); err != nil {
		return seen, err
	}

	_ = server.Close()
	_, err = io.ReadAll(stream.Body)
	seen = append(seen, fmt.Sprintf("Close breaks it: reader got an error: %v", err != nil))
	return seen, play.Expect(err != nil, "Close breaks the stream")
}
