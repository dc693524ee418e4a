// Command scenarios uses etcd the way typical applications do. Each scenario exercises one feature
// through the official Go client, and prints a transcript of the results. The command runs the
// scenarios named on its command line, or all of them if none is named:
//
//	go run . -list
//	go run . -endpoint 127.0.0.1:2379 lock election
//
// The expected transcripts, which were recorded with Debian's etcd 3.4, are in the transcripts
// directory. The tests in the parent directory compare the command's output with those transcripts.
// The command is a separate module because a module can require only one version of the client. This
// module uses version 3.5, and the parent module uses 3.7.
//
// A transcript is the same in every run, on any etcd that no other client is writing to. To achieve
// that, revisions are shown relative to the start of the scenario, keys are shown without the
// scenario's prefix, and IDs, times and addresses are omitted.
//
// The list of scenarios is in run.go, and the helpers that record their results are in env.go.
// The scenarios themselves are in the other files, one for each feature.
package main
