package scene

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

// failure is the panic with which Must ends a scene.
type failure struct{ error }

// Must ends the scene with err, unless it is nil. So a scene reads as the calls that it shows.
func Must(err error) {
	if err != nil {
		panic(failure{err})
	}
}

// Get returns the result of a call that must succeed.
func Get[T any](value T, err error) T {
	Must(err)
	return value
}

// Check ends the scene unless what it is to show holds.
func Check(holds bool, what string) {
	if !holds {
		Must(errors.New("does not hold: " + what))
	}
}

// play returns the exit status. The whole scene runs, also if only some paragraphs are printed.
func (s Scene) play(story, problems lang.Story, paragraphs []int) (status int) {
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
	Must(s.Play(lang.Story{Out: &whole, In: story.In}))
	all := strings.Split(strings.Trim(whole.String(), "\n"), "\n\n")
	for _, n := range paragraphs {
		if n < 1 || n > len(all) {
			Must(fmt.Errorf("there is no paragraph %d: the scene has %d", n, len(all)))
		}
		fmt.Fprintf(story.Out, "\n%s\n", all[n-1])
	}
	return 0
}

// draw prints the picture of a scene. A failure is a part of it: a planted bug is to be seen.
func (s Scene) draw(out io.Writer) (status int) {
	var picture lang.Picture
	var failure strings.Builder
	s.play(lang.Story{Out: io.Discard, Picture: &picture}, lang.Story{Out: &failure}, nil)
	picture.Failure = strings.TrimSpace(failure.String())
	if json.NewEncoder(out).Encode(picture) != nil {
		return 1
	}
	return 0
}

// inVirtualTime calls program in a bubble of testing/synctest, and exits with its result. The clock of a bubble
// advances only when all goroutines wait. So a timeout of 30 s takes no time, and printed times are the same on
// every machine. Sockets do not work there; the network of package memnet does.
func inVirtualTime(program func() int) {
	_ = flag.CommandLine.Parse(nil) // otherwise package testing would read the command line
	test := func(t *testing.T) {    // a bubble needs a *testing.T
		synctest.Test(t, func(*testing.T) { os.Exit(program()) })
	}
	all := func(string, string) (bool, error) { return true, nil }
	testing.Main(all, []testing.InternalTest{{Name: "bubble", F: test}}, nil, nil)
}

// Step is a sentence and its proof. Run returns the lines to print, and an error if the sentence is
// not true.
type Step struct {
	Proves lang.Text
	Run    func() (seen []string, err error)
}

// PlaySteps returns the Play of a scene that runs steps until one fails, and then says where the chapter uses
// what they show. An empty line separates the steps, so that `labs without` shows a changed line below the
// sentence of its own step.
func PlaySteps(steps []Step, closing lang.Text) func(lang.Story) error {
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

// Expect returns an error for a Step, unless holds is true.
func Expect(holds bool, format string, args ...any) error {
	if holds {
		return nil
	}
	return fmt.Errorf(format, args...)
}
