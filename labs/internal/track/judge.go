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
	Check   string        // the name of the check
	Seed    uint64        // the seed of the first run; each further run adds one
	Runs    int           // the number of runs
	Workers int           // the number of runs to execute in parallel
	Shrink  bool          // whether to minimize a failure, and record it for the playground
	In      lang.Language // the language of the verdict

	// Launch returns a command that starts one node. dir is an empty directory, and the node fails the
	// check if it leaves any files there.
	Launch func(dir string) (*exec.Cmd, error)
}

// Verdict is the result of a trial.
type Verdict struct {
	Failure *Failure // that of the lowest seed; nil if all runs have passed
	Differs string   // how two runs of one seed differ; "" if they do not
}

// Failure is a broken rule.
type Failure struct {
	Rule      string // the name of the rule
	Meaning   string // what the rule requires
	Safety    bool   // whether it is a safety rule, which costs all the points of the stage
	Detail    string // how the rule was broken
	Seed      uint64
	Nodes     int             // the size of the cluster
	Story     []Step          // the steps that led to the failure
	Recording json.RawMessage `json:",omitempty"` // for the playground; see ch02-raft/sim/record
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
