package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/localcluster"
)

// terminal returns what a terminal would display for text. It understands only the control sequences that
// [screen] uses.
func terminal(text string) string {
	lines, row := []string{""}, 0
	for text != "" {
		switch {
		case strings.HasPrefix(text, clearLine):
			lines[row], text = "", text[len(clearLine):]
		case strings.HasPrefix(text, lineUp):
			row, text = row-1, text[len(lineUp):]
		case text[0] == '\n':
			row++
			if row == len(lines) {
				lines = append(lines, "")
			}
			text = text[1:]
		default:
			lines[row] += text[:1]
			text = text[1:]
		}
	}
	return strings.Join(lines, "\n")
}

func TestTheHintIsAlwaysTheLastLine(t *testing.T) {
	var out strings.Builder
	s := newScreen(&out, options{})
	s.show("The cluster is up.")
	s.showHint(lang.Text{EN: "k1 kill"})
	require.Equal(t, "The cluster is up.\nk1 kill > ", terminal(out.String()))

	out.WriteString("k2\n") // the terminal shows what is typed
	s.typed("k2")
	s.say(done["kill"], "m2")
	s.say(firstLeader, "m3", 2)
	require.Equal(t, "The cluster is up.\n> k2\nm2 was killed.\nm3 is the leader (term 2).\nk1 kill > ", terminal(out.String()))

	s.removeHint()
	s.say(stopping)
	require.Equal(t, "The cluster is up.\n> k2\nm2 was killed.\nm3 is the leader (term 2).\nStopping the members.\n", terminal(out.String()))
}

func TestTheLastLinesOfALogAreShown(t *testing.T) {
	var out strings.Builder
	s := newScreen(&out, options{})
	for range keptLines {
		s.log("m1", "old")
	}
	s.log("m1", "new")
	s.log("m2", "other")
	s.showLog("m1", 2)
	require.Equal(t, "m1 | old\nm1 | new\n", out.String())
	require.Len(t, s.lines["m1"], keptLines)
	// The map gives the number of lines for each argument of the log command, or 0 if the argument is invalid.
	for argument, want := range map[string]int{
		"m1": 10, "1": 10, "m1 50": 50, "": 0, "m1 x": 0, "m1 0": 0, "m1 2 3": 0,
	} {
		_, count, _ := parseLog(argument)
		require.Equal(t, want, count, argument)
	}
}

func TestTheListOfCommandsFitsTheScreen(t *testing.T) {
	for _, in := range []lang.Language{lang.English, lang.Traditional} {
		banner := fmt.Sprintf(welcome.In(in), help.In(in), ":2379,:2479,:2579", "http://127.0.0.1:65535/", "go run")
		for line := range strings.Lines(banner) {
			require.LessOrEqual(t, lang.Width(strings.TrimRight(line, "\n")), screenWidth, line)
		}
		require.Less(t, lang.Width(hint.In(in)), screenWidth-len(" > log m1 1000"), "there is space to type")
	}
}

// When the cluster runs another program from a student's workspace, the suggested etcdctl command must use -C to
// find the repository. The banner must not offer the trace command.
func TestTheBannerInAWorkspaceNamesCommandsThatWorkThere(t *testing.T) {
	var out strings.Builder
	o := options{root: "/my clone", members: 1, use: map[int]string{1: "./host"}}
	// The last two arguments, the page's address and whether the sources were found, do not matter here.
	greet(newScreen(&out, o), o, new(localcluster.Cluster), "", true)

	require.Contains(t, out.String(), `go run -C "/my clone" ./final/cmd/etcdctl`)
	require.NotContains(t, out.String(), "trace")
}
