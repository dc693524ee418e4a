package v2store

import (
	"encoding/json"
	"fmt"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Stats counts the operations by kind and result. It is saved with the store, so the counts
// continue after a restart. Writes are in the replicated log, so their counts are equal on all
// members; the counts of Get are not, and include reads of the server itself.
//
// A refused operation is counted as failed, and each operation once. etcd 3.4 counts a refused
// update of a directory, and a refused update or delete of the root, as successful, and counts a
// create below a file also as a failed set.
//
// Gets run at the same time under the read lock, so every count is changed atomically.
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

// count increases the count of the result.
func count(success, fail *uint64, err error) {
	if err != nil {
		atomic.AddUint64(fail, 1)
		return
	}
	atomic.AddUint64(success, 1)
}

// clone copies the counts. The caller holds worldLock at least for reading, so only the two
// counts of Get can change in the meantime.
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

// reportRead counts a Get.
func reportRead(recursive bool, err error) {
	action := Get
	if recursive {
		action = "getRecursive"
	}
	report(readsTotal, readsFailedTotal, action, err)
}

func reportWrite(action string, err error) { report(writesTotal, writesFailedTotal, action, err) }

// report counts every operation in total, and a refused one in failed as well.
func report(total, failed *prometheus.CounterVec, action string, err error) {
	total.WithLabelValues(action).Inc()
	if err != nil {
		failed.WithLabelValues(action).Inc()
	}
}
