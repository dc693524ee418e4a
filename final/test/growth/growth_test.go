package growth

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"insideetcd/ch01-intro/support/testenv"
)

const (
	factor   = 20 // how much larger the second size is than the first
	maxRatio = 2  // how much more an operation may cost at the second size

	roundTime = 60 * time.Millisecond // the CPU time that one round lasts
)

// callers are the users that the operations run as.
var callers = []string{authOff, root, ordinaryUser}

// A measurement identifies one run of an operation.
type measurement struct {
	dimension, caller string
	size              int
	operation         string
}

// costs holds the CPU time, in microseconds, of each operation that was measured.
type costs map[measurement]float64

// BenchmarkGrowth has a sub-benchmark named DIMENSION/CALLER/SIZE/OPERATION for every combination.
func BenchmarkGrowth(b *testing.B) {
	results := costs{}
	for _, d := range dimensions {
		b.Run(d.name, func(b *testing.B) {
			for _, caller := range callers {
				b.Run(caller, func(b *testing.B) {
					results.measureAll(b, d, caller, d.n)
					results.measureAll(b, d, caller, factor*d.n)
				})
			}
		})
	}
	results.print()
}

// measureAll measures every operation on a new member that holds size items of dimension d.
func (c costs) measureAll(b *testing.B, d dimension, caller string, size int) {
	b.Run(fmt.Sprint(size), func(b *testing.B) {
		f := newFixture(b, caller)
		d.fill(f, size)

		for _, op := range operations {
			b.Run(op.name, func(b *testing.B) {
				cost := measure(b, *f, op)
				if slices.Contains(d.perItem, op.name) {
					cost /= float64(size)
				}
				c[measurement{d.name, caller, size, op.name}] = cost
			})
		}
	})
}

// measure returns the average CPU time of op in microseconds. It takes a copy of the fixture, so that
// failures are reported to b.
//
// Each iteration of the benchmark is a round that repeats op for a fixed amount of CPU time. That way a
// busy machine takes longer, but does not collect fewer samples.
func measure(b *testing.B, f fixture, op operation) float64 {
	f.tb = b
	op.call(&f) // The first call warms up caches and buffer pools.

	var total time.Duration
	calls := 0
	for b.Loop() {
		end := testenv.CPUTime() + roundTime
		for testenv.CPUTime() < end {
			total += op.call(&f)
			calls++
		}
	}

	cost := float64(total.Microseconds()) / float64(calls)
	b.ReportMetric(cost, "cpu-µs/op")
	b.ReportMetric(0, "ns/op") // This hides the elapsed time of a round.
	return cost
}

// call performs the operation once, and returns the CPU time that it took.
func (op operation) call(f *fixture) time.Duration {
	if op.prepare != nil {
		op.prepare(f)
	}
	start := testenv.CPUTime()
	op.run(f)
	return testenv.CPUTime() - start
}

// print prints a table for each dimension, with a row for each operation and a column for each caller.
func (c costs) print() {
	fmt.Printf("\nCPU time in µs at n and at %dn, and their ratio. A ratio above %d is marked with !.\n", factor, maxRatio)
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 3, ' ', 0)
	defer w.Flush()

	for _, d := range dimensions {
		if rows := c.rows(d); len(rows) > 0 {
			fmt.Fprintf(w, "\n%s: %d → %d\t%s\n", d.name, d.n, factor*d.n, strings.Join(callers, "\t"))
			fmt.Fprintln(w, strings.Join(rows, "\n"))
		}
	}
}

// rows returns one table row for each operation that was measured in dimension d. The cells are separated
// by tabs.
func (c costs) rows(d dimension) []string {
	var rows []string
	for _, op := range operations {
		row := "  " + op.name
		if slices.Contains(d.perItem, op.name) {
			row += ", per item"
		}

		measured := false
		for _, caller := range callers {
			small := c[measurement{d.name, caller, d.n, op.name}]
			large := c[measurement{d.name, caller, factor * d.n, op.name}]
			row += "\t" + formatGrowth(small, large)
			measured = measured || small > 0
		}
		if measured {
			rows = append(rows, row)
		}
	}
	return rows
}

// formatGrowth formats one cell of the table. A cost is zero if the -bench flag left it out.
func formatGrowth(small, large float64) string {
	if small == 0 || large == 0 {
		return "-"
	}
	ratio := large / small
	cell := fmt.Sprintf("%6.1f → %7.1f %4.1fx", small, large, ratio)
	if ratio > maxRatio {
		cell += " !"
	}
	return cell
}

// The benchmark is rarely run, so this test checks that all of its parts still work. A dimension is a kind of data,
// such as keys or leases. After two items of each kind have been added, every operation must run without an error.
func TestEveryOperationSucceedsInEveryDimension(t *testing.T) {
	f := newFixture(t, ordinaryUser)
	for _, d := range dimensions {
		d.fill(f, 2)
	}
	for _, op := range operations {
		op.call(f)
	}
}
