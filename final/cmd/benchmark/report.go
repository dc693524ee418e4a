package main

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"
)

// A comparison holds the results of all servers for one [row] of the table. It has one [side] per
// server, and the first side is our server.
type comparison struct {
	row   row
	sides []side
}

// A side holds one server's results in a [comparison], with one value for each round of measurements.
// In scenarios with watchers, each delivered event counts as an operation.
type side struct {
	server
	cpu       []float64 // microseconds per operation for all members together, or nil if it is unknown
	perSecond []float64 // operations per second
}

// best returns the results of the etcd release with the lowest median CPU time. It returns the zero
// value if no release was measured.
func (c comparison) best() (best side) {
	for _, s := range c.sides {
		if s.reference && (best.cpu == nil || median(s.cpu) < median(best.cpu)) {
			best = s
		}
	}
	return best
}

// ratios returns, for each round of measurements, our server's CPU time divided by the other server's
// CPU time. It returns nil if the times are unknown. Comparing round by round is more robust than
// comparing medians, because background activity tends to slow down all servers in a round equally.
func (c comparison) ratios(other side) (all []float64) {
	for i, theirs := range other.cpu {
		all = append(all, c.sides[0].cpu[i]/theirs)
	}
	return all
}

// printTable prints each server's median CPU time and throughput for each row, and the ratio of our
// server's CPU time to that server's.
func printTable(w io.Writer, table []comparison) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "\nrow\tserver\tCPU µs/op (min–max)\tops/s\tours / server (min–max)\t")
	for _, c := range table {
		for _, s := range c.sides {
			fmt.Fprintf(t, "%s\t%s\t%s\t%.0f\t%s\t\n",
				c.row.name, s.name, spread("%.1f", s.cpu), median(s.perSecond), spread("%.2f", c.ratios(s)))
		}
	}
	t.Flush()
}

// spread formats values as "median (min–max)", using format for each of the three numbers.
func spread(format string, values []float64) string {
	if len(values) == 0 {
		return "n/a"
	}
	return fmt.Sprintf(format+" ("+format+"–"+format+")", median(values), slices.Min(values), slices.Max(values))
}

// median returns the middle value or, if the number of values is even, the mean of the two middle ones.
func median[T float64 | time.Duration](values []T) T {
	sorted := slices.Sorted(slices.Values(values))
	n := len(sorted)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}
