package statemachine

import (
	"reflect"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// applySeconds measures how long it takes to apply an entry, not counting any time spent in Raft. An
// entry that is slow here is slow on every member. The metric's name comes from etcd 3.5.
var applySeconds = promauto.NewHistogramVec(prometheus.HistogramOpts{
	Namespace: "etcd",
	Subsystem: "server",
	Name:      "apply_duration_seconds",
	Help:      "Time to apply an entry, by API version, operation and success.",
	Buckets:   prometheus.ExponentialBuckets(0.0001, 2, 20),
}, []string{"version", "op", "success"})

func observeApply(version, operation string, start time.Time, err error) {
	success := strconv.FormatBool(err == nil)
	applySeconds.WithLabelValues(version, operation, success).Observe(time.Since(start).Seconds())
}

// operations lists the fields of an InternalRaftRequest that can hold the actual request. Their names
// serve as the metric's "op" label.
var operations = func() (fields []reflect.StructField) {
	entry := reflect.TypeFor[pb.InternalRaftRequest]()
	for f := range entry.Fields() {
		if f.IsExported() && f.Type.Kind() == reflect.Pointer && f.Name != "Header" {
			fields = append(fields, f)
		}
	}
	return fields
}()

// operation returns the name of the request in r, such as "Put".
func operation(r *pb.InternalRaftRequest) string {
	switch { // avoid reflection for the most common requests
	case r.Put != nil:
		return "Put"
	case r.Txn != nil:
		return "Txn"
	}

	entry := reflect.ValueOf(r).Elem()
	for _, f := range operations {
		if !entry.Field(f.Index[0]).IsNil() {
			return f.Name
		}
	}
	return "none"
}
