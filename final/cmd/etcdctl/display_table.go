package main

import (
	"fmt"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/cmd/etcdctl/console"
)

// A table holds rows of text and their column headings. The table format draws it with a frame, and
// the simple format prints only the rows.
type table struct {
	header []string
	rows   [][]string
}

func memberTable(r *clientv3.MemberListResponse) table {
	header := []string{"ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER"}
	return table{header, console.MemberRows(r)}
}

func healthTable(list []endpointHealth) table {
	t := table{header: []string{"ENDPOINT", "HEALTH", "TOOK", "ERROR"}}
	for _, h := range list {
		t.rows = append(t.rows, []string{h.Endpoint, strconv.FormatBool(h.Health), h.Took, h.Error})
	}
	return t
}

func statusTable(list []endpointStatus) table {
	t := table{header: []string{"ENDPOINT", "ID", "VERSION", "DB SIZE", "IS LEADER", "IS LEARNER",
		"RAFT TERM", "RAFT INDEX", "RAFT APPLIED INDEX", "ERRORS"}}
	for _, e := range list {
		t.rows = append(t.rows, console.StatusRow(e.Endpoint, e.Status))
	}
	return t
}

func hashTable(list []endpointHash) table {
	t := table{header: []string{"ENDPOINT", "HASH"}}
	for _, e := range list {
		t.rows = append(t.rows, []string{e.Endpoint, fmt.Sprint(e.HashKV.Hash)})
	}
	return t
}

func snapshotTable(s snapshotStatus) table {
	row := []string{
		fmt.Sprintf("%x", s.Hash),
		strconv.FormatInt(s.Revision, 10),
		strconv.Itoa(s.TotalKey),
		console.HumanBytes(uint64(s.TotalSize)),
	}
	return table{header: []string{"HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE"}, rows: [][]string{row}}
}

// tableDisplay draws lists as tables. It does not support other responses.
type tableDisplay struct{ unsupported }

func (*tableDisplay) MemberList(r *clientv3.MemberListResponse) error {
	return memberTable(r).draw()
}

func (*tableDisplay) EndpointHealth(list []endpointHealth) error { return healthTable(list).draw() }
func (*tableDisplay) EndpointStatus(list []endpointStatus) error { return statusTable(list).draw() }
func (*tableDisplay) EndpointHashKV(list []endpointHash) error   { return hashTable(list).draw() }
func (*tableDisplay) SnapshotStatus(s snapshotStatus) error      { return snapshotTable(s).draw() }

// widestCell is the width, in terminal columns, beyond which the text of a cell is wrapped.
const widestCell = 30

// draw prints the table in a frame, with the headings centered and the cells aligned to the right.
func (t table) draw() error {
	// Wrap the cells and find the width of each column.
	widths := make([]int, len(t.header))
	for i, h := range t.header {
		widths[i] = len(h)
	}
	lines := make([][][]string, len(t.rows)) // indexed by row, column, and line within the cell
	for r, row := range t.rows {
		for i, cell := range row {
			parts := wrap(cell)
			lines[r] = append(lines[r], parts)
			if len(parts) > 1 {
				widths[i] = max(widths[i], widestCell)
			}
			for _, p := range parts {
				widths[i] = max(widths[i], lang.Width(p))
			}
		}
	}

	var frame strings.Builder
	for _, w := range widths {
		frame.WriteString("+" + strings.Repeat("-", w+2))
	}
	rule := frame.String() + "+\n"

	printf("%s", rule)
	for i, h := range t.header {
		left := (widths[i] - len(h)) / 2
		right := widths[i] - len(h) - left
		printf("| %s%s%s ", strings.Repeat(" ", left), h, strings.Repeat(" ", right))
	}
	printf("|\n%s", rule)

	for _, row := range lines {
		drawRow(row, widths)
	}
	if len(t.rows) > 0 {
		printf("%s", rule)
	}
	return nil
}

// drawRow prints one row of a table. Each cell is a list of lines, and the tallest cell determines
// the height of the row.
func drawRow(cells [][]string, widths []int) {
	height := 1
	for _, c := range cells {
		height = max(height, len(c))
	}

	for line := range height {
		for i, c := range cells {
			text := ""
			if line < len(c) {
				text = c[line]
			}
			printf("| %s%s ", strings.Repeat(" ", widths[i]-lang.Width(text)), text)
		}
		printf("|\n")
	}
}

// wrap breaks text at spaces into lines of at most widestCell columns. A word that does not fit within
// that width gets a line to itself. Trailing spaces are preserved.
func wrap(text string) []string {
	if lang.Width(text) <= widestCell {
		return []string{text}
	}

	words := strings.Split(text, " ")
	out := []string{words[0]}
	for _, word := range words[1:] {
		last := &out[len(out)-1]
		if lang.Width(*last+" "+word) <= widestCell {
			*last += " " + word
		} else {
			out = append(out, word)
		}
	}
	return out
}
