// Package deploy contains no code. Its directory holds the files for running the server on hosts, in
// containers and on Kubernetes. README.md lists these files.
//
// The tests check these files with the same programs that operators use. The tests need those programs
// and root privileges, so they are behind the build tag "deploy". The command
// "bash .ci/run deploy" installs the programs and runs the tests.
package deploy
