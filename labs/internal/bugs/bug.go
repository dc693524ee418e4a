// Package bugs plants the bugs of package planted, to prove that the project's tests can fail.
//
// A bug counts as caught if its test passes without the bug but fails with it. The test must fail the same
// way twice, on an assertion that names the broken rule. A bug that does not compile, or that makes its
// test hang, proves nothing.
package bugs

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strings"

	"insideetcd/final/course/planted"
	"insideetcd/labs/internal/texts"
)

// Select returns the bugs with the given IDs, or all bugs if ids is empty. An ID that ends in * matches
// every bug with that prefix. It is an error if an ID matches nothing.
func Select(all []planted.Bug, ids []string) ([]planted.Bug, error) {
	if len(ids) == 0 {
		return all, nil
	}

	var selected []planted.Bug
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

// Sample returns a pseudorandom selection of n bugs. The by argument, such as a commit hash, seeds the
// selection, so the same string always selects the same bugs.
func Sample(all []planted.Bug, n int, by string) []planted.Bug {
	weight := func(b planted.Bug) []byte {
		sum := sha256.Sum256([]byte(by + "\x00" + b.ID))
		return sum[:]
	}
	sample := slices.Clone(all)
	slices.SortFunc(sample, func(a, b planted.Bug) int { return bytes.Compare(weight(a), weight(b)) })
	return sample[:min(n, len(sample))]
}
