// Package deploy contains no code. Its directory holds the files for running the server on hosts, in
// containers and on Kubernetes. They are listed in README.md.
//
// The tests check these files with the same programs that operators use. Because they need those
// programs and root privileges, they are behind the build tag "deploy". The command
// "bash .ci/run deploy" installs the programs and runs the tests.
package deploy
