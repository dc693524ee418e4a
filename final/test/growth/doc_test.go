// Package growth checks that an operation does not become more expensive as a member holds more data.
// It consists only of a benchmark, which prints a table when it is done:
//
//	go test ./final/test/growth -run '^$' -bench . -benchtime 1x -cpu 1
//
// The benchmark starts a real member and fills it along one dimension, for example with n leases. It
// then measures each operation through the client library and gRPC, and repeats all of this with 20n
// leases. The rule is that no operation may cost more than twice as much at the larger size. An
// operation that has to touch all of the data, such as revoking a lease with n keys, is measured per
// item instead. That includes reading one page of n keys, because the response counts them all, as in etcd.
//
// The cost is the CPU time of this process, which runs both the member and its client. A request has a
// fixed cost of about 100 µs, so the sizes are large enough that a few nanoseconds per item would show.
//
// The files, in reading order:
//
//	operations_test.go  what is measured
//	dimensions_test.go  what grows
//	growth_test.go      the benchmark and its table
//	fixture_test.go     the member and its clients
package growth
