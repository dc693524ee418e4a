package course

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"insideetcd/labs/internal/texts"
)

// Weight is the percentage of the final grade that a lab, a stage or an exam accounts for.
type Weight struct {
	Name    string // for example "2A", "own.3" or "exam"
	Percent float64

	// IsReplacement is true if a student may hand in this assignment instead of the one before it in the
	// list. Of the two, only the one that adds more to the grade counts.
	IsReplacement bool
}

// labOrStage matches the IDs of the labs and of the track's stages.
var labOrStage = regexp.MustCompile(`(?i)^([1-9][A-D]|own\.[1-7])$`)

// isGraded reports whether the points come from the grade command, and not from an examiner.
func (w Weight) isGraded() bool { return labOrStage.MatchString(w.Name) }

// IsForAnother reports whether file is named as the points of a lab, a stage or an exam, but not as those of the
// given assignment.
func IsForAnother(file, assignment string) bool {
	name, isCSV := strings.CutSuffix(strings.ToLower(filepath.Base(file)), ".csv")
	isAssignment := labOrStage.MatchString(name) || slices.Contains([]string{"midterm", "exam", "oral"}, name)
	return isCSV && isAssignment && !strings.EqualFold(name, assignment)
}

// weightCells captures the name of an assignment and of its replacement, and then their two percentages.
var weightCells = regexp.MustCompile(`(?m)\|\s*([\pL\w.-][^|/\n]*?)(?: / ([^|/\n]+?))?\s*\|` +
	`\s*(\d+(?:\.\d+)?) ?[%％](?: / (\d+(?:\.\d+)?) ?[%％])?\s*\|\s*$`)

// Weights extracts the weights from a course timetable in Markdown, using the table rows that end in two
// cells like "| 2A | 10 % |". A row that ends in "| own.3 / 2B | 12% / 8% |" offers 2B as a replacement for own.3,
// and a replacement without a percentage of its own has the same weight. Weights returns an error unless the weights
// add up to 100 without the replacements.
func Weights(timetable string) (weights []Weight, err error) {
	var names []string
	for _, m := range weightCells.FindAllStringSubmatch(timetable, -1) {
		percent, _ := strconv.ParseFloat(m[3], 64) // the pattern matches only valid numbers
		weights = append(weights, Weight{Name: m[1], Percent: percent})
		names = append(names, m[1])
		if m[2] != "" {
			percent, _ = strconv.ParseFloat(cmp.Or(m[4], m[3]), 64)
			weights = append(weights, Weight{Name: m[2], Percent: percent, IsReplacement: true})
		}
	}
	if sum := totalPercent(weights); sum < 99.99 || sum > 100.01 {
		return nil, texts.Errorf(texts.WrongWeights, sum, strings.Join(names, ", "))
	}
	return weights, nil
}

func indexOfWeight(weights []Weight, name string) int {
	return slices.IndexFunc(weights, func(w Weight) bool { return strings.EqualFold(w.Name, name) })
}

// withoutExam returns the weights of the coursework, which is everything but the final exam and its replacement.
// It returns nil if there is no such exam.
func withoutExam(weights []Weight) []Weight {
	from := indexOfWeight(weights, "exam")
	if from < 0 {
		return nil
	}

	if weights[from].IsReplacement {
		from--
	}
	to := from + 1
	if to < len(weights) && weights[to].IsReplacement {
		to++
	}
	return slices.Concat(weights[:from], weights[to:])
}

// totalPercent returns the sum of the weights, without the replacements.
func totalPercent(weights []Weight) (sum float64) {
	for _, w := range weights {
		if !w.IsReplacement {
			sum += w.Percent
		}
	}
	return sum
}
