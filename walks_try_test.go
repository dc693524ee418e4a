package insideetcd_test

import (
	"bufio"
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/lang"
	"insideetcd/ch01-intro/process"
	"insideetcd/ch01-intro/walk"
)

// byHand has a script for each section with a fence marked "try". A script does with the commands of the
// example what the walk tells the reader to do, and returns the lines that they print.
var byHand = map[string]func(*testing.T, programs, walk.Example, lang.Language) []string{
	"1.3.3": playServerAndClients,
}

// TestWalksShowWhatIsTriedByHand plays the examples that TestWalksShowWhatTheirCommandsPrint leaves out.
// It does nothing without -walks.run.
func TestWalksShowWhatIsTriedByHand(t *testing.T) {
	if !*runWalks {
		return
	}
	chapters := map[string]string{} // of the sections with such a fence, in either language
	for _, file := range glob(t, "ch*/book/*.??.md") {
		if strings.Contains(readFile(t, file), "```try") {
			chapter, number, _ := strings.Cut(file[:len(file)-len(".en.md")], "/book/")
			chapters[number] = chapter
		}
	}
	for number := range byHand {
		require.Contains(t, chapters, number, "a script without a fence marked try")
	}
	built := programs{t.TempDir()}
	for _, number := range slices.Sorted(maps.Keys(chapters)) {
		t.Run(number, func(t *testing.T) {
			require.Contains(t, byHand, number, "a fence marked try needs a script in byHand")
			sections := walksOf(t, chapters[number])
			s := sections[slices.IndexFunc(sections, func(s walk.Section) bool { return s.Number == number })]
			for _, l := range languages {
				w := s.In(l)
				file := path.Join(chapters[number], "book", w.File)
				require.False(t, w.Without.ByHand, "%s:%d: no script plays this fence", file, w.Without.Line)
				output := byHand[number](t, built, w.Try, l)
				if wrong := missing(outputOf(w.Try), output); wrong != "" {
					t.Errorf("%s:%d: %s\n%s", file, w.Try.Line, wrong, strings.Join(output, "\n"))
				}
			}
		})
	}
}

// playServerAndClients starts the first command, a server, with free ports and a new data directory. The
// other commands are its clients. The last of them keeps running, and is ended when all lines of the
// example have appeared.
func playServerAndClients(t *testing.T, built programs, e walk.Example, l lang.Language) []string {
	var commands [][]string
	for _, line := range e.Commands {
		commands = append(commands, built.command(t, line, l).Args)
	}
	environ := []string{"LC_ALL=" + l.String()}
	server, err := process.New(commands[0][0], t.TempDir(), commands[0][1:]...)
	require.NoError(t, err)
	defer server.Close()
	server.Environ = environ
	require.NoError(t, server.Start())
	environ = append(environ, "ETCDCTL_ENDPOINTS="+server.ClientAddr,
		"ETCDCTL_DIAL_TIMEOUT=30s", "ETCDCTL_COMMAND_TIMEOUT=30s") // the machine may be busy

	var answers []string
	output := func() []string { return append(strings.Split(server.Log(), "\n"), answers...) }
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	clients := commands[1:]
	for i, args := range clients {
		client := process.Command(ctx, args[0], args[1:]...)
		client.Env, client.Stderr = append(client.Env, environ...), t.Output()
		stdout, err := client.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, client.Start())
		last := i == len(clients)-1
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			answers = append(answers, lines.Text())
			if last && missing(outputOf(e), output()) == "" {
				cancel()
			}
		}
		if err := client.Wait(); !last {
			require.NoError(t, err, e.Commands[i+1])
		}
	}
	return output()
}
