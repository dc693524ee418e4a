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

// Draw writes an HTML page with a timeline of the requests around the violation.
//
// The page comes from Porcupine, which searches for a valid order of the requests and shows how far it
// gets. The real check is already done, so Porcupine's model is trivial. It accepts the requests in the
// order of their revisions, and never accepts the one that is known to be wrong.
func (v Violation) Draw(w io.Writer) error {
	model := porcupine.Model{
		Init: func() any { return int64(0) },
		Step: func(state, input, _ any) (bool, any) {
			op := input.(*operation)
			revision := revisionOf(op.response)
			return revision >= state.(int64) && op != v.wrong, revision
		},
		DescribeOperation: func(input, _ any) string { return input.(*operation).brief() },
		DescribeState:     func(state any) string { return fmt.Sprint("revision ", state) },
	}

	var ops []porcupine.Operation
	var rows []int // the client that each row of the timeline belongs to
	for _, op := range v.around {
		if !slices.Contains(rows, op.client) {
			rows = append(rows, op.client)
		}
		ops = append(ops, porcupine.Operation{
			ClientId: slices.Index(rows, op.client),
			Input:    op,
			Call:     int64(op.call),
			Return:   int64(op.end),
		})
	}
	_, info := porcupine.CheckOperationsVerbose(model, ops, 10*time.Second)

	note := porcupine.Annotation{Tag: "violation", Description: v.Rule, Details: v.Detail, BackgroundColor: "#ffb3ad"}
	if len(v.around) > 0 {
		note.Start, note.End = int64(v.around[0].call), int64(v.around[0].end)
	}
	info.AddAnnotations([]porcupine.Annotation{note})
	return porcupine.Visualize(model, info, w)
}

// around chooses the operations to draw for a violation. The wrong operation and its witness come first,
// followed by linearizable operations whose revision is close to the violation's.
func around(v Violation, all []*operation) []*operation {
	const maxOperations, maxDistance = 24, 3

	near := slices.DeleteFunc([]*operation{v.wrong, v.witness}, func(op *operation) bool { return op == nil })
	for _, op := range all {
		revision := revisionOf(op.response)
		isClose := revision > 0 && revision >= v.revision-maxDistance && revision <= v.revision+maxDistance
		if isClose && op.isLinearizable() && len(near) < maxOperations && !slices.Contains(near, op) {
			near = append(near, op)
		}
	}
	return near
}

// isLinearizable reports whether op is a write or a linearizable read of keys.
func (op *operation) isLinearizable() bool {
	switch r := op.request.(type) {
	case *pb.RangeRequest:
		return !r.Serializable
	case *pb.PutRequest, *pb.DeleteRangeRequest, *pb.TxnRequest:
		return true
	}
	return false
}

// kind returns the name of the request's method, such as "Put".
func (op *operation) kind() string {
	_, name, _ := strings.Cut(fmt.Sprintf("%T", op.request), ".")
	return strings.TrimSuffix(name, "Request")
}

// brief returns the operation's label in the timeline.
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

// show implements consistency.Config.Show. It shortens the values that appear in a violation's text.
func show(arg any) any {
	switch arg := arg.(type) {
	case []*mvccpb.Event:
		return summarize(arg)
	case *watch:
		return arg.request
	case proto.Message, compare.Outcome:
		return fmt.Sprintf("{%.1000v}", arg)
	}
	return arg
}

// summarize lists the keys and revisions of the first and last few events. A short list is also shown
// in full, because the difference may be in a value or a version.
func summarize(events []*mvccpb.Event) string {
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
