// Package lessons runs lessons. A lesson has steps, and each step has a sentence and a function
// that shows that the sentence is true. Readers run a lesson to see the output; tests run the same
// functions.
package lessons

import (
	"flag"
	"fmt"
	"io"
	"os"

	"insideetcd/ch01-intro/lang"
)

// Step is a sentence and its proof. Run returns the lines to print, and an error if the sentence is
// not true.
type Step struct {
	Proves lang.Text
	Run    func() (seen []string, err error)
}

// RunSteps runs the steps in order, and stops at the first error. An empty line separates the steps, so
// that `labs without` shows a changed line below the sentence of its own step.
func RunSteps(out io.Writer, language lang.Language, steps []Step) error {
	for i, s := range steps {
		if i > 0 {
			fmt.Fprintln(out)
		}
		fmt.Fprintf(out, "%d. %s\n", i+1, s.Proves.In(language))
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

// Main runs the steps, and prints at the end where the chapter uses what they show. It uses the
// reader's language, which the flag -lang may name.
func Main(steps []Step, afterwards lang.Text) {
	flags := flag.NewFlagSet("lesson", flag.ExitOnError)
	language := lang.Flag(flags)
	_ = flags.Parse(os.Args[1:]) // exits on an error
	if err := RunSteps(os.Stdout, *language, steps); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println("\n" + afterwards.In(*language))
}

// Expect returns an error unless holds is true.
func Expect(holds bool, format string, args ...any) error {
	if holds {
		return nil
	}
	return fmt.Errorf(format, args...)
}
