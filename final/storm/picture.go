package storm

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
	"google.golang.org/protobuf/proto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/oracle/compare"
)

// Draw writes a page of HTML with the requests around a violation. Porcupine looks for their order, and shows where that ends.
func (v Violation) Draw(w io.Writer) error {
	model := porcupine.Model{
		Init: func() any { return int64(0) },
		Step: func(state, input, _ any) (bool, any) {
			op := input.(*operation)
			return revisionOf(op.response) >= state.(int64) && (v.wrong == nil || op != v.wrong[0]), revisionOf(op.response)
		},
		DescribeOperation: func(input, _ any) string { return input.(*operation).brief() },
		DescribeState:     func(state any) string { return fmt.Sprint("revision ", state) },
	}
	var window []porcupine.Operation
	var rows []int
	for _, op := range v.around {
		if !slices.Contains(rows, op.client) {
			rows = append(rows, op.client)
		}
		window = append(window, porcupine.Operation{ClientId: slices.Index(rows, op.client), Input: op, Call: int64(op.call), Return: int64(op.end)})
	}
	_, info := porcupine.CheckOperationsVerbose(model, window, 10*time.Second)
	note := porcupine.Annotation{Tag: "violation", Description: v.Rule, Details: v.Detail, BackgroundColor: "#ffb3ad"}
	if at := slices.Concat(v.wrong, v.around); len(at) > 0 {
		note.Start, note.End = int64(at[0].call), int64(at[0].end)
	}
	info.AddAnnotations([]porcupine.Annotation{note})
	return porcupine.Visualize(model, info, w)
}

// around returns the operations of a violation, and the first others near its revision that are ordered by their revisions.
func around(v Violation, all []*operation) []*operation {
	near := slices.DeleteFunc(slices.Clone(v.wrong), func(op *operation) bool { return op == nil })
	for _, op := range all {
		read, isRead := op.request.(*pb.RangeRequest)
		isOrdered := isRead && !read.Serializable || slices.Contains([]string{"Put", "DeleteRange", "Txn"}, op.kind())
		if at := revisionOf(op.response); isOrdered && at > 0 && v.revision-4 < at && at < v.revision+4 && len(near) < 24 && !slices.Contains(near, op) {
			near = append(near, op)
		}
	}
	return near
}

func (op *operation) kind() string {
	_, name, _ := strings.Cut(fmt.Sprintf("%T", op.request), ".")
	return strings.TrimSuffix(name, "Request")
}

func (op *operation) brief() string {
	var key []byte
	if r, ok := op.request.(interface{ GetKey() []byte }); ok {
		key = r.GetKey()
	}
	return fmt.Sprintf("%s %s at %s → revision %d", op.kind(), key, op.member, revisionOf(op.response))
}

func (op *operation) String() string {
	return fmt.Sprintf("%s{%v}, sent to %s at %v", op.kind(), op.request, op.member, op.call.Round(time.Millisecond))
}

// show shortens the arguments of a violation.
func show(arg any) any {
	switch arg := arg.(type) {
	case []*mvccpb.Event:
		return listed(arg)
	case *watch:
		return arg.request
	case proto.Message, compare.Outcome:
		return fmt.Sprintf("{%.1000v}", arg)
	}
	return arg
}

// listed shows the keys and revisions at both ends of a list of events. A short list is also shown
// in full, because the difference may be in a value or a version.
func listed(events []*mvccpb.Event) string {
	var words []string
	for _, e := range events {
		words = append(words, fmt.Sprintf("%s %s@%d", e.Type, e.Kv.GetKey(), e.Kv.GetModRevision()))
	}
	if len(words) > 6 {
		words = slices.Replace(words, 3, len(words)-3, "…")
	}

	text := fmt.Sprintf("%d events [%s]", len(events), strings.Join(words, ", "))
	if len(events) > 0 && len(events) <= 3 {
		text += fmt.Sprintf(", in full: %v", events)
	}
	return text
}
