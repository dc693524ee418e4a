package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/shell"
)

// Scenario is one script:
//
//	title: one line
//	proves: what equal transcripts prove
//	server: further flags of the server (optional); none: the script needs no server
//	identity: fixed (optional; see Scenario.FixedIdentity)
//	api: 2 (optional; etcdctl speaks the v2 API)
//
//	# a comment
//	etcdctl put foo bar        one command a line; $EP is the client address
//	= OK                       the output must contain this text
//	etcdctl txn
//	| mod("foo") > "0"         standard input of the command above
//	NAME=value etcdctl get a   … with a variable of its environment
//	grpc KV/Range key:"foo"    a gRPC call, with the request in protobuf's text form
//	sh head -c 9 db > cut      a shell command in the run's directory
//	repeat 3 etcdctl put k v$I the same command with $I = 1, 2, 3
//	restart                    stop with SIGTERM, start again; kill: with SIGKILL
//	differs: S9                with the next command, our server must differ from
//	                           Debian's, see DIFFERS.md
//	etcdctl-differs: HELP      … or our etcdctl from Debian's, or both
//	=debian TEXT               … and the output of the reference must contain this
//	=ours TEXT                 … and this is for outputs in which the marked program is ours
//
// Arguments are quoted as in bash, except that $EP and the other variables of the script are
// replaced first, even between single quotes.
//
// Conversations continue across commands (see conversation):
//
//	open w grpc Watch/Watch    a stream, named w; or: open w etcdctl watch -i
//	send w create_request:{}   a request in protobuf's text form, a line of input
//	recv w 3                   the next three messages or lines, in their order
//	collect w 3                the next three events of a watch, sorted by watcher
//	close w                    end of input; shows what follows and how it ended
//	interrupt w                the same after Ctrl-C
//	stop w                     ends it at once and shows nothing
//	until 9 etcdctl watch a    open, all the input, recv 9, stop
//	await NAME VALUE           waits until /metrics has this sample
type Scenario struct {
	Name        string // file name without .txt
	Title       string
	Proves      string
	ServerFlags []string
	NoServer    bool
	API         string // that etcdctl speaks; "": 3

	// FixedIdentity makes both servers advertise the same URLs, whatever ports they listen on.
	// Member and cluster IDs are hashes of these URLs, so they are equal and not masked, like the
	// hashes of the whole database.
	FixedIdentity bool

	Steps []Step
}

// Step is one command of a scenario.
type Step struct {
	Line   int      // in the script, from 1
	Text   string   // as written
	Env    []string // NAME=value before the verb
	Verb   string   // one of verbs
	Name   string   // of the conversation
	Rest   string   // what follows verb and name
	Repeat int      // how often to run it, $I counts from 1
	Count  int      // of until
	Input  string   // standard input

	// IDs of DIFFERS.md; "" where Debian's and ours must agree.
	Differs    string // server
	CtlDiffers string // etcdctl

	Want       []string // texts in all outputs
	WantDebian []string // texts in the output of the reference (marked steps)
	WantOurs   []string // texts in the outputs in which all marked programs are ours (marked steps)
}

// marked reports whether the step may differ anywhere.
func (s Step) marked() bool { return s.Differs != "" || s.CtlDiffers != "" }

// callsEtcdctl reports whether the step runs etcdctl.
func (s Step) callsEtcdctl() bool {
	if s.Verb == "open" || s.Verb == "until" {
		return strings.HasPrefix(s.Rest, "etcdctl ")
	}
	return s.Verb == "etcdctl"
}

// verbs has each verb, and whether the name of a conversation follows it.
var verbs = map[string]bool{
	"etcdctl": false, "curl": false, "grpc": false, "sh": false, "metrics": false, "await": false,
	"restart": false, "kill": false, "until": false,
	"open": true, "send": true, "recv": true, "collect": true, "close": true, "interrupt": true, "stop": true,
}

// LoadScenarios reads every *.txt of dir, in name order.
func LoadScenarios(dir string) ([]Scenario, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.txt")) // sorted by Glob
	if err != nil {
		return nil, fmt.Errorf("listing the scenarios: %w", err)
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("no scenarios (*.txt) in %s", dir)
	}
	var all []Scenario
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("reading a scenario: %w", err)
		}
		name := strings.TrimSuffix(filepath.Base(file), ".txt")
		scenario, err := ParseScenario(name, string(text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		all = append(all, scenario)
	}
	return all, nil
}

// ParseScenario reads one script. Errors name the line.
func ParseScenario(name, text string) (Scenario, error) {
	p := parser{scenario: Scenario{Name: name}}
	lines := bufio.NewScanner(strings.NewReader(text))
	number := 0
	for lines.Scan() {
		number++
		if err := p.line(number, lines.Text()); err != nil {
			return Scenario{}, fmt.Errorf("line %d: %w", number, err)
		}
	}
	if err := lines.Err(); err != nil {
		return Scenario{}, err
	}
	return p.finish()
}

type parser struct {
	scenario Scenario
	marks    Step   // the marks for the next step
	joined   string // text of lines that ended in a backslash
}

var headerLine = regexp.MustCompile(`^(title|proves|server|identity|api|differs|etcdctl-differs): *(.*)$`)

func (p *parser) line(number int, line string) error {
	if input, ok := strings.CutPrefix(line, "|"); ok {
		return p.input(strings.TrimPrefix(input, " "))
	}
	line = strings.TrimSpace(line)
	if head, more := strings.CutSuffix(line, `\`); more {
		p.joined += strings.TrimSpace(head) + " "
		return nil
	}
	line = p.joined + line
	p.joined = ""

	switch {
	case line == "" || strings.HasPrefix(line, "#"):
		return nil
	case strings.HasPrefix(line, "="):
		return p.want(line)
	}
	if m := headerLine.FindStringSubmatch(line); m != nil {
		return p.header(m[1], m[2])
	}
	return p.step(number, line)
}

func (p *parser) header(key, value string) error {
	switch key {
	case "differs":
		p.marks.Differs = value
		return nil
	case "etcdctl-differs":
		p.marks.CtlDiffers = value
		return nil
	}
	if len(p.scenario.Steps) > 0 {
		return fmt.Errorf("%s: belongs above the first command", key)
	}
	switch key {
	case "title":
		p.scenario.Title = value
	case "proves":
		p.scenario.Proves = strings.TrimSpace(p.scenario.Proves + " " + value)
	case "server":
		if value == "none" {
			p.scenario.NoServer = true
			return nil
		}
		flags, err := shell.Fields(value, nil)
		p.scenario.ServerFlags = append(p.scenario.ServerFlags, flags...)
		return err
	case "api":
		if value != "2" {
			return fmt.Errorf("api: %s, want 2 (omit the line for version 3)", value)
		}
		p.scenario.API = value
	case "identity":
		if value != "fixed" {
			return fmt.Errorf("identity: %q, want fixed", value)
		}
		p.scenario.FixedIdentity = true
	}
	return nil
}

func (p *parser) step(number int, line string) (err error) {
	step := p.marks
	p.marks = Step{}
	step.Line = number
	step.Text = line
	step.Repeat = 1

	word, rest := cutWord(line)
	if word == "repeat" {
		step.Repeat, rest, err = cutCount(rest)
		if err != nil {
			return fmt.Errorf("repeat: %w", err)
		}
		word, rest = cutWord(rest)
	}
	if word == "until" {
		step.Count, rest, err = cutCount(rest)
		if err != nil {
			return fmt.Errorf("until: %w", err)
		}
		word, rest = cutWord(rest)
	}
	for envSetting.MatchString(word) {
		step.Env = append(step.Env, word)
		word, rest = cutWord(rest)
	}
	step.Verb = word
	step.Rest = rest
	if step.Count > 0 {
		step.Verb = "until"
		step.Rest = word + " " + rest
	}
	takesName, known := verbs[step.Verb]
	if !known {
		return fmt.Errorf("unknown command %q", step.Verb)
	}
	if takesName {
		step.Name, step.Rest = cutWord(rest)
		if step.Name == "" {
			return fmt.Errorf("%s: want the name of a conversation", step.Verb)
		}
	}
	p.scenario.Steps = append(p.scenario.Steps, step)
	return nil
}

var envSetting = regexp.MustCompile(`^[A-Z_]+=`)

// cutBlank splits text after the first word.
func cutWord(text string) (word, rest string) {
	word, rest, _ = strings.Cut(text, " ")
	return word, strings.TrimSpace(rest)
}

// cutCount splits the count from the command that follows it.
func cutCount(text string) (n int, rest string, err error) {
	count, rest := cutWord(text)
	n, err = strconv.Atoi(count)
	if err != nil || n < 1 {
		return 0, "", fmt.Errorf("%q: want a count, then a command", count)
	}
	return n, rest, nil
}

func (p *parser) last() (*Step, error) {
	if n := len(p.scenario.Steps); n > 0 {
		return &p.scenario.Steps[n-1], nil
	}
	return nil, errors.New("there is no command above")
}

func (p *parser) input(line string) error {
	step, err := p.last()
	if err == nil {
		step.Input += line + "\n"
	}
	return err
}

func (p *parser) want(line string) error {
	step, err := p.last()
	if err != nil {
		return err
	}
	mark, text, _ := strings.Cut(line, " ")
	switch mark {
	case "=":
		step.Want = append(step.Want, text)
	case "=debian":
		step.WantDebian = append(step.WantDebian, text)
	case "=ours":
		step.WantOurs = append(step.WantOurs, text)
	default:
		return fmt.Errorf("%q: want =, =debian or =ours, a space, then text", mark)
	}
	return nil
}

func (p *parser) finish() (Scenario, error) {
	s := p.scenario
	switch {
	case s.Title == "" || s.Proves == "":
		return s, errors.New("title: and proves: are required")
	case len(s.Steps) == 0:
		return s, errors.New("no commands")
	case p.marks.marked():
		return s, fmt.Errorf("differs: %s marks no command", p.marks.Differs+p.marks.CtlDiffers)
	case p.joined != "":
		return s, errors.New(`last line ends in \`)
	}
	for _, step := range s.Steps {
		if !step.marked() && len(step.WantDebian)+len(step.WantOurs) > 0 {
			return s, fmt.Errorf("line %d: =debian and =ours need a differs: mark", step.Line)
		}
		if step.marked() && len(step.Want) > 0 {
			return s, fmt.Errorf("line %d: a marked command takes =debian and =ours", step.Line)
		}
	}
	return s, nil
}
