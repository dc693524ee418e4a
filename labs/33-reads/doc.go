// Package reads is lab 3.3: reads and changes of members in etcd's raft library.
// README.md has the tasks.
package reads
