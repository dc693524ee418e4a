package capstone

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// forms are all lines that a runbook may have; $X stands for $A, $B or $C. No word of them is free, so a
// runbook cannot name a file, an address or a program.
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

// command is one line of a runbook.
type command struct {
	line int
	form string
	role string // what $X stands for, if the form has it
}

func (c command) String() string { return strings.ReplaceAll(c.form, "$X", c.role) }

var anyRole = regexp.MustCompile(`\$[ABC]`)

// parse reads a runbook. Editors on Windows may begin it with a byte order mark.
func parse(runbook string) (commands []command, err error) {
	for i, line := range strings.Split(strings.TrimPrefix(runbook, "\ufeff"), "\n") {
		line, _, _ = strings.Cut(line, "#")
		line = strings.Join(strings.Fields(strings.ReplaceAll(line, "=", " ")), " ")
		if line == "" {
			continue
		}
		c := command{line: i + 1, form: anyRole.ReplaceAllLiteralString(line, "$X"), role: anyRole.FindString(line)}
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
