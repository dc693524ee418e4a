// Package playground plays Raft for a page: in the companion, or in the browser itself (wasm/) on a site without a server.
//
// It keeps nothing of a run. The address says all, and the run is played again for each request:
//
//	scene=figure8                                a scene of chapter 2, on paper; or a new cluster:
//	engine=raft&nodes=5&prevote=1&checkquorum=1
//	do=80 crash 1,95 restart 1                   the acts, each after so many moves; see scenario.Act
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

// Run is a recording as static/raftrun.js reads it.
type Run struct {
	record.Recording
	Texts []string `json:"texts"` // in one language
	Fixed bool     `json:"fixed"` // it was read from a file, so it cannot branch
}

// JSON returns the run in one language.
func (r Run) JSON(l lang.Language) ([]byte, error) {
	for _, text := range r.Recording.Texts {
		r.Texts = append(r.Texts, text.In(l))
	}
	return json.Marshal(r)
}

// Play returns the run of an address, or says what is wrong with that.
func Play(query url.Values) (Run, error) {
	scene, engine, err := chosenScene(query)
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
	recording, err := scene.Record(engine, acts...)
	return Run{Recording: recording}, err
}

var engines = map[string]sim.Engine{"paper": paperengine.Engine{}, "raft": raftengine.Engine{}}

func chosenScene(query url.Values) (scenario.Scene, sim.Engine, error) {
	if name := query.Get("scene"); name != "" {
		scene, err := scenario.SceneNamed(name)
		return scene, paperengine.Engine{}, err // scripts name the messages of paper
	}
	engine := engines[cmp.Or(query.Get("engine"), "paper")]
	nodes := cmp.Or(query.Get("nodes"), "5")
	if engine == nil || len(nodes) != 1 || nodes < "1" || nodes > "9" {
		return scenario.Scene{}, nil, errors.New("the engine must be paper or raft, and a cluster has 1 to 9 nodes")
	}
	settings := "heartbeat=3 nodes=" + nodes // with one at each tick there is little to see but heartbeats
	for _, option := range []string{"prevote", "checkquorum"} {
		if query.Get(option) != "" {
			settings += " " + option
		}
	}
	return scenario.NewScene(settings), engine, nil
}
