// Package cmdline parses the command line that starts a student's node. It is separate from package
// node so that the labs program can use it without linking in that package's dependencies.
package cmdline

import (
	"encoding/csv"
	"strings"
)

// Variable is the environment variable from which the host of a real cluster reads the command line.
const Variable = "INSIDEETCD_NODE"

// Split splits a node's command line at its spaces, except for those within double quotes.
// Unlike in a Unix shell, a backslash has no special meaning, so a Windows path needs no escaping.
func Split(line string) ([]string, error) {
	words := csv.NewReader(strings.NewReader(line))
	words.Comma = ' '
	words.TrimLeadingSpace = true
	return words.Read()
}

// CutVariables separates the environment variables at the start of a command, such as
// GOMAXPROCS=1, from the program and its arguments. The last word is never treated as a variable.
func CutVariables(words []string) (variables, command []string) {
	n := 0
	for n < len(words)-1 && strings.Contains(words[n], "=") {
		n++
	}
	return words[:n], words[n:]
}
