package traffic

import (
	"encoding/binary"
	"fmt"
	"net/http"

	"insideetcd/ch01-intro/ids"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// This file encodes the protocol independently of package rafthttp, so that the tests can compare bytes.

// setHeader sets the headers of a request from one member to another.
func setHeader(r *http.Request, from, to ids.ID) *http.Request {
	for name, value := range map[string]string{
		"X-Server-From": from.String(), "X-Server-Version": "3.4.23", "X-Min-Cluster-Version": "3.0.0",
		"X-Etcd-Cluster-ID": clusterID.String(), "X-Raft-To": to.String(), "X-PeerURLs": urlOf(from),
	} {
		r.Header.Set(name, value)
	}
	return r
}

// newEntries returns n entries from the given term, with consecutive indexes that start at first.
func newEntries(first, term uint64, n int) (list []pb.Entry) {
	for i := range uint64(n) {
		data := fmt.Appendf(nil, "entry %d of term %d", first+i, term)
		list = append(list, pb.Entry{Index: first + i, Term: term, Data: data})
	}
	return list
}

// word encodes a number as the streams do, in eight big-endian bytes.
func word(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// shortForm encodes an append that continues the last one (type 1 of the msgapp stream). It has only the fields
// that the receiver cannot compute.
func shortForm(commit uint64, list ...pb.Entry) []byte {
	b := append([]byte{1}, word(uint64(len(list)))...)
	for _, e := range list {
		b = append(b, word(uint64(e.Size()))...)
		b = e.AppendTo(b)
	}
	return append(b, word(commit)...)
}

// wholeForm encodes any append (type 2 of the msgapp stream).
func wholeForm(m pb.Message) []byte {
	header := append([]byte{2}, word(uint64(m.Size()))...)
	return m.AppendTo(header)
}
