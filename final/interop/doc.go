// Package interop tests that etcd's official Go clients and this project's clients behave alike,
// on this project's server and on Debian's etcd 3.4.
//
// The programs in scenarios (for the v3 API) and v2 are written for the official clients, and print
// a transcript of their results. The tests build each program with every client, run it on both
// servers, and compare the output with the transcript that was recorded with Debian's etcd. To use
// this project's client, they replace only the program's imports (build.go). Other tests compare the
// exported names of the clients (names.go).
//
// This is a separate module, so that the project does not depend on the official clients. They
// register the same protobuf names as this project's packages, so no program may link both, and the
// server always runs in a process of its own.
package interop
