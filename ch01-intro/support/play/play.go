package play

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"insideetcd/ch01-intro/support/lang"
)

// A failure wraps the error that [Must] panics with.
type failure struct{ error }

// Must aborts the running demo if err is not nil. It keeps error handling from cluttering the calls
// that a demo is meant to show.
func Must(err error) {
	if err != nil {
		panic(failure{err})
	}
}

// Get returns value, or aborts the running demo if err is not nil.
func Get[T any](value T, err error) T {
	Must(err)
	return value
}

// Check aborts the running demo if holds is false. The what argument describes the claim being
// checked, and appears in the error message.
func Check(holds bool, what string) {
	if !holds {
		Must(errors.New("does not hold: " + what))
	}
}

// play runs the demo and returns the exit status. If paragraphs is not nil, only those paragraphs of
// the output are printed, although the whole demo still runs.
func (s Demo) play(story, problems lang.Story, paragraphs []int) (status int) {
	defer func() {
		switch v := recover().(type) {
		case nil:
		case failure:
			problems.Show("error: %v", v.error)
			status = 1
		default:
			panic(v)
		}
	}()

	if paragraphs == nil {
		Must(s.Play(story))
		return 0
	}

	var whole strings.Builder
	Must(s.Play(lang.Story{Out: &whole, In: story.In, Brief: story.Brief}))
	all := strings.Split(strings.Trim(whole.String(), "\n"), "\n\n")
	for _, n := range paragraphs {
		if n < 1 || n > len(all) {
			Must(fmt.Errorf("there is no paragraph %d: the demo has %d", n, len(all)))
		}
		fmt.Fprintf(story.Out, "\n%s\n", all[n-1])
	}
	return 0
}

// draw runs the demo and prints its animation (a lang.Picture) as JSON. If the demo fails, the
// failure becomes part of the animation, so that students can see the effect of a deliberate bug.
func (s Demo) draw(out io.Writer) (status int) {
	var picture lang.Picture
	var failure strings.Builder
	s.play(lang.Story{Out: io.Discard, Picture: &picture}, lang.Story{Out: &failure}, nil)
	picture.Failure = strings.TrimSpace(failure.String())
	if json.NewEncoder(out).Encode(picture) != nil {
		return 1
	}
	return 0
}

// inVirtualTime calls program in a testing/synctest bubble, and exits with the status that program returns.
// The clock in a bubble advances only when all goroutines are blocked, so a 30-second timeout takes
// no real time, and printed times are the same on every machine. Real sockets do not work in a
// bubble, but package memnet does.
func inVirtualTime(program func() int) {
	// A bubble needs a *testing.T, which only package testing can create. Parsing an empty list of
	// arguments first keeps that package from reading our command line.
	_ = flag.CommandLine.Parse(nil)
	test := func(t *testing.T) {
		synctest.Test(t, func(*testing.T) { os.Exit(program()) })
	}
	all := func(string, string) (bool, error) { return true, nil }
	testing.Main(all, []testing.InternalTest{{Name: "bubble", F: test}}, nil, nil)
}

// A Step is a claim together with the code that demonstrates it. Run returns the lines to print,
// and an error if the claim turns out to be false.
type Step struct {
	Proves lang.Text
	Run    func() (seen []string, err error)
}

// Steps returns a function for Demo.Play that runs the steps in order, stopping at the first
// failure, and then prints the closing text.
//
// The output has an empty line after each step. This lets `labs without`, which compares the output
// with and without a bug, show each changed line under the claim that it belongs to.
func Steps(steps []Step, closing lang.Text) func(lang.Story) error {
	return func(story lang.Story) error {
		for i, s := range steps {
			fmt.Fprintf(story.Out, "%d. %s\n", i+1, s.Proves.In(story.In))
			seen, err := s.Run()
			for _, line := range seen {
				fmt.Fprintln(story.Out, "   "+line)
			}
			if err == nil && len(seen) == 0 {
				err = errors.New("nothing was seen")
			}
			if err != nil {
				return fmt.Errorf("step %d does not hold: %w", i+1, err)
			}
			fmt.Fprintln(story.Out)
		}
		fmt.Fprintln(story.Out, closing.In(story.In))
		return nil
	}
}

// Expect returns nil if holds is true, and the formatted error otherwise. It is intended for
// Step.Run.
func Expect(holds bool, format string, args ...any) error {
	if holds {
		return nil
	}
	return fmt.Errorf(format, args...)
}
