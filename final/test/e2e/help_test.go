package e2e

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
)

// TestHelpTextsAreOurOwn compares the help of our commands, flags and metrics with Debian's. Names and syntax have to
// be the same, but the descriptions must not share a sentence or a long run of words.
func TestHelpTextsAreOurOwn(t *testing.T) {
	programs := bothSides(t)
	debianTexts := helpTexts(t, programs.Etcd[0], programs.Etcdctl[0])
	ourTexts := helpTexts(t, programs.Etcd[1], programs.Etcdctl[1])

	debianPhrases := map[string]bool{}
	for _, text := range debianTexts {
		for _, phrase := range phrases(text) {
			debianPhrases[phrase] = true
		}
	}
	for _, text := range ourTexts {
		for _, phrase := range phrases(text) {
			if debianPhrases[phrase] {
				t.Errorf("%q shares %q with etcd's help; describe it in your own words", text, phrase)
				break
			}
		}
	}
}

// phrases returns each sentence of a text and each run of five words in it, in lower case and without punctuation.
func phrases(text string) []string {
	const runLength = 5
	var found []string
	for sentence := range strings.SplitSeq(strings.ToLower(text), ". ") {
		words := helpWord.FindAllString(sentence, -1)
		if len(words) > 1 {
			found = append(found, strings.Join(words, " "))
		}
		for i := 0; i+runLength <= len(words); i++ {
			found = append(found, strings.Join(words[i:i+runLength], " "))
		}
	}
	return found
}

var (
	helpWord     = regexp.MustCompile(`[a-z][\w'-]*`)
	helpHeading  = regexp.MustCompile(`^[A-Z ]+:$`)
	columnGap    = regexp.MustCompile(`\t+| {2,}| - `)
	defaultValue = regexp.MustCompile(`\(default[^)]*\)`)
	metricHelp   = regexp.MustCompile(`(?m)^# HELP (\S+) (.*)$`)

	// Both sides get these texts from the same libraries: cobra and the Prometheus client.
	libraryText   = regexp.MustCompile(`^(help for|Help about any|Generate the autocompletion|disable completion) `)
	libraryMetric = regexp.MustCompile(`^(go|process|promhttp)_`)
)

// helpTexts returns the descriptions of all commands, flags and metrics of one side, without duplicates.
func helpTexts(t *testing.T, etcd, etcdctl string) []string {
	var texts []string
	for source, found := range map[string][]string{
		"etcd":       commandHelp(t, "", etcd),
		"etcdctl v2": commandHelp(t, "2", etcdctl),
		"etcdctl v3": commandHelp(t, "3", etcdctl),
		"/metrics":   metricsHelp(t, etcd),
	} {
		require.Greater(t, len(found), 50, "too few texts were found in the help of %s", source)
		texts = append(texts, found...)
	}
	slices.Sort(texts)
	return slices.DeleteFunc(slices.Compact(texts), libraryText.MatchString)
}

// commandHelp returns the descriptions that --help prints for a command and for all its subcommands.
func commandHelp(t *testing.T, api, program string, command ...string) []string {
	cmd := testenv.Command(t.Context(), program, slices.Concat(command, []string{"--help"})...)
	cmd.Env = append(cmd.Env, "ETCDCTL_API="+api)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s\n%s", cmd, out)

	texts, subcommands := parseHelp(string(out))
	for _, name := range subcommands {
		texts = append(texts, commandHelp(t, api, program, slices.Concat(command, []string{name})...)...)
	}
	return texts
}

// parseHelp returns the descriptions on a help page, and the names of the subcommands that the page lists.
func parseHelp(page string) (texts, subcommands []string) {
	var heading, description string
	for line := range strings.Lines(page) {
		line = strings.TrimSpace(line)
		columns := columnGap.Split(line, 2)
		switch {
		case helpHeading.MatchString(line):
			heading = line
		case line == "" || heading == "USAGE:":
		case heading == "DESCRIPTION:":
			description += line + " "
		case len(columns) == 2:
			texts = append(texts, strings.TrimSpace(defaultValue.ReplaceAllString(columns[1], "")))
		case !strings.HasPrefix(line, "-"): // Debian's etcd prints a flag and its description on separate lines.
			texts = append(texts, line)
		}
		if heading == "COMMANDS:" && len(columns) == 2 && !strings.HasPrefix(line, "help") {
			subcommands = append(subcommands, strings.Fields(line)[0])
		}
	}
	// The v3 API lists "lease grant", "lease list" and so on, but the group "lease" has to be visited only once.
	return append(texts, description), slices.Compact(subcommands)
}

// metricsHelp starts a member and returns the descriptions of the metrics that it reports.
func metricsHelp(t *testing.T, etcd string) []string {
	s := start(t, etcd, Options{Flags: []string{"--metrics=extensive"}})
	page, err := testenv.Command(t.Context(), "curl", "-sSf", "http://"+s.ClientAddr+"/metrics").Output()
	require.NoError(t, err)

	var texts []string
	for _, match := range metricHelp.FindAllStringSubmatch(string(page), -1) {
		if name, text := match[1], match[2]; !libraryMetric.MatchString(name) {
			texts = append(texts, text)
		}
	}
	return texts
}
