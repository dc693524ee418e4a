package console

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"insideetcd/ch08-client/clientv3"
)

// Rows prints each row on one line, with commas between its cells.
func (p Printer) Rows(rows [][]string) error {
	for _, row := range rows {
		fmt.Fprintln(p.Out, strings.Join(row, ", "))
	}
	return nil
}

// MemberList prints one line for each member.
func (p Printer) MemberList(r *clientv3.MemberListResponse) error { return p.Rows(MemberRows(r)) }

// MemberRows returns the cells that "member list" prints for each member.
func MemberRows(r *clientv3.MemberListResponse) (rows [][]string) {
	for _, m := range r.Members {
		status := "started"
		if m.Name == "" {
			status = "unstarted"
		}
		rows = append(rows, []string{
			fmt.Sprintf("%x", m.ID),
			status,
			m.Name,
			strings.Join(m.PeerURLs, ","),
			strings.Join(m.ClientURLs, ","),
			strconv.FormatBool(m.IsLearner),
		})
	}
	return rows
}

// StatusRow returns the cells that "endpoint status" prints for one endpoint.
func StatusRow(endpoint string, s *clientv3.StatusResponse) []string {
	id := s.Header.GetMemberId()
	return []string{
		endpoint,
		fmt.Sprintf("%x", id),
		s.Version,
		HumanBytes(uint64(s.DbSize)),
		strconv.FormatBool(s.Leader == id),
		strconv.FormatBool(s.IsLearner),
		fmt.Sprint(s.RaftTerm),
		fmt.Sprint(s.RaftIndex),
		fmt.Sprint(s.RaftAppliedIndex),
		strings.Join(s.Errors, ", "),
	}
}

// HumanBytes formats a size in powers of 1000, for example as "999 B", "1.5 kB" or "25 kB".
func HumanBytes(n uint64) string {
	if n < 10 {
		return fmt.Sprintf("%d B", n)
	}

	units := []string{"B", "kB", "MB", "GB", "TB", "PB", "EB"}
	exponent := math.Floor(math.Log(float64(n)) / math.Log(1000))
	unit := units[int(exponent)]
	value := math.Floor(float64(n)/math.Pow(1000, exponent)*10+0.5) / 10 // rounded to one decimal place
	if value < 10 {
		return fmt.Sprintf("%.1f %s", value, unit)
	}
	return fmt.Sprintf("%.0f %s", value, unit)
}
