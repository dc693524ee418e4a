// Package lessons runs lessons. A lesson has steps, and each step has a sentence and a function
// that shows that the sentence is true. Readers run a lesson to see the output; tests run the same
// functions.
package lessons

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"os"

	"insideetcd/ch01-intro/lang"
)

// Step is a sentence and its proof. Run returns the lines to print, and an error if the sentence is
// not true.
type Step struct {
	Proves   string
	ProvesZH string // the sentence in Chinese, for Teach
	Run      func() (seen []string, err error)
}

// RunSteps runs the steps in order, and stops at the first error.
func RunSteps(out io.Writer, steps []Step) error {
	for i, s := range steps {
		fmt.Fprintf(out, "%d. %s\n", i+1, s.Proves)
		seen, err := s.Run()
		for _, line := range seen {
			fmt.Fprintln(out, "   "+line)
		}
		if err == nil && len(seen) == 0 {
			err = fmt.Errorf("nothing was seen")
		}
		if err != nil {
			return fmt.Errorf("step %d does not hold: %w", i+1, err)
		}
	}
	return nil
}

// Main runs the steps, and prints at the end where the chapter uses what they show.
func Main(steps []Step, afterwards string) {
	if err := RunSteps(os.Stdout, steps); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println("\n" + afterwards)
}

// Teach is Main in the reader's language, which the flag -lang may name.
func Teach(steps []Step, afterwards lang.Text) {
	language := lang.Flag(flag.CommandLine)
	flag.Parse()
	Main(translate(steps, *language), afterwards.In(*language))
}

// translate returns the steps with their sentences in a language, where they have one.
func translate(steps []Step, l lang.Language) (translated []Step) {
	for _, s := range steps {
		if l == lang.Chinese {
			s.Proves = cmp.Or(s.ProvesZH, s.Proves)
		}
		translated = append(translated, s)
	}
	return translated
}

// Expect returns an error unless holds is true.
func Expect(holds bool, format string, args ...any) error {
	if holds {
		return nil
	}
	return fmt.Errorf(format, args...)
}
