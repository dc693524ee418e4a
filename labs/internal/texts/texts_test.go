package texts

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPlainLeavesNoMarkdown(t *testing.T) {
	for markdown, want := range map[string]string{
		"a **vote**, a *term* and [lesson 2](../README.md)": "a vote, a term and lesson 2",
		"- `m.Body.(*RequestVote)` and `calls[0](x)`":       "- m.Body.(*RequestVote) and calls[0](x)",
		"[+a@5] is in [lesson 6](README.md)":                "[+a@5] is in lesson 6",

		"Two:\n\n| key | `n` |\n|---|---|\n| a | 1 |\n| b | 2 |\n\nEnd.": "Two:\n\nkey: a\nn: 1\n\nkey: b\nn: 2\n\nEnd.",
	} {
		require.Equal(t, want, Plain(markdown))
	}
}
