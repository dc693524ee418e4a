package track

import (
	"context"
	"encoding/json"
	"os/exec"

	"insideetcd/ch01-intro/support/lang"
)

// Judge runs the checks of the stages. It is an interface because only the program labs/own links the simulator:
// `go run ./labs` must compile in a workspace whose chapters do not.
type Judge interface {
	Checks(stage int) []Check
	// Try returns an error only if the fault is not the node's.
	Try(ctx context.Context, t Trial) (Verdict, error)
}

// Check is one kind of run. The points of a stage's checks sum to 100.
type Check struct {
	Name   string
	Points int
	Runs   int // in a quick check
	Title  lang.Text
}

// Thorough is how many times as many runs a thorough check has.
const Thorough = 8

// Trial is a check of one node, with the seeds from Seed on.
type Trial struct {
	Stage   int
	Check   string
	Seed    uint64
	Runs    int
	Workers int // runs at the same time
	// Launch returns the command of one more process. dir is empty, and the node must leave it so.
	Launch func(dir string) (*exec.Cmd, error)
	Shrink bool // a failure, and record it for the playground
	In     lang.Language
}

// Verdict is the result of a trial.
type Verdict struct {
	Failure *Failure // that of the lowest seed; nil if all runs have passed
	Differs string   // how two runs of one seed differ; "" if they do not
}

// Failure is a broken rule.
type Failure struct {
	Rule, Meaning string // its name, and what it demands
	Safety        bool   // it costs the stage
	Detail        string // who has done what
	Seed          uint64
	Nodes         int
	Story         []Step
	Recording     json.RawMessage `json:",omitempty"` // see ch02-raft/sim/record
}

// LogMark begins the lines of a step that the node has logged.
const LogMark = "│ "

// Step is an event at a node, with its effects and the node's log; or, with Node 0, something that the judge does.
type Step struct {
	Tick    float64
	Node    int
	Lines   []string
	Routine bool // at most messages were sent
}
