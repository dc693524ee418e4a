package course

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/texts"

	"golang.org/x/text/width"
)

// A row is one row of a teacher's CSV file. It has at least one cell that is not empty.
type row struct {
	file  string
	line  int
	cells []string
}

// cell returns the text in the given column, or "" if the row is too short.
func (r row) cell(column int) string {
	if column >= len(r.cells) {
		return ""
	}
	return r.cells[column]
}

func (r row) String() string { return strings.Join(r.cells, ",") }

// join returns the text in the given columns, such as a first and a last name, separated by spaces.
func (r row) join(columns []int) (text string) {
	for _, column := range columns {
		text += " " + r.cell(column)
	}
	return strings.TrimSpace(text)
}

// width returns the number of cells, not counting empty ones at the end.
func (r row) width() int {
	width := len(r.cells)
	for width > 0 && r.cells[width-1] == "" {
		width--
	}
	return width
}

// inBothScripts compiles a pattern with words in Traditional Chinese, so that it matches them in Simplified Chinese
// too. Letter case makes no difference.
func inBothScripts(pattern string) *regexp.Regexp {
	return regexp.MustCompile("(?i)" + pattern + "|" + lang.Simplify(pattern))
}

// squeeze returns a heading or a name in lower case, and without spaces or full-width forms.
func squeeze(text string) string {
	return strings.ToLower(width.Fold.String(strings.Join(strings.Fields(text), "")))
}

// columns returns the columns in which the row has a heading that matches pattern, after [squeeze].
func (r row) columns(pattern *regexp.Regexp) (columns []int) {
	for i, heading := range r.cells {
		if pattern.MatchString(squeeze(heading)) {
			columns = append(columns, i)
		}
	}
	return columns
}

// has reports whether the row has a heading that matches pattern.
func (r row) has(pattern *regexp.Regexp) bool { return r.columns(pattern) != nil }

// minLongNumber is where numbers become too large for points or a rank. Such a number is an ID or a phone number.
const minLongNumber = 10_000

// lastNumber returns the last column in which the row has a number below [minLongNumber], or -1.
func (r row) lastNumber() int {
	for i, cell := range slices.Backward(r.cells) {
		number, err := parseNumber(strings.TrimRight(cell, "%％分"))
		if err == nil && number < minLongNumber {
			return i
		}
	}
	return -1
}

// errorf returns a message that begins with the row's file and line.
func (r row) errorf(text lang.Text, args ...any) error {
	return texts.Errorf(texts.AtLine, r.file, r.line, texts.Errorf(text, args...))
}

// listRows returns a message about several rows of one file. The text has verbs for the file and the number of rows.
// The rows follow it, each on a line of its own.
func listRows(text lang.Text, rows []row, limit int) error {
	var list strings.Builder
	for _, r := range rows[:min(limit, len(rows))] {
		fmt.Fprintf(&list, "\n  %s:%d: %.120q", filepath.Base(r.file), r.line, r)
	}

	text.EN += "%[3]s"
	text.ZH += "%[3]s"
	return texts.Errorf(text, rows[0].file, len(rows), list.String())
}

// maxBadRows is the number of rows that a refusal lists.
const maxBadRows = 10

// textFormula matches a cell like ="0241001", with which an export keeps a spreadsheet from dropping leading zeros.
// Unless the cell is quoted, that is not valid CSV.
var textFormula = regexp.MustCompile(`="([\w.@-]+)"`)

// readRows returns the rows of a CSV file, without the empty ones. The separator depends on the teacher's locale,
// so readRows chooses the one that gives the most rows with a known ID, or with a heading for IDs or files.
func readRows(file string, class roster) (rows []row, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("course: %w", err)
	}
	text = lab.ToUTF8(text)
	if bytes.IndexByte(text, 0) >= 0 { // a spreadsheet's own format, under another name
		return nil, texts.Errorf(texts.NotText, file)
	}
	lines := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text))
	lines = textFormula.ReplaceAllString(lines, "$1")

	mostKnown := -1
	for _, separator := range ",;\t" {
		if separator != ',' && !strings.ContainsRune(lines, separator) {
			continue
		}
		candidate, errCandidate := parseRows(file, lines, separator)
		splitAtFullWidthCommas(candidate)

		known := 0
		for _, r := range candidate {
			if slices.ContainsFunc(r.cells, class.has) || r.has(idHeading) || r.has(fileHeading) {
				known++
			}
		}
		if known > mostKnown {
			rows, err, mostKnown = candidate, errCandidate, known
		}
	}
	return rows, err
}

// parseRows splits text into rows. If a quotation mark is misplaced, it returns the rows before it and an error.
func parseRows(file, text string, separator rune) (rows []row, err error) {
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comma = separator
	reader.FieldsPerRecord = -1
	for {
		cells, err := reader.Read()
		if err == io.EOF {
			return rows, nil
		}
		if bad, ok := errors.AsType[*csv.ParseError](err); ok { // reading a string cannot fail in any other way
			return rows, row{file: file, line: bad.StartLine}.errorf(texts.StrayQuote)
		}

		line, _ := reader.FieldPos(0)
		r := row{file: file, line: line, cells: trimmed(cells)}
		if r.width() > 0 {
			rows = append(rows, r)
		}
	}
}

// splitAtFullWidthCommas repairs the rows in which a Chinese input method has produced ， instead of the separator.
// Such a row lacks cells. In a complete row, that character is part of a remark, and must not shift the columns.
func splitAtFullWidthCommas(rows []row) {
	complete := 0
	for _, r := range rows {
		complete = max(complete, r.width())
	}
	for i, r := range rows {
		if len(r.cells) < complete || r.width() == 1 {
			joined := strings.Join(r.cells, "，")
			rows[i].cells = trimmed(strings.Split(joined, "，"))
		}
	}
}

func trimmed(cells []string) []string {
	for i := range cells {
		cells[i] = strings.TrimSpace(cells[i])
	}
	return cells
}
