package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// Difference is a row of DIFFERS.md: an intended difference from etcd 3.4.
type Difference struct {
	ID   string // which marked steps of scenarios name
	Why  string
	Test string // folder.Name of the test that covers it; "" if a scenario does
}

// ParseDiffers reads the tables of DIFFERS.md, whose rows are | ID | why | `test` |; the last
// cell may be left out.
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
			continue
		}
		row := Difference{ID: cells[0], Why: cells[1]}
		if len(cells) > 2 {
			row.Test = strings.Trim(cells[2], "`")
		}
		rows = append(rows, row)
	}
	return rows
}

// Reasons returns the reasons of the differences by ID.
func Reasons(rows []Difference) map[string]string {
	reasons := map[string]string{}
	for _, row := range rows {
		reasons[row.ID] = row.Why
	}
	return reasons
}

// WithoutTest returns one line for each row that no test covers: no scenario marks it, and it names
// no existing test. top is the root directory of the project.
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

// testExists reports whether the folder has a test of that name.
func testExists(top, test string) bool {
	folder, name, _ := strings.Cut(test, ".")
	declaration := regexp.MustCompile(`(?m)^func ` + regexp.QuoteMeta(name) + `\(`)
	files, _ := filepath.Glob(filepath.Join(top, folder, "*_test.go")) // fails for a bad pattern only
	for _, file := range files {
		if source, err := os.ReadFile(file); err == nil && declaration.Match(source) {
			return true
		}
	}
	return false
}
