package class

import "insideetcd/labs/internal/similar"

// notablePercent is the threshold for flagging possible copying. If two solutions share at least this
// percentage of their code, the table of results lists the shared lines, and the points are held.
const notablePercent = 80

// compare records in each row how much code the submission shares with the most similar published
// solution, and with the most similar submission by another student.
func (c Class) compare(rows Table) error {
	baseline, solutions, err := c.Subject.Baseline()
	if err != nil {
		return err
	}
	code := map[*Row]similar.Code{}
	for _, row := range rows {
		code[row] = baseline.Read(row.files)
	}

	for _, row := range rows {
		for _, solution := range solutions {
			if share := code[row].In(solution); share.Percent > row.InSolution.Percent {
				row.InSolution = share
			}
		}
		for _, other := range rows {
			share := code[row].In(code[other])
			if other.Student != row.Student && share.Percent > row.InClosest.Percent {
				row.Closest = other.Student
				row.InClosest = share
			}
		}
	}
	return nil
}
