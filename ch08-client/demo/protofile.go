package demo

import (
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	pb "insideetcd/ch08-client/demo/tinykvpb"
)

// protoFileDemo shows what a proto file defines, and which parts of a message are sent over the wire
// (book §8.1.1):
//
//	go run ./ch08-client protofile
//
// First read tinykvpb/tinykv.proto, which is about 60 lines long. `go generate ./...` turns it into the Go
// code in the same directory. etcd's own messages are in ch01-intro/api/etcdserverpb, and its services are
// in ch08-client/v3rpc/stub.
var protoFileDemo = play.Demo{
	Name: "protofile", Section: "8.1.1",
	About: lang.Text{EN: "what a proto file defines, and what gets sent", ZH: "proto檔案定義了什麼，其中哪些會送出"},
	Play: play.Steps(protoFileSteps, lang.Text{
		EN: `In etcd: the services are ch08-client/v3rpc/stub/*.proto, the messages ch01-intro/api/etcdserverpb/*.proto.
Try next: give PutRequest a field "int64 lease = 3;" in ch08-client/demo/tinykvpb/tinykv.proto, run
  go generate ./...
and then this demo again: step 4 now fails, because the field is no longer unknown.`,
		ZH: `在etcd中：服務定義在ch08-client/v3rpc/stub/*.proto，訊息在ch01-intro/api/etcdserverpb/*.proto。
接下來可以試試：在ch08-client/demo/tinykvpb/tinykv.proto為PutRequest加上「int64 lease = 3;」，執行
  go generate ./...
再執行一次這個示範：第4步不再成立，因為程式已經認識這個欄位。`,
	}),
}

var protoFileSteps = []play.Step{
	{Run: fourKinds, Proves: lang.Text{
		EN: "A service is a list of methods. Each takes one request or a stream, and returns one response or a stream.",
		ZH: "服務是一組方法。每個方法接收一個或一連串請求，傳回一個或一連串回覆。",
	}},
	{Run: numbersTravel, Proves: lang.Text{
		EN: "A message is sent as numbered fields, without names, so etcd's own PutRequest can read these bytes.",
		ZH: "訊息只帶欄位編號，不帶名稱，所以etcd的PutRequest也讀得懂這些位元組。",
	}},
	{Run: zeroIsNotSent, Proves: lang.Text{
		EN: "A field with its zero value is not sent, so a reader cannot tell \"empty\" from \"not set\".",
		ZH: "值為零值的欄位不會送出，所以接收端分不出「空的」和「沒有設定」。",
	}},
	{Run: unknownFieldsAreKept, Proves: lang.Text{
		EN: "An old program can read a newer message, and keeps the fields that it does not know.",
		ZH: "舊程式也能讀新的訊息：不認識的欄位會保留下來。",
	}},
}

func fourKinds() (seen []string, err error) {
	methods := pb.File_ch08_client_demo_tinykvpb_tinykv_proto.Services().Get(0).Methods()
	kinds := map[[2]bool]bool{}
	for i := range methods.Len() {
		m := methods.Get(i)
		kinds[[2]bool{m.IsStreamingClient(), m.IsStreamingServer()}] = true
		seen = append(seen, fmt.Sprintf("/%s/%-9s %-20s → %s", m.Parent().FullName(), m.Name(),
			side(m.IsStreamingClient(), m.Input()), side(m.IsStreamingServer(), m.Output())))
	}
	return seen, play.Expect(len(kinds) == 4, "there are %d of the four kinds", len(kinds))
}

// side formats the request or response type of a method as it appears in a proto file.
func side(stream bool, m protoreflect.MessageDescriptor) string {
	if stream {
		return "stream " + string(m.Name())
	}
	return string(m.Name())
}

func numbersTravel() (seen []string, err error) {
	wire, err := proto.Marshal(&pb.PutRequest{Key: "hello", Value: "world"})
	if err != nil {
		return seen, err
	}
	seen = append(seen, fmt.Sprintf("% x", wire),
		"0a: field 1, a length follows; 05: 5 bytes; 68 … 6f: hello. 12: field 2.")

	var etcds etcdserverpb.PutRequest // its key and value are also fields 1 and 2
	if err := proto.Unmarshal(wire, &etcds); err != nil {
		return seen, err
	}
	seen = append(seen, fmt.Sprintf("read as etcdserverpb.PutRequest: key %q, value %q", etcds.Key, etcds.Value))
	same := string(etcds.Key) == "hello" && string(etcds.Value) == "world"
	return seen, play.Expect(same, "etcd read a different key or value")
}

func zeroIsNotSent() (seen []string, err error) {
	empty, err := proto.Marshal(&pb.PutRequest{Key: "hello", Value: ""})
	if err != nil {
		return seen, err
	}
	without, err := proto.Marshal(&pb.PutRequest{Key: "hello"})
	if err != nil {
		return seen, err
	}

	seen = append(seen, fmt.Sprintf("value \"\":   % x", empty), fmt.Sprintf("no value:   % x", without),
		"In etcd an empty value is valid, so a separate field, ignore_value, means \"keep the current value\".")
	return seen, play.Expect(string(empty) == string(without), "the two differ")
}

func unknownFieldsAreKept() (seen []string, err error) {
	wire, err := proto.Marshal(&etcdserverpb.PutRequest{Key: []byte("hello"), Value: []byte("world"), Lease: 7})
	if err != nil {
		return seen, err
	}

	var old pb.PutRequest // knows only fields 1 and 2
	if err := proto.Unmarshal(wire, &old); err != nil {
		return seen, err
	}
	unknown := old.ProtoReflect().GetUnknown()
	again, err := proto.Marshal(&old)
	if err != nil {
		return seen, err
	}

	seen = append(seen,
		fmt.Sprintf("etcd sends lease = 7 as field 3; tinykv's PutRequest reads key %q and keeps % x", old.Key, unknown),
		fmt.Sprintf("sent again, it still has the field: % x", again))
	if err := play.Expect(len(unknown) > 0, "tinykv's PutRequest knows every field that etcd sent"); err != nil {
		return seen, err
	}
	return seen, play.Expect(string(again) == string(wire), "the field is lost: % x", again)
}
