// Package playground runs Raft for the animated pictures of the companion web site. It normally runs in the server.
// On a static site it runs in the browser instead, compiled to WebAssembly (see the wasm folder).
//
// The package keeps no state. A URL's query describes a run completely, and because the simulator is deterministic,
// the run can simply be executed again for each request. The query has these parameters:
//
//	demo=figure8                                  starts from one of chapter 2's demos
//	engine=raft&nodes=5&prevote=1&checkquorum=1   starts a new cluster instead
//	do=80 crash 1,95 restart 1                    the user's actions; here, node 1 crashes after 80 moves
//	                                              and restarts after 95 (see scenario.Act)
//	until=900                                     runs until that move, and returns only the last steps
package playground

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/demo/scenario"
	"insideetcd/ch02-raft/sim"
	"insideetcd/ch02-raft/sim/paperengine"
	"insideetcd/ch02-raft/sim/record"
	"insideetcd/ch03-etcdraft/sim/raftengine"
)

// A Run is a recording of a simulated Raft cluster, in the form that static/raftrun.js expects.
type Run struct {
	record.Recording
	Texts []string `json:"texts"` // Recording.Texts in one language; filled in by the JSON method
	Fixed bool     `json:"fixed"` // whether the run was read from a file, in which case the user cannot change it
}

// JSON encodes the run with its texts in the given language.
func (r Run) JSON(l lang.Language) ([]byte, error) {
	for _, text := range r.Recording.Texts {
		r.Texts = append(r.Texts, text.In(l))
	}
	return json.Marshal(r)
}

// Play executes the run that a query describes. It returns an error if the query is invalid.
func Play(query url.Values) (Run, error) {
	demo, engine, err := chosenDemo(query)
	if err != nil {
		return Run{}, err
	}

	var acts []scenario.Act
	for act := range strings.FieldsFuncSeq(query.Get("do"), func(r rune) bool { return r == ',' }) {
		moves, command, _ := strings.Cut(act, " ")
		after, err := strconv.Atoi(moves)
		if err != nil {
			return Run{}, fmt.Errorf("%.40q is not an act, such as \"12 crash 1\"", act)
		}
		acts = append(acts, scenario.Act{After: after, Command: command})
	}

	until, err := strconv.Atoi(cmp.Or(query.Get("until"), "0"))
	if err != nil || until < 0 {
		return Run{}, errors.New("until must be a number of moves")
	}

	recording, err := demo.RecordUntil(engine, until, acts...)
	return Run{Recording: recording}, err
}

var engines = map[string]sim.Engine{"paper": paperengine.Engine{}, "raft": raftengine.Engine{}}

// chosenDemo returns the demo from which a run starts, and the implementation of Raft to run it on.
func chosenDemo(query url.Values) (scenario.Demo, sim.Engine, error) {
	if name := query.Get("demo"); name != "" {
		demo, err := scenario.DemoNamed(name)
		return demo, paperengine.Engine{}, err // the scripts refer to the message types of package paper
	}

	engine := engines[cmp.Or(query.Get("engine"), "paper")]
	nodes := cmp.Or(query.Get("nodes"), "5")
	if engine == nil || len(nodes) != 1 || nodes < "1" || nodes > "9" {
		return scenario.Demo{}, nil, errors.New("the engine must be paper or raft, and a cluster has 1 to 9 nodes")
	}

	settings := "heartbeat=3 nodes=" + nodes // a heartbeat on every tick would drown out everything else
	for _, option := range []string{"prevote", "checkquorum"} {
		if query.Get(option) != "" {
			settings += " " + option
		}
	}
	return scenario.NewDemo(settings), engine, nil
}
