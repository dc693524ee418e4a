// Command scenarios runs typical programs of etcd's users. Each scenario uses one feature through the
// official Go client, and prints a transcript of the results:
//
//	go run . -list
//	go run . -endpoint 127.0.0.1:2379 lock election     (no names: all scenarios)
//
// The directory transcripts has the expected transcripts, which were recorded with Debian's etcd
// 3.4. The tests of the parent directory compare them. This is a module of its own, because one
// module can require only one version of the client: here it is 3.5, and in the parent 3.7.
//
// A transcript is the same in every run: revisions are relative to the beginning of the scenario,
// or to a point in it, keys are written without the scenario's prefix, and IDs, times and addresses
// are left out. So a scenario can run on any etcd without other writers.
//
//	env.go          the client of a scenario, and how it writes the transcript
//	run.go          the list of scenarios, and how one is run
//	main.go         the command line
//	kv.go, …        the scenarios, one file for each feature
package main
