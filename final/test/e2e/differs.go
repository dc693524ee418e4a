package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// A Difference describes one way in which this project intentionally differs from etcd 3.4. It
// corresponds to a table row in DIFFERS.md.
type Difference struct {
	ID   string // the name by which scenarios refer to the row
	Why  string
	Test string // the test that covers the difference, as "dir.TestName", or "" if a scenario does
}

// ParseDiffers returns the rows of all tables in DIFFERS.md. A row has the form | ID | why | `test` |,
// where the last cell is optional.
func ParseDiffers(markdown string) (rows []Difference) {
	for line := range strings.Lines(markdown) {
		line = strings.TrimSpace(line)
		if !strings.HasPrefix(line, "|") {
			continue
		}
		cells := strings.Split(strings.Trim(line, "|"), "|")
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		if len(cells) < 2 || cells[0] == "ID" || strings.HasPrefix(cells[0], "--") || cells[1] == "" {
			continue // a heading, the rule below it, or a row without a reason
		}

		row := Difference{ID: cells[0], Why: cells[1]}
		if len(cells) > 2 {
			row.Test = strings.Trim(cells[2], "`")
		}
		rows = append(rows, row)
	}
	return rows
}

// Reasons returns a map from each difference's ID to the reason for it.
func Reasons(rows []Difference) map[string]string {
	reasons := map[string]string{}
	for _, row := range rows {
		reasons[row.ID] = row.Why
	}
	return reasons
}

// WithoutTest checks the rows of DIFFERS.md, which lists the intentional differences from etcd, and
// returns a message for each problem. Every row must have a unique ID, and must be tested either by a
// scenario or by a Go test that the row names, but not by both. The marked map holds the IDs that
// scenarios refer to, and top is the project's root directory.
func WithoutTest(rows []Difference, marked map[string]bool, top string) (lines []string) {
	seen := map[string]bool{}
	for _, row := range rows {
		switch {
		case seen[row.ID]:
			lines = append(lines, fmt.Sprintf("%s is listed twice", row.ID))
		case marked[row.ID] && row.Test != "":
			lines = append(lines, row.ID+" is marked by a scenario and needs no test: remove the test's name")
		case marked[row.ID]:
		case row.Test == "":
			lines = append(lines, row.ID+" is not marked by any scenario and names no test: remove the row")
		case !testExists(top, row.Test):
			lines = append(lines, fmt.Sprintf("%s names the test %s, which does not exist", row.ID, row.Test))
		}
		seen[row.ID] = true
	}
	return lines
}

// testExists reports whether a test exists. The test argument has the form "dir.TestName", where dir is
// the test's directory relative to top.
func testExists(top, test string) bool {
	folder, name, _ := strings.Cut(test, ".")
	declaration := regexp.MustCompile(`(?m)^func ` + regexp.QuoteMeta(name) + `\(`)
	files, _ := filepath.Glob(filepath.Join(top, folder, "*_test.go")) // fails only for a malformed pattern
	for _, file := range files {
		if source, err := os.ReadFile(file); err == nil && declaration.Match(source) {
			return true
		}
	}
	return false
}
