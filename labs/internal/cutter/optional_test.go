package cutter

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Optional rewrites a function so that the variable labOmitted can switch off one statement, or one operand of &&
// or ||. Each part is named by its function, line, column and text. The declaration and the panic must stay.
func TestEachPartOfAFunctionBecomesOptional(t *testing.T) {
	rewritten, parts, err := Optional([]byte(`package p
func f(a, b bool) int {
c := a || b
a = b && c
panic(a)
}`), "f")
	require.NoError(t, err)
	require.Equal(t, []string{"f:4:1 a = b && c", "f:3:6 a", "f:3:11 b", "f:4:5 b", "f:4:10 c"}, parts)
	require.Equal(t, `package p
func f(a, b bool) int {
c := (labOmitted != "f:3:6 a" && (a)) || (labOmitted != "f:3:11 b" && (b))
if labOmitted != "f:4:1 a = b && c" { a = (labOmitted == "f:4:5 b" || b) && (labOmitted == "f:4:10 c" || c) }
panic(a)
}`, string(rewritten))
}
