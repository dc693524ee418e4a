// Package deploy has no code. Its folder holds the files that put the server on hosts, in containers
// and on Kubernetes; README.md lists them.
//
// The tests give these files to the programs that operators use. They need root and those programs, so they
// have the build tag deploy: "bash .ci/run deploy" installs the programs and runs them.
package deploy
