// Package membershippb defines the log entries that etcd 3.5 and later use for membership changes.
// A 3.4 cluster records the same changes as an etcdserverpb.Request, so this project reads these
// entries but never writes them.
package membershippb
