// Package reconfig is lab 7A, changes of members: its tests say which changes a RaftCluster of
// ch07-server/membership may propose and apply. README.md tells what is to be written.
package reconfig
