package walk

import (
	"fmt"
	"io/fs"
	"regexp"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
)

// PathsFile is the table of paths. Each row is a [Step], with a note that says what happens to this event at that
// step. A note may refer to other steps by number. The tests of package upstream check every step.
//
// A row without a role is not a step. Its note is the name of the phase that begins with the next row.
const PathsFile = "final/course/upstream/paths.tsv"

// A Path lists the functions of the book's etcd that matter during one event, such as a put, in the order in which
// they run.
type Path struct {
	Event string
	Steps []Step
}

// PathLegend explains the diagram of a path.
var PathLegend = lang.Text{
	EN: "In the diagram, each row is a goroutine, each number a step, and each arrow a channel, a queue or a message. " +
		"The notes call `raftNode.start` the raft loop. Goroutines run concurrently, so this is one possible order.",
	ZH: "圖中每一行是一個goroutine，數字是步驟，箭頭是channel、佇列或訊息。下文的「raft迴圈」指`raftNode.start`啟動的goroutine。" +
		"各個goroutine同時執行，這只是其中一種可能的順序。",
}

// FileIn returns the name of the path's Markdown page. Its introduction and its summary are written by hand, and
// go generate puts the steps between them.
func (p Path) FileIn(l lang.Language) string { return l.Document("final/course/paths/" + p.Event) }

// FigureIn returns the name of the file that holds the path's diagram.
func (p Path) FigureIn(l lang.Language) string {
	return fmt.Sprintf("final/course/paths/figures/%s.%s.svg", p.Event, l)
}

// A Step is one function on a path. The line of its place is where the function moves the event along.
type Step struct {
	Number      int    // counts from 1 on each path
	Event, Role string // identify the saved recording of the member that runs the step
	Goroutine   string // named after the function in which it begins

	// Via is the channel, queue or message through which the event reaches this goroutine. It is "go" if the
	// goroutine has been started for it, "gRPC" for a client's request, and empty if the goroutine just continues.
	Via string

	// From is the number of the step at the other end of Via, or 0 if there is none. It is the previous step,
	// unless the table says otherwise, as in "msgc from 11".
	From int

	// Phase names the phase that begins with this step, and is empty if the step continues a phase. The name is a
	// word or two, because it must fit above the steps of its phase in the diagram.
	Phase lang.Text

	Walk string // ID of the walk that explains the step
	Note
}

// Recording returns the ID of the saved recording in which s ran.
func (s Step) Recording() string { return s.Event + "-" + s.Role }

// Anchor returns the ID that a code host gives to the step's heading.
func (s Step) Anchor() string {
	return fmt.Sprint(s.Number, "-", strings.ToLower(strings.ReplaceAll(s.Symbol, ".", "")))
}

// Member returns the name of the member that runs s.
func (s Step) Member() lang.Text {
	switch {
	case s.Recording() == "election-leader":
		return lang.Text{EN: "winner", ZH: "最終當選的成員"}
	case s.Recording() == "election-follower":
		return lang.Text{EN: "voter", ZH: "投票的成員"}
	case s.Role == "follower":
		return lang.Text{EN: "follower", ZH: "Follower"}
	}
	return lang.Text{EN: "leader", ZH: "Leader"}
}

var stepReference = regexp.MustCompile(`\bstep (\d+)|第(\d+)步`)

// Explain returns the note on s, with a link for each single step that it mentions.
func (p Path) Explain(s Step, l lang.Language) string {
	return stepReference.ReplaceAllStringFunc(s.Text.In(l), func(words string) string {
		n, _ := strconv.Atoi(stepReference.ReplaceAllString(words, "$1$2")) // the pattern matches only digits
		if n < 1 || n > len(p.Steps) {
			return words
		}
		return "[" + words + "](#" + p.Steps[n-1].Anchor() + ")"
	})
}

// Handoff returns a line of Markdown that says in which goroutine s runs, and how the event gets there. It returns ""
// if the previous step ran in the same goroutine.
func (p Path) Handoff(s Step, l lang.Language) string {
	if s.Via == "" && s.Number > 1 && p.Steps[s.Number-2].Goroutine == s.Goroutine {
		return ""
	}

	var how lang.Text
	switch s.Via {
	case "":
	case "gRPC":
		how = lang.Text{EN: ", for the client's call", ZH: "，處理客戶端的呼叫"}
	case "go":
		how = lang.Text{EN: ", started in step %d", ZH: "，在第%d步啟動"}.With(s.From)
	default:
		how = lang.Text{EN: ", from step %d, via `%s`", ZH: "，上接第%d步（經`%s`）"}.With(s.From, s.Via)
	}
	return fmt.Sprintf("**%s** · goroutine `%s`%s", s.Member().In(l), s.Goroutine, how.In(l))
}

// ReadPaths reads [PathsFile]. If the table has mistakes, the error lists them.
func ReadPaths(top fs.FS) ([]Path, error) {
	var paths []Path
	var phase lang.Text       // the phase that begins with the next step
	used := map[string]bool{} // the notes so far, in both languages
	r := bridgeReader{top: top, file: PathsFile}
	for cells := range r.rows(8) {
		text := lang.Text{EN: cells[6], ZH: cells[7]}
		if cells[1] == "" {
			phase = text
			continue
		}

		r.checkWalk("ch*/book", cells[4])
		places := r.places(cells[5], BookTag)
		if len(places) != 1 {
			r.add(r.line, "a row has one path:symbol:line")
			continue
		}

		s := Step{Event: cells[0], Role: cells[1], Goroutine: cells[2], Phase: phase, Walk: cells[4]}
		phase = lang.Text{}
		s.Note = Note{places[0], text}
		if s.Text.EN == "" || used[s.Text.EN] || used[s.Text.ZH] {
			r.add(r.line, "the step needs a note of its own, which says what happens to this %s", s.Event)
		}
		used[s.Text.EN], used[s.Text.ZH] = true, true

		if len(paths) == 0 || paths[len(paths)-1].Event != s.Event {
			paths = append(paths, Path{Event: s.Event})
		}
		p := &paths[len(paths)-1]
		s.Number = len(p.Steps) + 1
		s.Via, s.From = r.via(cells[3], s.Number)
		p.Steps = append(p.Steps, s)
	}
	return paths, r.joined()
}

// via parses the cell that holds [Step.Via] and [Step.From] for the step with the given number.
func (r *bridgeReader) via(cell string, number int) (via string, from int) {
	via, origin, hasOrigin := strings.Cut(cell, " from ")
	if via == "" || via == "gRPC" {
		return via, 0
	}

	from = number - 1
	if hasOrigin {
		from, _ = strconv.Atoi(origin) // anything but a number is reported below
	}
	if from < 1 || from >= number {
		r.add(r.line, "%q does not come from an earlier step", cell)
	}
	return via, from
}
