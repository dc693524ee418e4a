package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch02-raft/paper"
	"insideetcd/final/course/walk"
)

const rulesHead = `<!-- Made by: go generate ./... -->
# From the paper to the code

These tables list the rules from Figure 2 of the Raft paper, from its later sections, and from the dissertation (d.).
Each row names the function that applies the rule in chapter 2, which follows the paper, and the one in the library.
The last column says what the library does differently.
`

// ruleTable generates RULES.md, which links each rule of Raft to the functions that implement it in
// packages paper and raft. For package paper, it searches the source for uses of the rule's constant.
// For package raft, it consults the [library] map.
func ruleTable(top fs.FS) (output, error) {
	inPaper, paperErr := walk.Declarations(top, "ch02-raft/paper")
	inLibrary, libraryErr := walk.Declarations(top, "ch03-etcdraft/raft")
	errs := []error{paperErr, libraryErr}

	table := []byte(rulesHead)
	box := "" // the rules are grouped like the boxes in the paper's figures
	for _, rule := range paper.Rules() {
		if rule.Box != box {
			box = rule.Box
			table = fmt.Appendf(table, "\n## %s\n\n", box)
			table = append(table, "| rule | | says | paper | raft | differs |\n|---|---|---|---|---|---|\n"...)
		}

		links := linksToUses(inPaper, rule)
		if links == nil {
			errs = append(errs, fmt.Errorf("package paper does not apply the rule %q", rule.Name))
		}
		entry := library[rule.Name]
		file := inLibrary[entry.function].File
		if file == "" {
			errs = append(errs, fmt.Errorf("final/course/generate/rules.go: rule %q: package raft has no function %q",
				rule.Name, entry.function))
		}

		table = fmt.Appendf(table, "| %s | %s | %s | %s | [`%s`](raft/%s) | %s |\n", rule.Name, rule.Section, rule.Text,
			strings.Join(links, ", "), entry.function, path.Base(file), entry.differs)
	}
	return output{"ch03-etcdraft/RULES.md": table}, errors.Join(errs...)
}

// linksToUses returns links to the functions in package paper that mention a rule's constant.
func linksToUses(declared map[string]walk.Declaration, rule paper.RuleText) (links []string) {
	// Find the constant's name in the source of paper's ruleTexts table.
	tableEntry := regexp.MustCompile(`(Rule\w+): +\{"` + rule.Name + `"`)
	constant := tableEntry.FindStringSubmatch(declared["ruleTexts"].Source)
	if constant == nil {
		return nil
	}

	use := regexp.MustCompile(`(?s)\bfunc .*\b` + constant[1] + `\b`)
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		if d := declared[name]; !strings.HasSuffix(d.File, "_test.go") && use.MatchString(d.Source) {
			links = append(links, fmt.Sprintf("[`%s`](../%s)", name, d.File))
		}
	}
	return links
}

// library maps the name of each rule to the function in package raft that applies it, and to a note on
// how that function differs from the paper.
var library = map[string]struct{ function, differs string }{
	"AppendEntries receiver 1": {"raft.answerLowerTerm", "the response carries only the term, and is not marked as a rejection"},
	"AppendEntries receiver 2": {"raft.handleAppendEntries", "the rejection includes a hint about where the logs may match (`raft.refuseAppend`)"},
	"AppendEntries receiver 3": {"unstable.truncateAndAppend", "the next `Ready` overwrites the conflicting entries in Storage"},
	"AppendEntries receiver 4": {"raft.handleAppendEntries", ""},
	"AppendEntries receiver 5": {"raft.handleAppendEntries", ""},

	"RequestVote receiver 1":         {"raft.checkTerm", "the request is ignored, since the candidate's timeout has the same effect"},
	"RequestVote receiver 2":         {"raft.handleVote", "no vote is granted while a leader for this term is known"},
	"RequestVote receiver 2 voted":   {"raft.handleVote", ""},
	"RequestVote receiver 2 old log": {"raftLog.isUpToDate", ""},

	"All servers 1":      {"raftLog.nextEnts", "the entries are handed to the application, which applies them"},
	"All servers 2":      {"raft.checkTerm", ""},
	"Followers 2":        {"raft.tick", "only voters campaign, and not while a membership change is waiting to be applied (`raft.hup`)"},
	"Candidates 1":       {"raft.campaign", ""},
	"Candidates 2":       {"raft.countVote", "a joint configuration requires both majorities"},
	"Candidates 3":       {"becomeFollowerThen", ""},
	"Candidates 4":       {"raft.tick", "the election ends as soon as a majority has refused (`quorum.VoteLost`)"},
	"Leaders 1":          {"raft.becomeLeader", "the leader begins by appending an empty entry; heartbeats (`raft.handleBeat`) have their own message type"},
	"Leaders 2":          {"raft.handleProposal", "the application responds to the client"},
	"Leaders 3":          {"raft.sendAppend", "entries are pipelined up to a limit, without waiting for responses"},
	"Leaders 3 success":  {"raft.handleAgreement", ""},
	"Leaders 3 conflict": {"raft.handleRefusal", "the leader backs up by a whole term instead of one entry"},
	"Leaders 4":          {"raft.maybeCommit", ""},
	"Leaders 4 old term": {"raft.maybeCommit", ""},

	"InstallSnapshot receiver 1": {"raft.checkTerm", "the request is ignored"},
	"InstallSnapshot receiver 6": {"raft.restore", "the entries before the snapshot are kept as well"},
	"InstallSnapshot receiver 8": {"raft.restore", "the snapshot is a single message, and the transport sends the state"},
	"Leaders snapshot":           {"raft.maybeSendSnapshot", "it is sent only to a member that has responded recently"},

	"PreVote 1":          {"raft.campaign", ""},
	"PreVote 2":          {"raft.handleVote", "recent messages from a leader matter only with CheckQuorum (`raft.inLease`)"},
	"PreVote 2 refused":  {"raft.handleVote", ""},
	"PreVote 3":          {"raft.countVote", ""},
	"Disruptive servers": {"raft.checkTerm", "applies only with CheckQuorum"},
	"CheckQuorum":        {"raft.handleCheckQuorum", ""},
	"ReadIndex 2":        {"raft.startRead", ""},
	"ReadIndex 3":        {"raft.answerConfirmedReads", ""},
	"Lease":              {"raft.startRead", "the lease is a quarter shorter than the election timeout"},
	"Transfer 1":         {"raft.handleProposal", ""},
	"Transfer 2":         {"raft.maybeSendTimeoutNow", ""},
	"Transfer 3":         {"raft.handleTimeoutNow", ""},
}
