package capstone

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// forms lists every command that a student's runbook (a script for repairing the cluster) may contain.
// $X is a placeholder for one of the members $A, $B and $C. All other arguments are fixed, so a
// submitted runbook cannot refer to an arbitrary file, address or program.
var forms = []string{
	"cluster stop $X",
	"cluster kill $X",
	"cluster wipe $X",
	"cluster restart $X",
	"cluster restart $X --force-new-cluster",
	"etcdctl member list",
	"etcdctl member add $X --peer-urls $X.peer",
	"etcdctl member add $X --peer-urls $X.peer --learner",
	"etcdctl member promote $X.id",
	"etcdctl member remove $X.id",
	"etcdctl endpoint status --cluster",
	"etcdctl alarm list",
	"etcdctl alarm disarm",
	"etcdctl defrag",
	"etcdctl defrag --cluster",
	"etcdctl defrag --endpoints $X.client",
	"etcdctl compaction $REVISION --physical",
	"etcdctl del poster",
	"etcdctl del payments/ --prefix",
}

const maxCommands = 30

// command is one line of a runbook, the script with which a student repairs the cluster.
type command struct {
	line int    // the line number, starting at 1
	form string // the element of forms that the line matches
	role string // the member that replaces $X, or "" if the form has no $X
}

func (c command) String() string { return strings.ReplaceAll(c.form, "$X", c.role) }

var anyRole = regexp.MustCompile(`\$[ABC]`)

// parse parses a runbook, ignoring comments, extra spaces, and the byte order mark that some Windows
// editors add. It accepts both "--flag value" and "--flag=value".
func parse(runbook string) (commands []command, err error) {
	for i, line := range strings.Split(strings.TrimPrefix(runbook, "\ufeff"), "\n") {
		line, _, _ = strings.Cut(line, "#")
		line = strings.Join(strings.Fields(strings.ReplaceAll(line, "=", " ")), " ")
		if line == "" {
			continue
		}

		c := command{line: i + 1, form: anyRole.ReplaceAllLiteralString(line, "$X"), role: anyRole.FindString(line)}
		// The second condition rejects a line that mentions two different members.
		if !slices.Contains(forms, c.form) || c.String() != line {
			return nil, fmt.Errorf("line %d: %.100q", c.line, line)
		}
		commands = append(commands, c)
		if len(commands) > maxCommands {
			return nil, fmt.Errorf("more than %d commands", maxCommands)
		}
	}
	return commands, nil
}
