// Package reads is lab 3C: reads and changes of members in etcd's raft library.
// README.md has the tasks.
package reads
