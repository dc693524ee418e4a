package main

import (
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"

	"insideetcd/ch01-intro/support/lang"
)

// screen prints lines, those of each member in a colour of its own on a terminal. If commands are
// typed there, the last line is always the hint: what can be typed.
type screen struct {
	out   io.Writer
	in    lang.Language
	logs  bool // whether to print the members' logs as they arrive
	color bool

	mu    sync.Mutex
	hint  string              // the prompt, or "" if there is none
	lines map[string][]string // the most recent log lines of each member
}

const (
	keptLines   = 1000 // of each member
	screenWidth = 79
)

// Control sequences of terminals.
const (
	clearLine = "\r\x1b[K"
	lineUp    = "\x1b[A"
	bold      = 1
	faint     = 2
	red       = 31 // the first of six colors
)

func newScreen(out io.Writer, o options) *screen {
	color := isTerminal(out) && os.Getenv("NO_COLOR") == ""
	return &screen{out: out, in: o.language, logs: o.verbose, color: color, lines: map[string][]string{}}
}

// isTerminal reports whether stream is a terminal that knows control sequences. The old console of
// Windows does not.
func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	isOldConsole := runtime.GOOS == "windows" && os.Getenv("WT_SESSION") == ""
	if !ok || isOldConsole {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0 && os.Getenv("TERM") != "dumb"
}

// log keeps a line that a member has logged, and shows it with -v.
func (s *screen) log(name, line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	lines := append(s.lines[name], line)
	s.lines[name] = lines[max(0, len(lines)-keptLines):]
	if s.logs {
		s.print(s.label(name) + " " + line)
	}
}

// showLog shows the last lines that a member has logged.
func (s *screen) showLog(name string, count int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	lines := s.lines[name]
	for _, line := range lines[max(0, len(lines)-count):] {
		s.print(s.label(name) + " " + line)
	}
}

// sayEnded also shows the last lines of the member's log, which have the reason. With -v they were
// shown already.
func (s *screen) allLogs() (text []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(s.lines)) {
		for _, line := range s.lines[name] {
			text = fmt.Appendf(text, "%s | %s\n", name, line)
		}
	}
	return text
}

// sayEnded reports that a member has exited on its own. The reason is usually at the end of its log, so it
// prints that too, unless -v has already done so.
func (s *screen) sayEnded(name string) {
	s.say(endedItself, name)
	if !s.logs {
		s.showLog(name, 5)
	}
}

// label is red for m1, green for m2, and so on.
func (s *screen) label(name string) string {
	index := int(name[len(name)-1] - '1')
	return s.style(red+index%6, name+" |")
}

// style needs a number of ANSI terminals.
func (s *screen) style(code int, text string) string {
	if !s.color {
		return text
	}
	return fmt.Sprintf("\x1b[%dm%s\x1b[0m", code, text)
}

// say shows sentences in the reader's language.
func (s *screen) say(text lang.Text, args ...any) {
	s.show(strings.Join(lang.Fold(fmt.Sprintf(text.In(s.in), args...), screenWidth), "\n"))
}

// sayError shows an error whose text is already in the user's language.
func (s *screen) sayError(err error) {
	s.show(strings.Join(lang.Fold(err.Error(), screenWidth), "\n"))
}

// show shows lines as they are.
func (s *screen) show(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.print(s.style(bold, strings.TrimRight(text, "\n")))
}

// print needs the lock.
func (s *screen) print(text string) {
	if s.hint != "" {
		text = clearLine + text
	}
	fmt.Fprint(s.out, text+"\n"+s.hint)
}

// showHint begins to show what can be typed.
func (s *screen) showHint(text lang.Text) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hint = s.style(faint, text.In(s.in)) + " > "
	fmt.Fprint(s.out, s.hint)
}

// typed replaces the hint beside a line that was typed.
func (s *screen) typed(line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hint != "" {
		fmt.Fprint(s.out, lineUp+clearLine+"> "+line+"\n"+s.hint)
	}
}

// removeHint leaves the last line to the shell.
func (s *screen) removeHint() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hint != "" {
		fmt.Fprint(s.out, clearLine)
	}
	s.hint = ""
}
