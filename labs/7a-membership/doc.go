// Package reconfig contains the tests of lab 7A, which is about membership changes. They check which
// changes a RaftCluster (ch07-server/membership) allows to be proposed and applied. The tasks are
// described in README.md.
package reconfig
