package walk

import (
	"io/fs"

	"insideetcd/ch01-intro/support/lang"
)

// PathsFile is the table of paths. A path lists the functions of the book's etcd that matter during one event, such
// as a put, in the order in which they run. Each row is a [Step]. Its note is left empty unless the function has none
// in [FunctionFiles], or the path has something to say about its own event. Such a note may refer to other steps by
// number. The tests of package upstream check every step.
const PathsFile = "final/course/upstream/paths.tsv"

// A Step is one function on a path. The line of its place is where the function moves the event along.
type Step struct {
	Event, Role string // identify the saved recording of the member that runs the step
	Goroutine   string // named after the function in which it begins

	// Via is the channel, queue or message through which the event reaches this goroutine. It is "go" if the
	// goroutine has been started for it, "gRPC" for a client's request, and empty if the goroutine just continues.
	Via string

	Walk string // ID of the walk that explains the step
	Note
}

// Recording returns the ID of the saved recording in which s ran.
func (s Step) Recording() string { return s.Event + "-" + s.Role }

// ReadPaths reads [PathsFile], and returns the steps for each event. A step without a note of its own gets that of
// its function, or of the phase that contains its line. If the table has mistakes, the error lists them.
func ReadPaths(top fs.FS, functions []Function) (map[string][]Step, error) {
	paths := map[string][]Step{}
	r := bridgeReader{top: top, mistakes: mistakes{file: PathsFile}}
	for cells := range r.rows(8) {
		r.checkWalk("ch*/book", cells[4])
		places := r.places(cells[5], BookTag)
		if len(places) != 1 {
			r.add(r.line, "a row has one path:symbol:line")
			continue
		}

		s := Step{Event: cells[0], Role: cells[1], Goroutine: cells[2], Via: cells[3], Walk: cells[4]}
		s.Note = Note{places[0], lang.Text{EN: cells[6], ZH: cells[7]}}
		if s.Text.EN == "" {
			s.Text = noteAt(functions, s.Place)
		}
		paths[s.Event] = append(paths[s.Event], s)
	}
	return paths, r.joined()
}

// noteAt returns the most specific note on a line within a function, which is empty if the function has none.
func noteAt(functions []Function, place Place) (text lang.Text) {
	for _, f := range functions {
		if f.Path != place.Path || f.Symbol != place.Symbol {
			continue
		}
		text = f.Text
		for _, phase := range f.Phases {
			if phase.Line <= place.Line {
				text = phase.Text
			}
		}
	}
	return text
}
