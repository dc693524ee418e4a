// Chapter 8 in one run: what a client and a server send each other.
//
//	go run ./ch08-client
//	go run ./ch08-client -lang zh
//	go run ./ch08-client -trace put
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch07-server/etcdserver"
	"insideetcd/ch08-client/local"
	"insideetcd/ch08-client/sample"
	"insideetcd/ch08-client/v3rpc/codec"
	"insideetcd/ch08-client/v3rpc/stub"
)

var story = lang.Story{Out: os.Stdout}

func main() {
	language := lang.Flag(flag.CommandLine)
	traced := flag.String("trace", "", "show the way of one `request` from the client through the server: "+sample.Kinds())
	flag.Parse()
	story.In = *language
	run := demo
	if *traced != "" {
		run = func() error { return trace(*traced) }
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "the demo does not hold:", err)
		os.Exit(1)
	}
}

func demo() error { return local.Serve(nil, show) }

func show(s *etcdserver.EtcdServer, addr string) error {
	conn, err := grpc.NewClient("passthrough:///"+addr,
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(codec.Codec{})))
	if err != nil {
		return err
	}
	defer conn.Close()
	for _, scene := range []func(*etcdserver.EtcdServer, stub.KVClient) error{aPut, storedBytes, refusals} {
		if err := scene(s, stub.NewKVClient(conn)); err != nil {
			return err
		}
	}
	if err := alsoHTTP(addr); err != nil {
		return err
	}
	story.Next(next...)
	return nil
}

// aPut shows the bytes of a request.
func aPut(_ *etcdserver.EtcdServer, kv stub.KVClient) error {
	r := &pb.PutRequest{Key: []byte("hello"), Value: []byte("world")}
	wire, err := codec.Codec{}.Marshal(r)
	if err != nil {
		return err
	}
	resp, err := kv.Put(context.Background(), r)
	if err != nil {
		return err
	}
	story.Scene(bytesScene, wire.Len())
	story.Show("% x", wire.Materialize())
	story.Explain(bytesMeaning)
	story.Show("answer: revision %d", resp.Header.Revision)
	return nil
}

// storedBytes shows that an answer contains the stored bytes.
func storedBytes(s *etcdserver.EtcdServer, _ stub.KVClient) error {
	answer, err := s.Range(context.Background(), &pb.RangeRequest{Key: []byte("hello")})
	if err != nil {
		return err
	}
	wire, err := codec.Codec{}.Marshal(answer)
	if err != nil {
		return err
	}
	at := bytes.Index(wire.Materialize(), answer.Kvs[0])
	if at < 0 {
		return fmt.Errorf("the answer does not contain the stored bytes")
	}
	story.Scene(answerScene)
	story.Show("database  %*s% x", 3*at, "", answer.Kvs[0])
	story.Show("answer    % x", wire.Materialize())
	story.Explain(answerMeaning)
	return nil
}

// refusals shows requests that do not reach the log.
func refusals(s *etcdserver.EtcdServer, kv stub.KVClient) error {
	story.Scene(refusalScene)
	_, noKey := kv.Put(context.Background(), &pb.PutRequest{})
	_, twice := kv.Txn(context.Background(), &pb.TxnRequest{Success: []*pb.RequestOp{
		{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte("a"), RangeEnd: []byte{0}}}},
		{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("hello")}}},
	}})
	for _, c := range []struct {
		what string
		err  error
	}{{"put without a key", noKey}, {"delete keys from a, put hello", twice}} {
		if c.err == nil {
			return fmt.Errorf("%s: accepted", c.what)
		}
		story.Show("%-30s %s: %s", c.what, status.Code(c.err), status.Convert(c.err).Message())
	}
	if rev := s.KV().Rev(); rev != 2 {
		return fmt.Errorf("refused requests made revision %d", rev)
	}
	return nil
}

// alsoHTTP sends an HTTP request to the same port.
func alsoHTTP(addr string) error {
	resp, err := http.Get("http://" + addr + "/version")
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return fmt.Errorf("/version: %s, %w", resp.Status, err)
	}
	story.Scene(versionScene)
	story.Show("%s", body)
	return nil
}
