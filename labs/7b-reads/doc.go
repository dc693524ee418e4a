// Package reads is lab 7B, linearizable reads in the server. Its tests run a follower of
// ch07-server/etcdserver in virtual time, and take the place of its leader. README.md tells what is to be
// written.
package reads
