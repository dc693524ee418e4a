package tickets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch07-server/apply"
	"insideetcd/labs/9a-tickets/office"
	"insideetcd/labs/internal/explain"

	"google.golang.org/grpc"
)

// A hall has one office for each member of a cluster, and intercepts the offices' requests.
type hall struct {
	*cluster
	offices []office.Office // in the order of the members

	behind     bool // whether serializable reads find nothing, as on a member that is far behind
	overtaking bool // whether the current call is made while another one is delayed
	brief      bool // whether the story leaves out the contents of transactions and responses
}

// open returns a hall on a new single-member cluster.
func open(t testing.TB) *hall { return hallOn(start(t, 1)) }

// hallOn returns a hall with one office for each member of c.
func hallOn(c *cluster) *hall {
	h := &hall{cluster: c}
	for _, m := range c.members {
		client := c.connect(m.Member, grpc.WithChainUnaryInterceptor(h.intercept))
		h.offices = append(h.offices, office.Office{KV: client})
	}
	return h
}

// order returns a customer's order with the ID n.
func order(customer string, n int) office.Order {
	return office.Order{Customer: customer, ID: fmt.Sprint(n)}
}

// A fault interferes with one request. It calls send if the request is to reach the cluster, and returns the
// error that the office gets.
type fault func(send func() error) error

// faults assigns faults to the requests for one order, which are numbered from 1.
type faults map[int]fault

var errTimeout = errors.New("request timed out")

// loseRequest is a fault that times out without sending the request.
func (h *hall) loseRequest(func() error) error {
	h.Tell(lang.Text{EN: "  this request is lost", ZH: "  這個請求丟失了"})
	return errTimeout
}

// loseResponse is a fault that sends the request, but then times out.
func (h *hall) loseResponse(send func() error) error {
	h.Tell(lang.Text{EN: "  it is executed, but its response is lost", ZH: "  請求執行了，但回應丟失了"})
	return errors.Join(send(), errTimeout)
}

// overtake returns a fault that delays a request until other has run.
func (h *hall) overtake(other func()) fault {
	return func(send func() error) error {
		h.Tell(lang.Text{
			EN: "  this request is delayed; meanwhile, at another office:",
			ZH: "  這個請求在路上耽擱了。與此同時，在另一個售票處：",
		})
		h.overtaking = true
		other()
		h.overtaking = false
		h.Tell(lang.Text{EN: "  the first office's delayed request arrives", ZH: "  先前耽擱的請求到達了"})
		return send()
	}
}

// sell calls Sell at the first office, and seat calls Seat. Both return the seat.
func (h *hall) sell(o office.Order, f faults) int {
	return h.ask("Sell", office.Office.Sell, &visit{order: o, faults: f})
}

func (h *hall) seat(o office.Order, f faults) int {
	return h.ask("Seat", office.Office.Seat, &visit{order: o, faults: f})
}

// A visit is a customer's attempt to get a result for one order, including all retries. The context of each
// request carries its visit.
type visit struct {
	order  office.Order
	office int // an index into hall.offices
	faults faults
	once   bool // whether the customer leaves after an error, instead of retrying

	// pause, if not nil, is called before each request, which is sent only after pause returns.
	pause func(isWrite bool)

	name     string // the call, as the story shows it
	requests int
	failed   bool // whether a request of the current call has failed
}

type visitKey struct{}

const (
	maxRequests = 100
	noResult    = -1
)

var callIsBlocked = lang.Text{
	EN: "%s has not returned after %v, because this call or a concurrent one is blocked, sleeps, or loops forever.\n" +
		"An office must retry without sleeping, and must not use a package-level lock or channel (task 9A.2).",
	ZH: "%s過了%v還沒有傳回：這次呼叫或者同時進行的另一次呼叫，可能阻塞了、在sleep，或者陷入了無窮迴圈。\n" +
		"售票處重試之前不要sleep，也不能使用全局的鎖或channel（任務9A.2）。",
}

// ask calls a method of an office as a customer would, which means that it retries after each error from the
// cluster. It returns the seat, or noResult if the customer leaves after an error.
func (h *hall) ask(name string, method func(office.Office, context.Context, office.Order) (int, error), v *visit) int {
	v.name = fmt.Sprintf("%s(%s/%s)", name, v.order.Customer, v.order.ID)
	if h.overtaking {
		v.name = explain.Sprintf(lang.Text{EN: "%s at the other office", ZH: "另一個售票處的%s"}, v.name)
	} else if len(h.offices) > 1 {
		v.name = explain.Sprintf(lang.Text{EN: "%s via %s", ZH: "%[2]s上的%[1]s"}, v.name, h.members[v.office].Name)
	}

	// Only a panic can end a call that is blocked, or a loop that sends no requests. If calls overlap, the oldest
	// one times out first, although the test may be delaying it to wait for the one that is blocked.
	watchdog := time.AfterFunc(timeout, func() { panic(explain.Sprintf(callIsBlocked, v.name, timeout)) })
	defer watchdog.Stop()

	ctx := context.WithValue(h.T.Context(), visitKey{}, v)
	for {
		h.Tell(lang.Text{EN: "%s is called", ZH: "呼叫%s"}, v.name)
		v.failed = false
		seat, err := method(h.offices[v.office], ctx, v.order)
		h.Tell(lang.Text{EN: "%s returns %d, %v", ZH: "%s傳回%d, %v"}, v.name, seat, err)
		if err == nil {
			return seat
		}
		if !v.failed {
			expected := lang.Text{EN: "no error, because no request has failed", ZH: "沒有請求失敗，所以不傳回錯誤"}
			h.fail(ruleResponds, expected, err.Error())
		}
		if v.once {
			return noResult
		}
		h.settle()
	}
}

// intercept adds an office's request to the story, and sends it unless a fault says otherwise.
func (h *hall) intercept(
	ctx context.Context, method string, request, response any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) (err error) {
	v, ok := ctx.Value(visitKey{}).(*visit)
	ok = ok && ctx.Done() != nil // a context that keeps only the values cannot be canceled
	expect(h, ruleResponds, lang.Text{EN: "the request uses the given ctx", ZH: "請求使用了傳入的ctx"}, true, ok)
	read, isRead := request.(*pb.RangeRequest)
	if v.pause != nil {
		v.pause(!isRead)
	}

	v.requests++
	if v.requests > maxRequests {
		expected := explain.Sprintf(lang.Text{EN: "at most %d requests", ZH: "最多%d個請求"}, maxRequests)
		h.fail(ruleResponds, expected, v.requests)
	}

	// A transaction that contains only serializable reads can be as stale as those reads on their own.
	reads := []*pb.RangeRequest{read}
	if txn, ok := request.(*pb.TxnRequest); ok && apply.IsTxnSerializable(txn) {
		for _, op := range slices.Concat(txn.Success, txn.Failure) {
			reads = append(reads, op.GetRequestRange())
		}
	}
	for _, r := range reads {
		if h.behind && r.GetSerializable() && r.Revision == 0 {
			r.Revision = 1
		}
	}

	what := path.Base(method)
	if isRead || !h.brief {
		what = cmp.Or(describeRequest(request), what)
	}
	if v.pause == nil {
		h.Tell(lang.Text{EN: "  request %d: %s", ZH: "  第%d個請求：%s"}, v.requests, what)
	} else {
		h.Tell(lang.Text{EN: "  %s, request %d: %s", ZH: "  %s，第%d個請求：%s"}, v.name, v.requests, what)
	}

	send := func() error { return invoke(ctx, method, request, response, conn, options...) }
	if fault := v.faults[v.requests]; fault != nil {
		err = fault(send)
	} else {
		err = send()
	}
	v.failed = v.failed || err != nil

	if result := describeResponse(response); result != "" && err == nil && !h.brief {
		h.Tell(lang.Text{EN: "    response: %s", ZH: "    回應：%s"}, result)
	}
	return err
}

// describeRequest returns a request as the story shows it, or "" if it does not read or write keys. Long values are
// cut off here and in responses, because a test's output is limited.
func describeRequest(request any) string {
	switch r := request.(type) {
	case *pb.RangeRequest:
		return fmt.Sprintf("Get %s", r.Key)
	case *pb.PutRequest:
		return fmt.Sprintf("Put %s %.40q", r.Key, r.Value)
	case *pb.DeleteRangeRequest:
		return fmt.Sprintf("Delete %s", r.Key)
	case *pb.TxnRequest:
		text := "Txn" + describeClause("If", r.Compare, describeComparison)
		return text + describeClause("Then", r.Success, describeOp) + describeClause("Else", r.Failure, describeOp)
	}
	return ""
}

// describeClause returns one of the three parts of a transaction, preceded by a space, or "" if that part is empty.
func describeClause[T any](name string, items []T, describe func(T) string) string {
	if len(items) == 0 {
		return ""
	}
	var texts []string
	for _, item := range items {
		texts = append(texts, describe(item))
	}
	return fmt.Sprintf(" %s(%s)", name, strings.Join(texts, ", "))
}

func describeOp(op *pb.RequestOp) string {
	switch r := op.Request.(type) {
	case *pb.RequestOp_RequestRange:
		return describeRequest(r.RequestRange)
	case *pb.RequestOp_RequestPut:
		return describeRequest(r.RequestPut)
	case *pb.RequestOp_RequestDeleteRange:
		return describeRequest(r.RequestDeleteRange)
	case *pb.RequestOp_RequestTxn:
		return describeRequest(r.RequestTxn)
	}
	return ""
}

var comparisonOperators = map[pb.Compare_CompareResult]string{
	pb.Compare_EQUAL: "=", pb.Compare_NOT_EQUAL: "!=", pb.Compare_GREATER: ">", pb.Compare_LESS: "<",
}

// describeComparison returns a condition of a transaction, using the names that package clientv3 gives its targets.
func describeComparison(c *pb.Compare) string {
	operator := comparisonOperators[c.Result]
	switch c.Target {
	case pb.Compare_VALUE:
		return fmt.Sprintf("Value(%s) %s %.40q", c.Key, operator, c.GetValue())
	case pb.Compare_VERSION:
		return fmt.Sprintf("Version(%s) %s %d", c.Key, operator, c.GetVersion())
	case pb.Compare_CREATE:
		return fmt.Sprintf("CreateRevision(%s) %s %d", c.Key, operator, c.GetCreateRevision())
	case pb.Compare_MOD:
		return fmt.Sprintf("ModRevision(%s) %s %d", c.Key, operator, c.GetModRevision())
	}
	return fmt.Sprintf("LeaseValue(%s) %s %d", c.Key, operator, c.GetLease())
}

var nothingFound = lang.Text{EN: "no such key", ZH: "鍵不存在"}

// describeResponse returns what an office learns from the response to a read or a transaction. For any other
// response, it returns "".
func describeResponse(response any) string {
	switch r := response.(type) {
	case *pb.RangeResponse:
		return describeFound(r)
	case *pb.TxnResponse:
		text := fmt.Sprintf("Succeeded = %t", r.Succeeded)
		for _, op := range r.Responses {
			if found := op.GetResponseRange(); found != nil {
				text += "; " + describeFound(found)
			}
		}
		return text
	}
	return ""
}

// describeFound returns the key that a read has found. Of several keys, it shows only the first and their number.
func describeFound(r *pb.RangeResponse) string {
	if r.Count == 0 {
		return explain.Phrase(nothingFound)
	}
	count := fmt.Sprintf("Count = %d", r.Count)
	if len(r.Kvs) == 0 { // the request asked only for the count
		return count
	}

	kv := r.Kvs[0]
	first := fmt.Sprintf("%s = %.40q (CreateRevision %d, ModRevision %d, Version %d)",
		kv.Key, kv.Value, kv.CreateRevision, kv.ModRevision, kv.Version)
	if r.Count > 1 {
		return first + ", …, " + count
	}
	return first
}
