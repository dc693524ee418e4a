package compare

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/oracle/draw"
)

const (
	pollInterval = 2 * time.Millisecond

	// settleTime is how long to wait for missing watch events before attributing their absence to a
	// known difference between the model and the target.
	settleTime = 400 * time.Millisecond
)

// maxWatches is the maximum number of watches that are open at the same time.
const maxWatches = 5

// Run executes the steps on both a new model and target, which must be empty. It returns the first
// divergence that is not a known difference. An error means that the target failed in some other
// way, for example because the connection was lost.
func Run(target Target, steps []Step, o Options) (Report, *Divergence, error) {
	r := newRun(target, o)
	for _, step := range steps {
		if err := r.do(step.draw(r.model, r.o)); err != nil {
			return r.end(err)
		}
	}
	return r.end(r.finish())
}

// Replay is like [Run], but takes an explicit list of requests. A *pb.WatchCreateRequest starts a
// watch, whose events are compared at the end.
func Replay(target Target, history []any, o Options) (Report, *Divergence, error) {
	r := newRun(target, o)
	for _, what := range history {
		if w, ok := what.(*pb.WatchCreateRequest); ok {
			what = watch{w}
		}
		if err := r.do(what); err != nil {
			return r.end(err)
		}
	}
	return r.end(r.compareWatches())
}

func newRun(target Target, o Options) *run {
	r := &run{target: target, model: model.New(), o: o}
	r.model.MinTTL = max(o.MinTTL, 1)
	return r
}

func (r *run) end(err error) (Report, *Divergence, error) {
	if d, ok := errors.AsType[divergedError](err); ok {
		return r.report, d.Divergence, nil
	}
	if err != nil && !errors.Is(err, errEnd) {
		return r.report, nil, fmt.Errorf("after %d requests: %w", r.report.Requests, err)
	}
	return r.report, nil, nil
}

// errEnd ends a comparison early, after a known difference has left the model and the target with
// different data.
var errEnd = errors.New("end of history")

type divergedError struct{ *Divergence }

func (divergedError) Error() string { return "diverged" }

type run struct {
	target  Target
	model   *model.Store
	o       Options
	watches []openWatch
	nextID  int64
	report  Report
	trace   []string
}

// An openWatch is a watch that exists on both the model and the target.
type openWatch struct {
	id      int64
	watcher model.Watcher
	want    []*mvccpb.Event // all events that the model has delivered so far
	lags    bool            // whether the watch began in the past, and the target may not have caught up
}

// finish changes every key, so that each watch receives some final events. Waiting for the final
// events reveals whether any earlier events were missing or unexpected.
func (r *run) finish() error {
	if r.o.Accounts {
		return nil // there are no watches
	}

	err := r.request(&pb.DeleteRangeRequest{Key: []byte{0}, RangeEnd: []byte{0}})
	for i := 0; i < len(draw.Keys) && err == nil; i++ {
		err = r.request(&pb.PutRequest{Key: []byte(draw.Keys[i])})
	}
	if err == nil {
		err = r.compareWatches()
	}
	for len(r.watches) > 0 && err == nil {
		err = r.cancelOldest()
	}
	return err
}

func (r *run) do(what any) error {
	switch what := what.(type) {
	case watch:
		return r.watch(what.request)
	case watchCheck:
		return r.compareWatches()
	case cancel:
		return r.cancelOldest()
	case expiry:
		return r.expire(what)
	case *pb.CompactionRequest:
		if err := r.compareWatches(); err != nil {
			return err
		}
	}
	return r.request(what)
}

// request sends a request to the model and to the target.
func (r *run) request(request any) error {
	if r.o.Skip != nil && r.o.Skip(r.model, request) {
		return nil
	}

	r.report.Requests++
	r.trace = append(r.trace, describe(request))

	before := r.model.Clone()
	var want, got Outcome
	want.Response, want.Err = r.model.Do(request)
	got.Response, got.Err = r.target.Do(request)
	if got.Err != nil && !isRefusal(got.Err) {
		return fmt.Errorf("%v: %w", request, got.Err)
	}
	if Same(want, got) {
		return nil
	}
	return r.diverged(&Divergence{Before: before, Request: request, Want: want, Got: got})
}

func describe(request any) string {
	if call, isCall := request.(model.Call); isCall {
		return call.String()
	}
	return fmt.Sprintf("%T{%v}", request, request)
}

func isRefusal(err error) bool {
	_, ok := errors.AsType[*model.Error](err)
	return ok
}

// diverged handles a difference between the model and the target. It returns nil if the difference
// is listed in Options.Rows and the comparison can continue.
func (r *run) diverged(d *Divergence) error {
	d.Trace = slices.Clone(r.trace)
	if row := r.explains(d); row != nil {
		r.report.row(row.ID, 1)
		if row.Ends {
			return errEnd
		}
		return nil
	}
	return divergedError{d}
}

func (r *run) explains(d *Divergence) *Row {
	for i, row := range r.o.Rows {
		if row.Explains(d) {
			return &r.o.Rows[i]
		}
	}
	return nil
}

func (r *run) watch(request *pb.WatchCreateRequest) error {
	if len(r.watches) == maxWatches {
		if err := r.cancelOldest(); err != nil {
			return err
		}
	}

	r.report.Watches++
	r.nextID++
	r.trace = append(r.trace, fmt.Sprintf("watch %d {%v}", r.nextID, request))

	w, want := r.model.Watch(request)
	got := r.target.Watch(r.nextID, request)
	if got != nil && !isRefusal(got) {
		return fmt.Errorf("watch %v: %w", request, got)
	}

	if want != nil || got != nil {
		if sameError(want, got) {
			return nil
		}
		return r.diverged(&Divergence{
			Before:  r.model.Clone(),
			Request: request,
			Want:    Outcome{Err: want},
			Got:     Outcome{Err: got},
		})
	}
	r.watches = append(r.watches, openWatch{id: r.nextID, watcher: w, lags: w.Next <= r.model.Rev()})
	return nil
}

func (r *run) cancelOldest() error {
	if len(r.watches) == 0 {
		return nil
	}
	r.trace = append(r.trace, fmt.Sprintf("cancel %d", r.watches[0].id))
	err := r.target.Cancel(r.watches[0].id)
	r.watches = r.watches[1:]
	return err
}

// compareWatches compares the events that each watch has received so far from the model and from the
// target. It stops tracking a watch that a compaction has canceled or that shows a known difference.
func (r *run) compareWatches() error {
	for i := 0; i < len(r.watches); i++ {
		over, err := r.compareWatch(&r.watches[i])
		if err != nil {
			return err
		}
		if over {
			r.watches = slices.Delete(r.watches, i, i+1)
			i--
		}
	}
	return nil
}

// compareWatch waits for the target to deliver the events that the model expects for w, and reports
// whether the watch has ended.
func (r *run) compareWatch(w *openWatch) (over bool, err error) {
	events, watcher, ended := r.model.Events(w.watcher)
	w.watcher = watcher
	w.want = append(w.want, events...)
	r.report.Events += len(events)
	want := Watched{Events: w.want}
	if ended != nil {
		want.CompactRevision = r.model.Compacted()
	}

	deadline := time.Now().Add(r.o.Timeout)
	settled := time.Now().Add(settleTime)
	tick := time.NewTicker(pollInterval) // the target may be in another process, so it has to be polled
	defer tick.Stop()
	for {
		got := r.target.Watched(w.id)
		if sameEvents(want, got) {
			w.lags = w.lags && len(want.Events) == 0
			return ended != nil, nil
		}
		if w.mayHaveEnded(got, r.model.Compacted()) {
			return true, nil
		}

		d := &Divergence{Before: r.model.Clone(), Watcher: w.watcher, Events: [2]Watched{want, got}}
		wronglyCanceled := got.CompactRevision != 0 && want.CompactRevision == 0
		cannotRecover := wronglyCanceled || len(got.Events) > len(want.Events)
		if cannotRecover || time.Now().After(deadline) || time.Now().After(settled) && r.explains(d) != nil {
			if err := r.diverged(d); err != nil {
				return false, err
			}
			return true, r.target.Cancel(w.id)
		}
		<-tick.C
	}
}

// mayHaveEnded reports whether the target was allowed to cancel a watch that is still open in the
// model. This can happen if the watch started at a past revision, and a compaction arrived before
// the watch had delivered any events.
func (w *openWatch) mayHaveEnded(got Watched, compacted int64) bool {
	return w.lags && len(got.Events) == 0 &&
		got.CompactRevision > w.watcher.Request.StartRevision && got.CompactRevision <= compacted
}

// expire grants a short lease and waits for the lease to expire on the target. It then advances the
// model's clock to match, and compares all keys.
func (r *run) expire(e expiry) error {
	if err := r.request(&pb.LeaseGrantRequest{ID: e.id, TTL: r.model.MinTTL}); err != nil {
		return err
	}
	for _, key := range e.keys {
		if err := r.request(&pb.PutRequest{Key: []byte(key), Lease: e.id}); err != nil {
			return err
		}
	}

	r.trace = append(r.trace, fmt.Sprintf("wait for the end of lease %d", e.id))
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for begin := time.Now(); ; <-tick.C {
		got, err := r.target.Do(&pb.LeaseTimeToLiveRequest{ID: e.id})
		if err != nil {
			return err
		}
		// Check GrantedTTL, because TTL is also negative for an expired lease that has not been
		// revoked yet.
		if got.(*pb.LeaseTimeToLiveResponse).GrantedTTL == 0 {
			break
		}
		if time.Since(begin) > time.Minute {
			return fmt.Errorf("lease %d of %d s has not expired after a minute", e.id, r.model.MinTTL)
		}
	}

	r.model.Advance(r.model.Now() + time.Duration(r.model.MinTTL)*time.Second)
	return r.request(&pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}})
}

func sameEvents(a, b Watched) bool {
	sameEvent := func(x, y *mvccpb.Event) bool { return proto.Equal(x, y) }
	return a.CompactRevision == b.CompactRevision && slices.EqualFunc(a.Events, b.Events, sameEvent)
}

func sameError(a, b error) bool {
	var x, y *model.Error
	if errors.As(a, &x) != errors.As(b, &y) {
		return false
	}
	return x == nil || *x == *y
}

// Same reports whether two outcomes are equivalent. They must have the same error, or responses
// that differ only in details that the model cannot predict.
func Same(want, got Outcome) bool {
	if want.Err != nil || got.Err != nil {
		return sameError(want.Err, got.Err)
	}
	x, isMessage := want.Response.(proto.Message)
	y, isMessageToo := got.Response.(proto.Message)
	return isMessage && isMessageToo && proto.Equal(normalized(x), normalized(y))
}

// slackSeconds is how far a lease's remaining TTL on the target may differ from its TTL in the model.
// It is longer than any comparison takes to run.
const slackSeconds = 1000

// normalized returns a copy of response without the details that the model cannot predict. These
// are the cluster ID, the member ID, the Raft term, the authentication token, a lease's exact
// remaining time, and the order of unordered lists.
func normalized(response proto.Message) proto.Message {
	response = proto.Clone(response)
	if with, ok := response.(interface{ GetHeader() *pb.ResponseHeader }); ok && with.GetHeader() != nil {
		h := with.GetHeader()
		h.ClusterId, h.MemberId, h.RaftTerm = 0, 0, 0
	}

	switch r := response.(type) {
	case *pb.AuthenticateResponse:
		r.Token = ""
	case *pb.LeaseTimeToLiveResponse:
		if r.TTL > r.GrantedTTL-slackSeconds && r.TTL <= r.GrantedTTL {
			r.TTL = r.GrantedTTL
		}
		slices.SortFunc(r.Keys, slices.Compare)
	case *pb.LeaseLeasesResponse:
		slices.SortFunc(r.Leases, func(a, b *pb.LeaseStatus) int { return int(a.ID - b.ID) })
	}
	return response
}
