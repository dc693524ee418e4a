// Package bugs has the planted bugs: mistakes that learners make, and regressions of etcd (S7 and the
// like are rows of final/REGRESSIONS.md). A bug is one replacement in the source text, together with the
// test that must catch it. The bugs prove that the tests can fail.
//
// A bug is caught if its test passes without the bug, and with the bug fails twice in the same way, by an
// assertion that names the rule. A bug that does not compile, or whose test does not end, proves nothing.
package bugs

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"insideetcd/labs/internal/overlay"
	"insideetcd/labs/internal/texts"
)

// Bug is one planted bug, as the files *.json hold it.
type Bug struct {
	ID      string `json:"id"`      // unique, e.g. "ch06-tombstone-dropped"
	Package string `json:"package"` // folder from the module's root, e.g. "ch06-storage/mvcc"
	File    string `json:"file"`    // in that folder
	Find    string `json:"find"`    // is in the file exactly once
	Replace string `json:"replace"`

	// CaughtBy is the name of the test that fails, or "folder.Name" if the test is in another
	// package, e.g. "ch02-raft/sim/paperengine.TestSeeds". Subtests have slashes.
	CaughtBy string `json:"caught_by"`
	// Flags are passed to the test, e.g. "-seeds=200".
	Flags []string `json:"flags,omitempty"`

	// Rule is what the bug breaks. The output of the test must contain its name: the text before the
	// first colon, or S7 in "regression S7: a watch from the compact revision sees its deletion".
	Rule string `json:"rule"`

	// Show is a command that prints something else with the bug, as after `go run`: "./ch02-raft
	// election". It prints the same each time, and ends within 10 s. Such a bug
	// tells its Story in Chinese, too.
	Story string `json:"story"`

	// Show optionally names a program whose output reveals the bug, written as it would be after
	// `go run`, for example "./ch02-raft election". The program must be deterministic and finish
	// within 10 seconds. A bug that sets Show must also set StoryZH, the Chinese version of Story.
	Show    string `json:"show,omitempty"`
	StoryZH string `json:"story_zh,omitempty"`
}

// Test splits CaughtBy into the folder of the package and the name of the test.
func (b Bug) Path() string { return b.Package + "/" + b.File }

// Plant applies the bug to o. It returns an error if the code has changed so that the bug no longer fits.
func (b Bug) Plant(o *overlay.Overlay) error { return o.Replace(b.Path(), b.Find, b.Replace) }

// Test returns the directory and the name of the test that must catch the bug.
func (b Bug) Test() (folder, name string) {
	folder, name, _ = strings.Cut(b.CaughtBy, ".")
	if name == "" {
		return b.Package, b.CaughtBy
	}
	return folder, name
}

// Name is the name of the rule.
func (b Bug) Name() string {
	name, _, _ := strings.Cut(b.Rule, ":")
	return strings.TrimPrefix(strings.TrimSpace(name), "regression ")
}

// All returns every planted bug of the clone at root, by chapter, in the order of the files.
func All(root string) ([]Bug, error) {
	clone := os.DirFS(root)
	names, _ := fs.Glob(clone, "labs/bugs/*.json") // sorted; the pattern is valid
	var all []Bug
	for _, name := range names {
		text, err := fs.ReadFile(clone, name)
		if err != nil {
			return nil, fmt.Errorf("bugs: %w", err)
		}
		var list []Bug
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&list); err != nil {
			return nil, fmt.Errorf("bugs: %s: %w", name, err)
		}
		all = append(all, list...)
	}
	return all, validate(all)
}

// validate reports missing fields, and IDs that are used twice.
func validate(all []Bug) error {
	seen := map[string]bool{}
	for _, b := range all {
		required := map[string]string{
			"id":        b.ID,
			"package":   b.Package,
			"file":      b.File,
			"find":      b.Find,
			"caught_by": b.CaughtBy,
			"rule":      b.Rule,
			"story":     b.Story,
		}
		for field, text := range required {
			if text == "" {
				return fmt.Errorf("bugs: %q has no %s", b.ID, field)
			}
		}
		if seen[b.ID] {
			return fmt.Errorf("bugs: the ID %q is used twice", b.ID)
		}
		if b.Find == b.Replace {
			return fmt.Errorf("bugs: %q changes nothing", b.ID)
		}
		seen[b.ID] = true
	}
	return nil
}

// Select returns the bugs with these IDs. An ID that ends in * selects all that begin with the rest.
func Select(all []Bug, ids []string) ([]Bug, error) {
	if len(ids) == 0 {
		return all, nil
	}
	var selected []Bug
	for _, id := range ids {
		prefix, isPattern := strings.CutSuffix(id, "*")
		n := len(selected)
		for _, b := range all {
			if b.ID == id || isPattern && strings.HasPrefix(b.ID, prefix) {
				selected = append(selected, b)
			}
		}
		if len(selected) == n {
			return nil, texts.Errorf(texts.NoBug, id)
		}
	}
	return selected, nil
}

// Sample returns n bugs, selected by a text such as the hash of a commit. The same text always selects the
// same bugs.
func Sample(all []Bug, n int, by string) []Bug {
	weight := func(b Bug) []byte {
		sum := sha256.Sum256([]byte(by + "\x00" + b.ID))
		return sum[:]
	}
	sample := slices.Clone(all)
	slices.SortFunc(sample, func(a, b Bug) int { return bytes.Compare(weight(a), weight(b)) })
	return sample[:min(n, len(sample))]
}
