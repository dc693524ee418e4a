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
	Leads  bool   `json:"leads"`  // whether the member was the leader at the end
	Lines  Lines  `json:"lines"`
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

// ParseProfile returns the lines that ran according to the output of "go tool covdata textfmt". It leaves out
// generated code.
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
			ran[file][line] = true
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
