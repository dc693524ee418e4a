package capstone

import (
	"context"
	"errors"
	"fmt"
	"path"
	"testing"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/9a-capstone/office"
	"insideetcd/labs/internal/explain"

	"google.golang.org/grpc"
)

// hall runs offices on a cluster, and sees each of their requests.
type hall struct {
	*cluster
	kv clientv3.KV

	behind     bool // serializable reads find nothing, as at a member that is far behind
	overtaking bool // the calls are those of another office
}

// open returns a hall on a new cluster of one member.
func open(t testing.TB) *hall { return hallOn(start(t, 1)) }

func hallOn(c *cluster) *hall {
	h := &hall{cluster: c}
	h.kv = c.connect(c.machines[0].Member, grpc.WithChainUnaryInterceptor(h.intercept))
	return h
}

// order returns the n-th order of a customer.
func order(customer string, n int) office.Order {
	return office.Order{Customer: customer, ID: fmt.Sprint(n)}
}

// A fault happens to one request of an office. send sends this request.
type fault func(send func() error) error

// faults has a fault for some requests of an order. They are counted from 1.
type faults map[int]fault

var errTimeout = errors.New("request timed out")

func (h *hall) loseRequest(func() error) error {
	h.Tell(lang.Text{EN: "  this request is lost", ZH: "  這個請求遺失了"})
	return errTimeout
}

func (h *hall) loseAnswer(send func() error) error {
	h.Tell(lang.Text{EN: "  it is executed, but its answer is lost", ZH: "  請求執行了，但回覆遺失了"})
	return errors.Join(send(), errTimeout)
}

// overtake delays a request until other has run.
func (h *hall) overtake(other func()) fault {
	return func(send func() error) error {
		h.Tell(lang.Text{EN: "  this request is delayed; meanwhile, at another office:", ZH: "  這個請求延遲了；同時在另一個售票處："})
		h.overtaking = true
		other()
		h.overtaking = false
		h.Tell(lang.Text{EN: "  the delayed request of the first office arrives", ZH: "  原售票處延遲的請求送達"})
		return send()
	}
}

// sell and seat call an office as a customer does: again after each error of the cluster.
func (h *hall) sell(o office.Order, f faults) int { return h.ask("Sell", office.Office.Sell, o, f) }
func (h *hall) seat(o office.Order, f faults) int { return h.ask("Seat", office.Office.Seat, o, f) }

// visit is the requests for one order. Their context has it.
type visit struct {
	faults   faults
	requests int
	failed   bool // a request of the current call
}

type visitKey struct{}

const maxRequests = 100

func (h *hall) ask(name string, call func(office.Office, context.Context, office.Order) (int, error), o office.Order, f faults) int {
	name = fmt.Sprintf("%s(%s/%s)", name, o.Customer, o.ID)
	if h.overtaking {
		name = explain.Sprintf(lang.Text{EN: "%s of the other office", ZH: "另一個售票處的%s"}, name)
	}
	defer time.AfterFunc(patience, func() { panic(name + ": " + ruleAnswer) }).Stop() // nothing else ends a loop
	for v := (&visit{faults: f}); ; v.failed = false {
		h.Tell(lang.Text{EN: "%s is called", ZH: "呼叫%s"}, name)
		seat, err := call(office.Office{KV: h.kv}, context.WithValue(h.T.Context(), visitKey{}, v), o)
		h.Tell(lang.Text{EN: "%s returns %d, %v", ZH: "%s傳回%d, %v"}, name, seat, err)
		switch {
		case err == nil:
			return seat
		case !v.failed:
			h.fail(ruleAnswer, lang.Text{EN: "a seat, because no request has failed", ZH: "一個座位，因為沒有請求失敗"}, err.Error())
		}
		h.settle()
	}
}

func (h *hall) intercept(ctx context.Context, method string, request, answer any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) (err error) {
	v, ok := ctx.Value(visitKey{}).(*visit)
	expect(h, ruleAnswer, lang.Text{EN: "the request has the caller's context", ZH: "請求帶有呼叫者的context"}, true, ok)
	if v.requests++; v.requests > maxRequests {
		h.fail(ruleAnswer, lang.Text{EN: "an answer", ZH: "得到回覆"}, explain.Sprintf(lang.Text{EN: "more than %d requests", ZH: "超過%d個請求"}, maxRequests))
	}
	what := path.Base(method)
	if read, ok := request.(*pb.RangeRequest); ok {
		what = fmt.Sprintf("Get %s", read.Key)
		if read.Serializable && h.behind {
			read.Revision = 1
		}
	}
	h.Tell(lang.Text{EN: "  request %d: %s", ZH: "  第%d個請求：%s"}, v.requests, what)
	send := func() error { return invoke(ctx, method, request, answer, conn, options...) }
	if fault := v.faults[v.requests]; fault != nil {
		err = fault(send)
	} else {
		err = send()
	}
	v.failed = v.failed || err != nil
	return err
}
