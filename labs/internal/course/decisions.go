package course

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"slices"
	"strings"

	"insideetcd/labs/internal/texts"
)

// decisionsFile is the file in which the teacher overrides points and records late penalties. It is kept
// next to the results of grading. No command writes to it, so a decision survives grading again.
const decisionsFile = "decisions.csv"

// A decision is one row of [decisionsFile].
type decision struct {
	student    int     // an index into the class list
	assignment string  // the Name of a [Weight]
	points     float64 // replaces the points from grading, unless it is NaN
	penalty    float64 // the percentage that is then deducted
}

// apply returns the points that count, given the points from grading. A penalty alone does not release
// points that are held.
func (d decision) apply(graded float64) float64 {
	if !math.IsNaN(d.points) {
		graded = d.points
	}
	return math.Round(graded*(100-d.penalty)) / 100
}

// decisionColumns are the first headings of [decisionsFile]. Further columns are free for the teacher's remarks.
var decisionColumns = []string{"id", "assignment", "points", "penalty"}

// readDecisions reads the teacher's decisions from a CSV file. The file does not have to exist, but a row that
// cannot be understood is an error, because ignoring it would silently change a grade.
func readDecisions(file string, students []string, weights []Weight) (decisions []decision, err error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("course: %w", err)
	}

	rows := table(text, func(row []string) bool {
		return len(row) >= 4 && slices.EqualFunc(row[:4], decisionColumns, strings.EqualFold)
	})
	if len(rows) == 0 {
		return nil, texts.Errorf(texts.NoDecisionHeadings, file)
	}

	for _, row := range rows[1:] {
		student := indexOfStudent(students, row[0])
		weight := indexOfWeight(weights, row[1])
		points, pointsOK := optionalPoints(row[2], math.NaN())
		penalty, penaltyOK := optionalPoints(strings.TrimSuffix(row[3], "%"), 0)
		if student < 0 || weight < 0 || !pointsOK || !penaltyOK {
			return nil, texts.Errorf(texts.BadDecision, file, strings.Join(row[:4], ","))
		}

		d := decision{student: student, assignment: weights[weight].Name, points: points, penalty: penalty}
		same := func(other decision) bool { return other.student == d.student && other.assignment == d.assignment }
		if slices.ContainsFunc(decisions, same) {
			return nil, texts.Errorf(texts.DecidedTwice, file, row[0], row[1])
		}
		decisions = append(decisions, d)
	}
	return decisions, nil
}

// optionalPoints is like [parsePoints], but returns ifEmpty for an empty cell.
func optionalPoints(cell string, ifEmpty float64) (points float64, ok bool) {
	if cell == "" {
		return ifEmpty, true
	}
	return parsePoints(cell)
}
