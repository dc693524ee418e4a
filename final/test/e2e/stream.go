package e2e

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// startStream opens a gRPC stream to the named method, such as "Watch/Watch". The returned [conversation]
// accepts requests in protobuf's text format, and delivers each response as a single line of text.
func startStream(conn grpc.ClientConnInterface, name string) (*conversation, error) {
	method, err := findMethod(strings.TrimSpace(name))
	if err != nil {
		return nil, err
	}
	if !method.IsStreamingServer() {
		return nil, fmt.Errorf("%s is not a stream", name)
	}

	ctx, cancel := context.WithCancel(context.Background())
	desc := &grpc.StreamDesc{ServerStreams: true, ClientStreams: method.IsStreamingClient()}
	stream, err := conn.NewStream(ctx, desc, pathOf(method))
	if err != nil {
		cancel()
		return nil, fmt.Errorf("opening %s: %w", name, err)
	}

	items := make(chan item)
	var failure error // why the stream ended; may be read only after items is closed
	go func() {
		defer close(items)
		failure = receiveAll(ctx, stream, method.Output(), items)
	}()

	return &conversation{
		name:  name,
		items: items,
		send: func(text string) error {
			request, err := newMessage(method.Input())
			if err != nil {
				return err
			}
			if err := prototext.Unmarshal([]byte(text), request); err != nil {
				return fmt.Errorf("parsing the request for %s: %w", name, err)
			}
			if err := stream.SendMsg(request); err != nil || method.IsStreamingClient() {
				return err
			}
			return stream.CloseSend() // the method takes only one request
		},
		close: stream.CloseSend,
		kill:  cancel,
		status: func() string {
			if failure == io.EOF {
				return "[OK]\n"
			}
			s := status.Convert(failure)
			return fmt.Sprintf("[%s] %s\n", s.Code(), s.Message())
		},
	}, nil
}

// receiveAll reads messages of the given kind from stream and sends them on the channel named to. It
// returns the error that ended the stream, or io.EOF if the stream ended normally.
func receiveAll(
	ctx context.Context, stream grpc.ClientStream, kind protoreflect.MessageDescriptor, to chan<- item,
) error {
	for {
		response, err := newMessage(kind)
		if err != nil {
			return err
		}
		if err := stream.RecvMsg(response); err != nil {
			return err
		}
		text := strings.Join(fieldsOf(response.ProtoReflect()), " ") + "\n"
		select {
		case to <- item{text: text, message: response}:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// collect reads from a watch stream and returns the next n lines of output, grouped by watcher. Each
// event produces one line, and so does each response that has no events.
//
// The server guarantees only the order of each watcher's events. It is free to choose how to batch them
// into responses and which watcher to serve first. collect hides those choices, so unlike
// [conversation.recv], it gives the same result in every run.
func (c *conversation) collect(ctx context.Context, n int) (string, error) {
	byWatcher := map[int64][]string{}
	for n > 0 {
		it, ok, err := c.next(ctx)
		if err != nil {
			return "", fmt.Errorf("%w; %d lines are missing; so far:\n%s", err, n, joinByWatcher(byWatcher))
		}
		if !ok {
			return joinByWatcher(byWatcher) + it.text, nil
		}

		response, isWatch := it.message.(*pb.WatchResponse)
		if !isWatch {
			return "", fmt.Errorf("%s: only watches can be collected", c.name)
		}
		lines := watchLines(response, it.text)
		byWatcher[response.WatchId] = append(byWatcher[response.WatchId], lines...)
		n -= len(lines)
	}
	return joinByWatcher(byWatcher), nil
}

// watchLines formats each event in response as a line of text. If there are no events, it returns the
// text argument as the only line.
func watchLines(response *pb.WatchResponse, text string) (lines []string) {
	if len(response.Events) == 0 {
		return []string{text}
	}
	for _, event := range response.Events {
		lines = append(lines, strings.Join(fieldsOf(event.ProtoReflect()), " ")+"\n")
	}
	return lines
}

func joinByWatcher(byWatcher map[int64][]string) string {
	var b strings.Builder
	for _, id := range slices.Sorted(maps.Keys(byWatcher)) {
		for _, line := range byWatcher[id] {
			fmt.Fprintf(&b, "watcher %d: %s", id, line)
		}
	}
	return b.String()
}

// pathOf returns the HTTP/2 request path for a gRPC method, such as "/etcdserverpb.KV/Range".
func pathOf(method protoreflect.MethodDescriptor) string {
	return "/" + string(method.Parent().FullName()) + "/" + string(method.Name())
}
