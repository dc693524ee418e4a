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

// A Scenario is a parsed script. A script begins with a header:
//
//	title: TEXT                a one-line title
//	proves: TEXT               what the scenario demonstrates if the transcripts are equal
//	server: FLAGS              optional; extra flags for the server, or "none" to run without one
//	identity: fixed            optional; see FixedIdentity
//	api: 2                     optional; makes etcdctl use the v2 API
//
// The steps follow, one per line:
//
//	# a comment
//	etcdctl put foo bar        runs etcdctl (or curl, whose URL can use $EP, the client address)
//	= OK                       requires the output of the step above to contain this text
//	etcdctl txn
//	| mod("foo") > "0"         adds a line to the standard input of the step above
//	NAME=value etcdctl get a   runs a command with an environment variable
//	grpc KV/Range key:"foo"    makes a gRPC call, with the request in protobuf's text format
//	sh head -c 9 db > cut      runs a shell command in the run's directory
//	repeat 3 etcdctl put k v$I runs a command with $I set to 1, 2 and 3
//	metrics NAME NAME=         shows the type of each metric, and with "=" also its samples
//	await NAME VALUE           waits until /metrics contains this sample
//	restart                    stops the server with SIGTERM and starts it again
//	kill                       does the same with SIGKILL
//
// Arguments are quoted as in bash, except that $EP and the script's other variables are replaced
// first, even between single quotes.
//
// A step whose output is meant to differ is marked with the ID of a row in DIFFERS.md:
//
//	differs: S9                in the next step, our server must differ from Debian's
//	etcdctl-differs: HELP      in the next step, our etcdctl must differ from Debian's
//	=debian TEXT               after a marked step, text that Debian's programs must print
//	=ours TEXT                 after a marked step, text that our programs must print
//
// A conversation is a program or gRPC stream that stays open across several steps:
//
//	open w grpc Watch/Watch    opens a stream and names it w
//	open w etcdctl watch -i    starts a program and names it w
//	send w create_request:{}   sends a request to a stream, or a line of input to a program
//	recv w 3                   shows the next three messages or lines
//	collect w 3                shows the next three events of a watch, sorted by watcher
//	close w                    closes the input, and shows the remaining output and the final status
//	interrupt w                does the same after sending Ctrl-C
//	stop w                     ends the conversation immediately, without showing anything
//	until 9 etcdctl watch a    starts a program, sends it all the input, shows 9 lines and kills it
type Scenario struct {
	Name        string // the file's name without ".txt"
	Title       string
	Proves      string
	ServerFlags []string
	NoServer    bool
	API         string // the value of ETCDCTL_API; empty means "3"

	// FixedIdentity makes every server advertise the same URLs, whichever ports it listens on.
	// Member and cluster IDs are derived from those URLs, so they are the same on every server and need
	// not be masked. Hashes of the whole database are then the same as well.
	FixedIdentity bool

	Steps []Step
}

// A Step is one command of a scenario.
type Step struct {
	Line   int      // the line number in the script, starting at 1
	Text   string   // the command as it was written
	Env    []string // the NAME=value settings that precede the verb
	Verb   string   // a key of the verbs map
	Name   string   // the name of the open program or stream to use, if the verb takes one
	Rest   string   // everything after the verb and the name
	Repeat int      // how many times to run the step
	Count  int      // for "until", the number of lines to wait for
	Input  string   // the command's standard input

	// Differs and CtlDiffers mark a step in which our server or our etcdctl is meant to differ from
	// Debian's. Each is the ID of a row in DIFFERS.md, or empty if the programs must agree.
	Differs    string
	CtlDiffers string

	// These fields list text that the output must contain. A step with Differs or CtlDiffers set uses
	// WantDebian and WantOurs, and any other step uses Want.
	Want       []string // required with every combination of etcdctl and server
	WantDebian []string // required when both programs are Debian's
	WantOurs   []string // required when every program that is meant to differ is ours
}

// marked reports whether the script says that our server, our etcdctl or both are meant to behave
// differently from Debian's in this step.
func (s Step) marked() bool { return s.Differs != "" || s.CtlDiffers != "" }

// callsEtcdctl reports whether the step runs etcdctl.
func (s Step) callsEtcdctl() bool {
	if s.Verb == "open" || s.Verb == "until" {
		return strings.HasPrefix(s.Rest, "etcdctl ")
	}
	return s.Verb == "etcdctl"
}

// verbs is the set of commands that a test script can use. A command maps to true if its first argument
// names a program or gRPC stream that stays open across steps, and to false otherwise.
var verbs = map[string]bool{
	"etcdctl": false, "curl": false, "grpc": false, "sh": false, "metrics": false, "await": false,
	"restart": false, "kill": false, "until": false,

	"open": true, "send": true, "recv": true, "collect": true, "close": true, "interrupt": true, "stop": true,
}

// LoadScenarios parses every .txt file in dir, and returns the scenarios sorted by name. It is an
// error if there are none.
func LoadScenarios(dir string) ([]Scenario, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.txt"))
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

// ParseScenario parses the text of one script. An error about a particular line includes the line number.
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

// A parser builds a scenario from the lines of its script.
type parser struct {
	scenario Scenario
	marks    Step   // holds the "differs:" and "etcdctl-differs:" settings for the next step
	joined   string // the beginning of a line that was continued with a backslash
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

// header handles a line of the form "key: value". The keys "differs" and "etcdctl-differs" apply to the
// next step. All other keys belong to the script's header, and must come before the first step.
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

// step parses a command, which has the form
//
//	[repeat N] [until N] [NAME=value...] VERB [CONVERSATION] REST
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
		// The verb is "until", and the word just read is the program for it to run.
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

// cutWord splits text into its first word and the rest.
func cutWord(text string) (word, rest string) {
	word, rest, _ = strings.Cut(text, " ")
	return word, strings.TrimSpace(rest)
}

// cutCount splits text into a leading positive number and the rest.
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

// finish checks the script as a whole and returns the scenario.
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
