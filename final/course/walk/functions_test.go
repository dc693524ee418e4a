package walk

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReadFunctions(t *testing.T) {
	top := fstest.MapFS{"ch03-x/book/en/3.1.md": {}, "ch04-x/book/en/4.1.md": {}}
	functions, err := ReadFunctions(top)
	require.NoError(t, err, "a chapter need not have a table")
	assert.Empty(t, functions)

	read := func(rows string) ([]Function, error) {
		top["ch03-x/book/functions.tsv"] = &fstest.MapFile{Data: []byte("header\n" + rows)}
		return ReadFunctions(top)
	}
	functions, err = read("3.1\ta.go:T.run:5\tLoop.\t甲\n3.1\ta.go:T.run:9\tPhase.\t乙\n3.1\tb.go:T.run:7\tOther.\t丙\n")
	require.NoError(t, err)
	require.Len(t, functions, 2)
	assert.Equal(t, Place{Tag: BookTag, Path: "a.go", Symbol: "T.run", Line: 5}, functions[0].Place)
	require.Len(t, functions[0].Phases, 1)
	assert.Equal(t, "乙", functions[0].Phases[0].Text.ZH)

	for row, want := range map[string]string{
		"4.1\ta.go:f:5\tA.\t甲":     "functions.tsv:2: there is no walk 4.1",
		"3.1\ta.go\tA.\t甲":         "one path:symbol:line",
		"3.1\ta.go:f:5\tA | B.\t甲": "without |",
		"3.1\ta.go:f:5\tA.\t":      "both languages",
		"3.1\ta.go:f:5\tA.":        "4 cells",
	} {
		_, err := read(row)
		assert.ErrorContains(t, err, want)
	}
}
