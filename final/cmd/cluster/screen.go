package main

import (
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"

	"insideetcd/ch01-intro/support/lang"
)

// A screen prints this program's output, and remembers the members' recent log lines. In an interactive
// terminal, it reserves the last line for a prompt that lists a few commands, and prints everything else
// above that line. A screen is safe for concurrent use.
type screen struct {
	out   io.Writer
	in    lang.Language
	logs  bool // whether to print the members' logs as they arrive
	color bool
	help  string // the list of commands

	mu    sync.Mutex
	hint  string              // the prompt, or "" if there is none
	lines map[string][]string // the most recent log lines of each member
}

const (
	keptLines   = 1000 // per member
	screenWidth = 79
)

// These are ANSI control sequences, followed by the codes that [screen.style] accepts.
const (
	clearLine = "\r\x1b[K"
	lineUp    = "\x1b[A"

	bold  = 1
	faint = 2
	red   = 31 // the first of six colors
)

func newScreen(out io.Writer, o options) *screen {
	color := isTerminal(out) && os.Getenv("NO_COLOR") == ""
	commands := help.In(o.language)
	if len(o.use) == o.members { // other programs cannot be traced
		commands = regexp.MustCompile(`  trace .*\n`).ReplaceAllString(commands, "")
	}

	return &screen{
		out:   out,
		in:    o.language,
		logs:  o.verbose,
		color: color,
		help:  commands,
		lines: map[string][]string{},
	}
}

// isTerminal reports whether stream is a terminal that understands ANSI control sequences. It returns false for
// the old Windows console, which does not understand them.
func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	isOldConsole := runtime.GOOS == "windows" && os.Getenv("WT_SESSION") == ""
	if !ok || isOldConsole {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0 && os.Getenv("TERM") != "dumb"
}

// log records a line from a member's log, and prints it if -v was given.
func (s *screen) log(name, line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	lines := append(s.lines[name], line)
	s.lines[name] = lines[max(0, len(lines)-keptLines):]
	if s.logs {
		s.print(s.label(name) + " " + line)
	}
}

// showLog prints the last count lines of a member's log.
func (s *screen) showLog(name string, count int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	lines := s.lines[name]
	for _, line := range lines[max(0, len(lines)-count):] {
		s.print(s.label(name) + " " + line)
	}
}

// allLogs returns the recorded log lines of all members, each prefixed with the member's name.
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

// sayEnded tells the user that a member has exited on its own. The reason is usually at the end of the
// member's log, so sayEnded also prints the last few lines of that log, unless the -v flag
// has already shown them.
func (s *screen) sayEnded(name string) {
	s.say(endedItself, name)
	if !s.logs {
		s.showLog(name, 5)
	}
}

// label returns the prefix for a member's log lines. It is red for m1, green for m2, and so on.
func (s *screen) label(name string) string {
	index := int(name[len(name)-1] - '1')
	return s.style(red+index%6, name+" |")
}

// style applies an ANSI style such as bold to text, if the screen supports it.
func (s *screen) style(code int, text string) string {
	if !s.color {
		return text
	}
	return fmt.Sprintf("\x1b[%dm%s\x1b[0m", code, text)
}

// say formats a message in the user's language, and prints it wrapped to the width of the screen.
func (s *screen) say(text lang.Text, args ...any) {
	s.show(strings.Join(lang.Fold(fmt.Sprintf(text.In(s.in), args...), screenWidth), "\n"))
}

// sayError prints an error whose text is already in the user's language.
func (s *screen) sayError(err error) {
	s.show(strings.Join(lang.Fold(err.Error(), screenWidth), "\n"))
}

// show prints text without wrapping it.
func (s *screen) show(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.print(s.style(bold, strings.TrimRight(text, "\n")))
}

// print prints a line above the prompt. The caller must hold s.mu.
func (s *screen) print(text string) {
	if s.hint != "" {
		text = clearLine + text
	}
	fmt.Fprint(s.out, text+"\n"+s.hint)
}

// showHint starts showing a prompt with the given hint.
func (s *screen) showHint(text lang.Text) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hint = s.style(faint, text.In(s.in)) + " > "
	fmt.Fprint(s.out, s.hint)
}

// typed is called when the user has entered a line. It redraws that line without the prompt's hint, and prints a
// new prompt below it.
func (s *screen) typed(line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hint != "" {
		fmt.Fprint(s.out, lineUp+clearLine+"> "+line+"\n"+s.hint)
	}
}

// removeHint erases the prompt, so that the shell gets a clean line.
func (s *screen) removeHint() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hint != "" {
		fmt.Fprint(s.out, clearLine)
	}
	s.hint = ""
}
