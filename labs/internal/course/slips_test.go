package course

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// damage makes a slip of the hand in one cell of a line, or in a comma next to it. It never turns a number into
// another valid one, because no reader could notice that.
func damage(random *rand.Rand, line string) string {
	cells := strings.Split(line, ",")
	at := random.IntN(len(cells))
	slips := []string{",", "，", " ", "\u3000", ";", "；", "、", "\t", `"`, "'", "x", "分", "\u200b", ",,", "\n"}
	slip := slips[random.IntN(len(slips))]

	before, after := strings.Join(cells[:at+1], ","), strings.Join(cells[at+1:], ",")
	switch kind := random.IntN(3); {
	case kind == 0 && at+1 < len(cells): // instead of the comma
		return before + slip + after
	case kind == 1:
		cells[at] = slip + cells[at]
	default:
		cells[at] += slip
	}
	return strings.Join(cells, ",")
}

// slip makes one mistake in a marking sheet: with a whole line, with a whole cell, or as damage does.
func slip(random *rand.Rand, sheet string) string {
	lines := strings.Split(strings.TrimSpace(sheet), "\n")
	at, other := random.IntN(len(lines)), random.IntN(len(lines))
	cells := strings.Split(lines[at], ",")
	column := random.IntN(len(cells))

	switch random.IntN(12) {
	case 0:
		lines[at] = ""
	case 1:
		lines[at] = lines[other]
	case 2:
		lines[at], lines[other] = lines[other], lines[at]
	case 3:
		cells[column] = ""
		lines[at] = strings.Join(cells, ",")
	case 4:
		lines[at] = strings.Join(slices.Delete(cells, column, column+1), ",")
	case 5:
		lines[at] = strings.Replace(lines[at], "2024002", "2024003", 1)
	case 6:
		lines[at] = strings.Replace(lines[at], "024", "042", 1)
	default:
		lines[at] = damage(random, lines[at])
	}
	return strings.Join(lines, "\n")
}

// A slip can still give a wrong grade if it leaves another valid mark in the column, or swaps two IDs in a file
// without names.
func TestAfterASlipInAnExamEachGradeIsRightOrHeld(t *testing.T) {
	sheets := []string{
		cleanFiles["midterm.csv"],
		"id,points,remarks\n0241001,90,good\n2024002,75,\n2024003,60.5,\n",
		"期中考试\n学号,姓名,成绩\n0241001,张三,90\n2024002,李四,75\n2024003,王五,60.5\n",
		"序号,学号,姓名,第1题,总分,备注\n1,0241001,张三,18,90,\n2,2024002,李四,15,75,补考\n3,2024003,王五,1,60.5,\n",
		"id,name,score,rank\n0241001,Ann,90,1\n2024002,Bob,75,2\n2024003,Cy,60.5,3\n",
		"Name,SID,Q1,Q2,Total\nAnn,0241001,40,50,90\nBob,2024002,35,40,75\nCy,2024003,30,30.5,60.5\n",
		"marker,id,points\n2024002,0241001,90\n2024003,2024002,75\n0241001,2024003,60.5\n",
		"id,partner,points\n0241001,2024002,90\n2024002,2024003,75\n2024003,0241001,60.5\n",
	}
	for seed := range uint64(900) {
		random := rand.New(rand.NewPCG(seed, 0))
		sheet := slip(random, sheets[random.IntN(len(sheets))])
		rows, said := gradebookWith(t, files{"midterm.csv": sheet})
		if rows == nil {
			require.Contains(t, said, "midterm.csv", "seed %d", seed)
			continue
		}
		for i, want := range cleanGradebook {
			require.Contains(t, []string{want[2], "held"}, rows[i][2], "seed %d:\n%s", seed, sheet)
		}
	}
}

// After a slip in any other file, all points stay the same, or a message names the row or its student. For a decision
// that is still valid but means something else, the message is the note that says what it has changed.
func TestAnotherDamagedRowChangesNothingOrIsNamed(t *testing.T) {
	names := []string{"2A.csv", "class.csv", "decisions.csv"}
	samePoints := func(a, b []string) bool { return a[0] == b[0] && slices.Equal(a[2:], b[2:]) }

	for seed := range uint64(400) {
		random := rand.New(rand.NewPCG(seed, 0))
		name := names[random.IntN(len(names))]
		lines := strings.Split(strings.TrimSpace(cleanFiles[name]), "\n")
		at := random.IntN(len(lines))
		lines[at] = damage(random, lines[at])

		rows, said := gradebookWith(t, files{name: strings.Join(lines, "\n")})
		if slices.EqualFunc(rows, cleanGradebook, samePoints) {
			continue
		}

		// A line break moves a part of the row to the next line. A heading is noticed in the rows below it, and
		// an ID in the class list in the files that use it.
		want := fmt.Sprintf(`%s(, line |:)(%d|%d):`, name, at+1, at+2)
		if at == 0 {
			want = name
		}
		switch name {
		case "2A.csv":
			want += "|has no row for these students"
		case "class.csv":
			want += "|not in the class|no ID from the class|has no row for these students"
		default:
			want += "|changes the points of 2024002 from 80 to 20"
		}
		require.Regexp(t, want, said, "seed %d: %q", seed, lines[at])
	}
}
