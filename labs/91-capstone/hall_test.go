package capstone

import (
	"context"
	"errors"
	"fmt"
	"path"
	"testing"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/labs/91-capstone/office"
	"insideetcd/labs/explain"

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
	h.Tell("  this request is lost")
	return errTimeout
}

func (h *hall) loseAnswer(send func() error) error {
	h.Tell("  it is executed, but its answer is lost")
	return errors.Join(send(), errTimeout)
}

// overtake delays a request until other has run.
func (h *hall) overtake(other func()) fault {
	return func(send func() error) error {
		h.Tell("  this request is delayed; meanwhile, at another office:")
		h.overtaking = true
		other()
		h.overtaking = false
		h.Tell("  the delayed request of the first office arrives")
		return send()
	}
}

// refused stands for office.ErrLimit among seats.
const refused = -1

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
		name = explain.Sprintf("%s of the other office", name)
	}
	defer time.AfterFunc(patience, func() { panic(name + ": " + ruleAnswer) }).Stop() // nothing else ends a loop
	for v := (&visit{faults: f}); ; v.failed = false {
		h.Tell("%s is called", name)
		seat, err := call(office.Office{KV: h.kv}, context.WithValue(h.T.Context(), visitKey{}, v), o)
		h.Tell("%s returns %d, %v", name, seat, err)
		switch {
		case err == nil:
			return seat
		case errors.Is(err, office.ErrLimit):
			return refused
		case !v.failed:
			h.fail(ruleAnswer, "a seat, because no request has failed", err.Error())
		}
		h.settle()
	}
}

func (h *hall) intercept(ctx context.Context, method string, request, answer any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) (err error) {
	v, ok := ctx.Value(visitKey{}).(*visit)
	expect(h, ruleAnswer, "the request has the caller's context", true, ok)
	if v.requests++; v.requests > maxRequests {
		h.fail(ruleAnswer, "an answer", explain.Sprintf("more than %d requests", maxRequests))
	}
	what := path.Base(method)
	if read, ok := request.(*pb.RangeRequest); ok {
		what = fmt.Sprintf("Get %s", read.Key)
		if read.Serializable && h.behind {
			read.Revision = 1
		}
	}
	h.Tell("  request %d: %s", v.requests, what)
	send := func() error { return invoke(ctx, method, request, answer, conn, options...) }
	if fault := v.faults[v.requests]; fault != nil {
		err = fault(send)
	} else {
		err = send()
	}
	v.failed = v.failed || err != nil
	return err
}
