package v2store

import (
	"encoding/json"
	"fmt"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Stats counts operations by kind and outcome. It is saved with the store, so the counts survive a
// restart. Writes go through the Raft log, so their counts are the same on all members. The counts for
// Get are local to a member, and include the server's own reads. Those counts are updated atomically,
// since calls to Get run concurrently.
//
// Each operation is counted once, and a rejected one always counts as a failure. This differs from
// etcd 3.4, which counts some rejected updates and deletes as successes. etcd 3.4 also counts an
// attempt to create a node under a file as both a failed create and a failed set.
type Stats struct {
	GetSuccess              uint64 `json:"getsSuccess"`
	GetFail                 uint64 `json:"getsFail"`
	SetSuccess              uint64 `json:"setsSuccess"`
	SetFail                 uint64 `json:"setsFail"`
	DeleteSuccess           uint64 `json:"deleteSuccess"`
	DeleteFail              uint64 `json:"deleteFail"`
	UpdateSuccess           uint64 `json:"updateSuccess"`
	UpdateFail              uint64 `json:"updateFail"`
	CreateSuccess           uint64 `json:"createSuccess"`
	CreateFail              uint64 `json:"createFail"`
	CompareAndSwapSuccess   uint64 `json:"compareAndSwapSuccess"`
	CompareAndSwapFail      uint64 `json:"compareAndSwapFail"`
	CompareAndDeleteSuccess uint64 `json:"compareAndDeleteSuccess"`
	CompareAndDeleteFail    uint64 `json:"compareAndDeleteFail"`
	ExpireCount             uint64 `json:"expireCount"`
	Watchers                uint64 `json:"watchers"`
}

// count increments *success if err is nil, and *fail otherwise.
func count(success, fail *uint64, err error) {
	if err != nil {
		atomic.AddUint64(fail, 1)
		return
	}
	atomic.AddUint64(success, 1)
}

// clone returns a copy of the counts. The caller must hold worldLock at least for reading, so that
// only the two counts for Get can change concurrently.
func (s *Stats) clone() *Stats {
	return &Stats{
		GetSuccess:              atomic.LoadUint64(&s.GetSuccess),
		GetFail:                 atomic.LoadUint64(&s.GetFail),
		SetSuccess:              s.SetSuccess,
		SetFail:                 s.SetFail,
		DeleteSuccess:           s.DeleteSuccess,
		DeleteFail:              s.DeleteFail,
		UpdateSuccess:           s.UpdateSuccess,
		UpdateFail:              s.UpdateFail,
		CreateSuccess:           s.CreateSuccess,
		CreateFail:              s.CreateFail,
		CompareAndSwapSuccess:   s.CompareAndSwapSuccess,
		CompareAndSwapFail:      s.CompareAndSwapFail,
		CompareAndDeleteSuccess: s.CompareAndDeleteSuccess,
		CompareAndDeleteFail:    s.CompareAndDeleteFail,
		ExpireCount:             s.ExpireCount,
		Watchers:                s.Watchers,
	}
}

func (s *Stats) json() []byte {
	b, err := json.Marshal(s)
	if err != nil {
		panic(fmt.Sprintf("v2store: cannot encode the statistics: %v", err))
	}
	return b
}

var (
	readsTotal        = counter("reads_total", "The number of v2 reads, by action.")
	readsFailedTotal  = counter("reads_failed_total", "The number of failed v2 reads, by action.")
	writesTotal       = counter("writes_total", "The number of v2 writes, by action.")
	writesFailedTotal = counter("writes_failed_total", "The number of failed v2 writes, by action.")

	expiresTotal = promauto.NewCounter(prometheus.CounterOpts{
		Name: "etcd_debugging_store_expires_total",
		Help: "The number of v2 keys that have expired.",
	})
	watchRequestsTotal = promauto.NewCounter(prometheus.CounterOpts{
		Name: "etcd_debugging_store_watch_requests_total",
		Help: "The number of v2 watch requests.",
	})
	watching = promauto.NewGauge(prometheus.GaugeOpts{
		Name: "etcd_debugging_store_watchers",
		Help: "The number of active v2 watchers.",
	})
)

func counter(name, help string) *prometheus.CounterVec {
	return promauto.NewCounterVec(prometheus.CounterOpts{
		Namespace: "etcd_debugging", Subsystem: "store", Name: name, Help: help,
	}, []string{"action"})
}

// reportRead updates the metrics for a Get.
func reportRead(recursive bool, err error) {
	action := Get
	if recursive {
		action = "getRecursive"
	}
	report(readsTotal, readsFailedTotal, action, err)
}

func reportWrite(action string, err error) { report(writesTotal, writesFailedTotal, action, err) }

// report increments the total counter for the action. If err is not nil, it also increments the
// counter of failures.
func report(total, failed *prometheus.CounterVec, action string, err error) {
	total.WithLabelValues(action).Inc()
	if err != nil {
		failed.WithLabelValues(action).Inc()
	}
}
