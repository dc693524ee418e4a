package course

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"insideetcd/labs/internal/texts"

	"golang.org/x/text/width"
)

// studentID matches the IDs that are safe to use both as a file name and in a spreadsheet cell.
var studentID = regexp.MustCompile(`^[\pL\pN][\pL\pN._@-]{0,63}$`)

// CheckStudent returns an error if id is not a valid student ID. Full-width digits and letters are not allowed,
// because such an ID would look right, but would get another trace and match nobody in the class.
func CheckStudent(id string) error {
	if !studentID.MatchString(id) || width.Fold.String(id) != id {
		return texts.Errorf(texts.NoStudentID, id)
	}
	return nil
}

// idHeading matches the headings that learning platforms and registrars use for the column of IDs.
var idHeading = regexp.MustCompile(`(?i)^\s*((student[ _]?)?id|id ?number|學號|学号)\s*$`)

// nameHeading matches the headings of columns that contain a student's name or a part of it.
var nameHeading = regexp.MustCompile(`(?i)^((full|first|last|sur|given|family|student)?[ _]?name|姓名|姓|名字)$`)

// table parses a CSV file and returns its non-empty rows, starting with the first one that satisfies
// isHeading. Short rows are padded to the length of the heading. The separator depends on the teacher's
// locale, so table tries commas, semicolons and tabs until it finds a heading.
func table(text []byte, isHeading func(row []string) bool) (rows [][]string) {
	text = bytes.TrimPrefix(text, []byte("\ufeff")) // Excel writes a byte order mark
	for _, separator := range ",;\t" {
		reader := csv.NewReader(bytes.NewReader(text))
		reader.Comma = separator
		reader.FieldsPerRecord = -1
		all, _ := reader.ReadAll() // nil if the quoting is invalid with this separator
		heading := slices.IndexFunc(all, isHeading)
		if heading < 0 {
			continue
		}

		for _, row := range all[heading:] {
			for len(row) < len(all[heading]) {
				row = append(row, "")
			}
			for i := range row {
				row[i] = strings.TrimSpace(row[i])
			}
			if strings.Join(row, "") != "" {
				rows = append(rows, row)
			}
		}
		break
	}
	return rows
}

// ReadClass returns the IDs of the students listed in a CSV file.
func ReadClass(file string) (students []string, err error) {
	students, _, err = readClass(file)
	return students, err
}

// readClass is like [ReadClass], but also returns each student's name, or "" if the file has none.
func readClass(file string) (students, names []string, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, nil, fmt.Errorf("course: %w", err)
	}
	rows := table(text, func(row []string) bool { return slices.ContainsFunc(row, idHeading.MatchString) })
	if len(rows) < 2 {
		return nil, nil, texts.Errorf(texts.NoClass, file)
	}

	idColumn := slices.IndexFunc(rows[0], idHeading.MatchString)
	for _, row := range rows[1:] {
		id := row[idColumn]
		if err := CheckStudent(id); err != nil {
			return nil, nil, err
		}
		// IDs are used as file names, which are not case-sensitive on Windows and macOS.
		if slices.ContainsFunc(students, func(other string) bool { return strings.EqualFold(id, other) }) {
			return nil, nil, texts.Errorf(texts.StudentTwice, id)
		}

		name := ""
		for i, heading := range rows[0] {
			if nameHeading.MatchString(heading) {
				name += " " + row[i]
			}
		}
		students = append(students, id)
		names = append(names, strings.TrimSpace(name))
	}
	return students, names, nil
}
