package class

import "insideetcd/labs/internal/similar"

// notablePercent is the share from which the shared lines are listed.
const notablePercent = 70

// compare finds what each submission shares with the reference, and with the most similar one of another student.
func (c Class) compare(rows Table) error {
	baseline, reference, err := c.Subject.Baseline()
	if err != nil {
		return err
	}
	code := map[*Row]similar.Code{}
	for _, row := range rows {
		code[row] = baseline.Read(row.files)
	}
	for _, row := range rows {
		row.InReference = code[row].In(reference)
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
