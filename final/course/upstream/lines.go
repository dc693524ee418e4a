package upstream

import (
	_ "embed"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"sync"
)

// A Recording lists the lines of the book's etcd that one member ran during some event. It comes from Go's
// coverage counters, which say nothing about the order in which the lines ran.
type Recording struct {
	Event  string `json:"event"`  // such as "put", or [OwnEvent]
	Member string `json:"member"` // empty in a saved recording
	Lines  Lines  `json:"lines"`
}

// These are the roles that a member can have in Raft.
const (
	Follower  = "follower"
	Candidate = "candidate"
	Leader    = "leader"
)

// roleLines lists, for each role, the functions of raft/raft.go that only a member in that role runs. It has the
// line of each function's first statement, because Go's coverage counters leave out the signature.
var roleLines = []struct {
	role  string
	lines []int
}{
	{Follower, []int{634, 1122}},   // becomeFollower and stepFollower
	{Candidate, []int{644}},        // becomeCandidate
	{Leader, []int{609, 672, 877}}, // tickHeartbeat, becomeLeader and stepLeader
}

// Roles returns every role that the member had at some point of the recording. It goes by the lines that ran, so
// it also works for a member that has been killed. The result is empty if the member was down all along.
func (r Recording) Roles() (roles []string) {
	for _, typical := range roleLines {
		if slices.ContainsFunc(typical.lines, func(line int) bool { return r.Lines.Has("raft/raft.go", line) }) {
			roles = append(roles, typical.role)
		}
	}
	return roles
}

// ID returns the name by which walks, paths and URLs refer to r. The two saved recordings of an event have names
// such as "put-leader" and "put-follower", and one of the reader's own has a name such as "yours-m1".
func (r Recording) ID() string {
	switch {
	case r.Member != "":
		return r.Event + "-" + r.Member
	case slices.Contains(r.Roles(), Leader):
		return r.Event + "-" + Leader
	}
	return r.Event + "-" + Follower
}

// These two events have a special meaning.
const (
	OwnEvent  = "yours" // whatever the reader has recorded on a running cluster
	IdleEvent = "idle"  // a cluster without clients
)

// Lines maps the path of a file, such as raft/log.go, to ascending ranges of line numbers. A range includes
// both of its ends.
type Lines map[string][][2]int

// Has reports whether l includes the given line of a file.
func (l Lines) Has(file string, line int) bool {
	return slices.ContainsFunc(l[file], func(r [2]int) bool { return r[0] <= line && line <= r[1] })
}

// recordings is written by TestTheSavedRecordingsCanBeRepeated in final/cmd/cluster, with -record.
//
//go:embed recordings.json
var recordings []byte

// Saved returns the recordings that come with the project, with the simplest events first.
var Saved = sync.OnceValue(func() (saved []Recording) {
	_ = json.Unmarshal(recordings, &saved) // a test checks the file
	return saved
})

var (
	// blockThatRan matches a line of a coverage profile whose count is not zero. It captures the file, and the
	// first and last line of the block.
	blockThatRan  = regexp.MustCompile(`(?m)^github\.com/coreos/etcd/(.+):(\d+)\.\d+,(\d+)\.\d+ \d+ [1-9]`)
	generatedFile = regexp.MustCompile(`\.pb\.|\.generated\.`)
)

// polling holds the lines that run because the command cluster keeps asking the members for /debug/vars and
// /members. They would be part of every recording, although they have nothing to do with its event.
var polling = Lines{
	"embed/serve.go":                  {{259, 264}},
	"etcdserver/api/etcdhttp/base.go": {{105, 121}},
	"etcdserver/api/etcdhttp/peer.go": {{58, 73}},
	"etcdserver/api/v2http/http.go":   {{70, 73}},
	"etcdserver/raft.go":              {{67, 71}},
	"etcdserver/server.go":            {{104, 107}},
	"pkg/cors/cors.go":                {{58, 90}},
	"raft/node.go":                    {{386, 387}, {469, 477}},
	"raft/progress.go":                {{33, 33}},
	"raft/raft.go":                    {{104, 106}},
	"raft/status.go":                  {{36, 80}},
}

// ParseProfile returns the lines that ran according to the output of "go tool covdata textfmt". It leaves out
// generated code, and the lines with which a member responds to polling.
func ParseProfile(profile string) Lines {
	ran := map[string]map[int]bool{}
	for _, m := range blockThatRan.FindAllStringSubmatch(profile, -1) {
		file := m[1]
		if generatedFile.MatchString(file) {
			continue
		}
		if ran[file] == nil {
			ran[file] = map[int]bool{}
		}
		first, _ := strconv.Atoi(m[2])
		last, _ := strconv.Atoi(m[3])
		for line := first; line <= last; line++ {
			if !polling.Has(file, line) {
				ran[file][line] = true
			}
		}
	}

	lines := Lines{}
	for file, numbers := range ran {
		for _, line := range slices.Sorted(maps.Keys(numbers)) {
			if numbers[line-1] {
				lines[file][len(lines[file])-1][1] = line
			} else {
				lines[file] = append(lines[file], [2]int{line, line})
			}
		}
	}
	return lines
}
