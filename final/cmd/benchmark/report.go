package main

import (
	"cmp"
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

// A side holds one server's results in a [comparison], with one result for each round of measurements.
type side struct {
	server
	rounds []result
}

// cpu returns the CPU time per operation in each round, in microseconds, or nil if it is unknown.
func (s side) cpu() (all []float64) {
	for _, r := range s.rounds {
		if r.cpu == 0 {
			return nil
		}
		all = append(all, r.cpuPerOp())
	}
	return all
}

// best returns the results of the etcd release with the lowest median CPU time. It returns the zero
// value if no etcd release has a known CPU time.
func (c comparison) best() (best side) {
	for _, s := range c.sides {
		if !s.reference || s.cpu() == nil {
			continue
		}
		if best.rounds == nil || median(s.cpu()) < median(best.cpu()) {
			best = s
		}
	}
	return best
}

// side returns the results of the server with the given name, or the zero value if there is no such
// server.
func (c comparison) side(name string) side {
	if i := slices.IndexFunc(c.sides, func(s side) bool { return s.name == name }); i >= 0 {
		return c.sides[i]
	}
	return side{}
}

// ratios returns, for each round of measurements, our server's CPU time divided by the other server's
// CPU time. It returns nil if either time is unknown. Comparing round by round is more robust than
// comparing medians, because background activity tends to slow down all servers in a round equally.
func (c comparison) ratios(other side) (all []float64) {
	ours, theirs := c.sides[0].cpu(), other.cpu()
	for i := range min(len(ours), len(theirs)) {
		all = append(all, ours[i]/theirs[i])
	}
	return all
}

// printTable prints each server's median CPU time and throughput for each row.
func printTable(w io.Writer, table []comparison) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "\nrow\tserver\tCPU µs/op (min–max)\tops/s\t")
	for _, c := range table {
		for _, s := range c.sides {
			var throughputs []float64
			for _, r := range s.rounds {
				throughputs = append(throughputs, r.perSecond())
			}
			fmt.Fprintf(t, "%s\t%s\t%s\t%.0f\t\n", c.row.name(), s.name, spread("%.1f", s.cpu()), median(throughputs))
		}
	}
	t.Flush()
}

// printRatios prints two ratios for each row of the table. The first compares our server's CPU time
// with that of the most efficient etcd release. The second compares our server with its own earlier
// build, given by --before.
func printRatios(w io.Writer, table []comparison) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "\nrow\tbest reference\tours / best\tours / before\t")
	for _, c := range table {
		fmt.Fprintf(t, "%s\t%s\t", c.row.name(), cmp.Or(c.best().name, notAvailable))
		for _, other := range []side{c.best(), c.side("before")} {
			fmt.Fprint(t, spread("%.2f", c.ratios(other)), "\t")
		}
		fmt.Fprintln(t)
	}
	t.Flush()
}

// spread formats values as "median (min–max)", using format for each of the three numbers.
func spread(format string, values []float64) string {
	if len(values) == 0 {
		return notAvailable
	}
	return fmt.Sprintf(format+" ("+format+"–"+format+")", median(values), slices.Min(values), slices.Max(values))
}

const notAvailable = "n/a"

// median returns the middle value or, if the number of values is even, the mean of the two middle ones.
func median[T float64 | time.Duration](values []T) T {
	sorted := slices.Sorted(slices.Values(values))
	n := len(sorted)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}
