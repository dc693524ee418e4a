package course

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"insideetcd/labs/internal/texts"
)

// DecisionsFile is the file in which the teacher overrides points and records late penalties. It is kept
// next to the results of grading. No command writes to it, so a decision survives grading again.
const DecisionsFile = "decisions.csv"

// A decision is one row of [DecisionsFile].
type decision struct {
	student    int    // an index into the class list
	assignment string // the Name of a [Weight]
	hasPoints  bool
	points     float64 // replaces the points from grading, and may be [held]
	penalty    float64 // the percentage that is then deducted
}

// apply returns the points that count, given the points from grading. A penalty alone does not release
// points that are held.
func (d decision) apply(graded float64) float64 {
	if d.hasPoints {
		graded = d.points
	}
	return round(graded*(100-d.penalty)/100, 2)
}

// These patterns match the other headings of [DecisionsFile]. Further columns are free for the teacher's remarks.
// A plain 扣分 is not accepted for the penalty, because it means points, and not a percentage.
var (
	assignmentHeading = inBothScripts(`^(assignment|作業)$`)
	awardedHeading    = inBothScripts(`^(points|分數|成績)$`)
	penaltyHeading    = inBothScripts(`^(penalty|扣分(比例|百分比))$`)
)

// swallowedRow matches a cell with a whole decision in it. That happens between two stray quotes, such as ditto marks.
var swallowedRow = regexp.MustCompile(`(?m)^[\w.@-]+,[\w.-]+,[\d.]*,`)

// readDecisions reads the teacher's decisions from a CSV file. A row that cannot be understood is an error, because
// ignoring it would change a grade.
func readDecisions(file string, class roster, weights []Weight) (decisions []decision, err error) {
	s, err := readList(file, class, assignmentHeading)
	if err != nil {
		return nil, err
	}
	assignmentAt := s.headings.columns(assignmentHeading)
	pointsAt := s.headings.columns(awardedHeading)
	penaltyAt := s.headings.columns(penaltyHeading)
	if len(assignmentAt) != 1 || len(pointsAt) != 1 || len(penaltyAt) != 1 {
		return nil, texts.Errorf(texts.NoDecisionHeadings, file)
	}

	type subject struct{ student, weight int }
	decided := map[subject]bool{}
	var invalid, unknown []row
	for _, r := range s.rows {
		id, assignment := r.cell(s.id), r.cell(assignmentAt[0])
		pointsCell, penaltyCell := r.cell(pointsAt[0]), r.cell(penaltyAt[0])
		student, isKnown := class.find(id)
		weight := indexOfWeight(weights, assignment)
		points, hasPoints := parseMark(pointsCell)
		percent := strings.TrimRight(penaltyCell, "%％")
		penalty, penaltyOK := parsePercentage(cmp.Or(percent, "0"))

		isFraction := 0 < penalty && penalty < 1 && percent == penaltyCell // 0.2 probably means 20%
		isShifted := pointsCell == "" && penaltyCell == "" || r.lastNumber() >= s.headings.width()
		isBonus := strings.HasPrefix(squeeze(pointsCell), "+")
		switch {
		case slices.ContainsFunc(r.cells, swallowedRow.MatchString):
			return nil, r.errorf(texts.StrayQuote)
		case !isKnown && class.isDamaged(id):
			return nil, listRows(texts.IDsAsNumbers, []row{r}, 1)
		case !isKnown:
			unknown = append(unknown, r)
		case weight < 0 || !hasPoints && pointsCell != "" || !penaltyOK || isFraction || isShifted || isBonus:
			invalid = append(invalid, r)
		case decided[subject{student, weight}]:
			return nil, r.errorf(texts.DecidedTwice, id, assignment)
		default:
			decided[subject{student, weight}] = true
			decisions = append(decisions, decision{student, weights[weight].Name, hasPoints, points, penalty})
		}
	}

	if unknown != nil {
		return nil, listRows(texts.UnknownInDecisions, unknown, maxBadRows)
	}
	if invalid != nil {
		return nil, listRows(texts.BadDecisions, invalid, maxBadRows)
	}
	return decisions, nil
}
