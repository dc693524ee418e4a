package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/test/storm"
)

// These are the exit statuses of the storm command.
const (
	noViolation = iota
	violated
	notStarted
	inconclusive
)

// runStorm implements the storm command, which injects random faults into a cluster and checks every response.
// It returns the command's exit status.
func runStorm(ctx context.Context, args []string, out io.Writer) (status int) {
	o, cfg, err := parseStorm(args, out)
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}
	if err != nil {
		fmt.Fprintln(out, "cluster storm:", err)
		return notStarted
	}

	s := newScreen(out, o)
	cfg.Progress = func(faults []string, v storm.Verdict) {
		elapsed := v.Took.Round(time.Second)
		fmt.Fprintf(out, stormRound.In(s.in), elapsed, v.Answered, len(v.Violations), strings.Join(faults, ", "))
	}

	discard := newScreen(io.Discard, o) // a storm causes too many changes to announce each one
	err = withCluster(ctx, o, s, discard, newReadOnlyWeb, func(c *controller, page string, _ bool) {
		livePage := page + s.in.String() + "/live"
		fmt.Fprintf(out, stormBegins.In(s.in), cfg.Seed, cfg.For, livePage, strings.Join(c.cluster.Endpoints(), ","))
		v := storm.Run(ctx, storm.Processes(c.cluster), cfg)

		interrupted := ctx.Err() != nil
		if interrupted {
			s.say(stormInterrupted)
		}
		status = reportVerdict(s, v, cfg.Seed)
		if status != noViolation && !interrupted {
			s.say(stormAgain)
			s.show(repeatCommand(args, cfg.Seed))
		}
	})
	if err != nil {
		fmt.Fprintln(out, "cluster storm:", err)
		return notStarted
	}
	return status
}

// repeatCommand returns a command line that runs the storm command again with the same arguments and seed.
func repeatCommand(args []string, seed uint64) string {
	words := []string{"go run ./final/cmd/cluster storm"}
	if i := slices.Index(args, "-labs"); i >= 0 {
		words[0] = "go run ./labs cluster storm"
		args = args[i+1:]
	}

	hasSeed := false
	for _, arg := range args {
		name, _, _ := strings.Cut(arg, "=")
		if name == "-seed" || name == "--seed" {
			hasSeed = true
		}
		if arg == "" || strings.Contains(arg, " ") {
			arg = strconv.Quote(arg)
		}
		words = append(words, arg)
	}

	if !hasSeed {
		words = append(words, "-seed", fmt.Sprint(seed))
	}
	return strings.Join(words, " ")
}

// parseStorm parses the flags of the storm command.
func parseStorm(args []string, out io.Writer) (o options, cfg storm.Config, err error) {
	var faults []string
	for _, f := range storm.Faults {
		faults = append(faults, f.Name)
	}
	cfg.Clients = slices.Clone(storm.ClientNames)

	fs := flag.NewFlagSet("cluster storm", flag.ContinueOnError)
	fs.DurationVar(&cfg.For, "for", time.Minute, "stop at the end of the first round after this `duration`")
	fs.Uint64Var(&cfg.Seed, "seed", uint64(time.Now().Unix()%100_000),
		"`number` that determines the faults (default: a new one each time)")
	fs.BoolVar(&cfg.Continue, "go-on", false, "continue after the first violation")
	subsetFlag(fs, "faults", &faults)
	subsetFlag(fs, "clients", &cfg.Clients)
	o, err = parse(fs, args, 0, out)

	for _, f := range storm.Faults {
		if slices.Contains(faults, f.Name) {
			cfg.Faults = append(cfg.Faults, f)
		}
	}

	o.flags = slices.Clone(storm.Flags)
	if slices.Contains(cfg.Clients, "v2") {
		o.flags = append(o.flags, "--enable-v2")
	}
	return o, cfg, err
}

// subsetFlag defines a flag whose value is a comma-separated list of names, which it stores in *list. Only the
// names that *list holds initially are allowed.
func subsetFlag(fs *flag.FlagSet, name string, list *[]string) {
	all := *list
	choices := strings.Join(all, ",")
	fs.Func(name, "a `list` with any of "+choices, func(value string) error {
		*list = strings.FieldsFunc(value, func(r rune) bool { return r == ',' })
		for _, item := range *list {
			if !slices.Contains(all, item) {
				return fmt.Errorf("%q is not one of %s", item, choices)
			}
		}
		return nil
	})
}

// newReadOnlyWeb is like newWeb, but rejects all actions. It is used during a storm, which would report a
// violation if anyone else wrote a key or caused a fault.
func newReadOnlyWeb(c *controller) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /", newWeb(c))
	mux.HandleFunc("POST /", func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, stormRuns.In(languageOf(r)), http.StatusConflict)
	})
	return mux
}

// maxFailedPercent is the largest share of requests that may fail in a storm that passes. A failed request
// cannot break a rule, so a cluster that hardly ever responds would otherwise pass. The limit is high because
// the faults make many requests fail even in a correct cluster.
const maxFailedPercent = 90

// reportVerdict prints the result of a storm, and returns the exit status. If the storm did not pass, it also
// saves the members' logs and a picture of the first violation, if any.
func reportVerdict(s *screen, v storm.Verdict, seed uint64) (status int) {
	var faults []string
	for _, name := range slices.Sorted(maps.Keys(v.Faults)) {
		faults = append(faults, fmt.Sprint(v.Faults[name], " ", name))
	}
	perSecond := float64(v.Answered) / max(v.Took.Seconds(), 1)
	s.say(stormCounts,
		v.Rounds, v.Answered, perSecond, v.Unanswered, v.Events, v.Checking.Seconds(), strings.Join(faults, ", "))
	for _, violation := range v.Violations {
		fmt.Fprintf(s.out, "\n✕ %s: %s\n", strings.TrimSpace(violation.Rule+" "+violation.Member), violation.Detail)
	}

	total := v.Answered + v.Unanswered
	switch {
	case len(v.Violations) > 0:
		s.say(stormViolated, len(v.Violations))
		status = violated
	case v.GaveUp != nil:
		s.say(stormInconclusive, v.GaveUp)
		status = inconclusive
	case 100*v.Unanswered > maxFailedPercent*total:
		s.say(stormInconclusive, fmt.Sprintf(stormMostFailed.In(s.in), v.Unanswered, total))
		status = inconclusive
	default:
		s.say(stormPassed)
		return noViolation
	}

	if v.Rounds > 0 {
		files, err := saveEvidence(s, v, fmt.Sprint("storm-", seed))
		if err != nil {
			files = err.Error()
		}
		s.say(stormFiles, files)
	}
	return status
}

// saveEvidence writes the members' logs to name.log, and a picture of the first violation, if there is
// one, to name.html. It returns the names of the files.
func saveEvidence(s *screen, v storm.Verdict, name string) (files string, err error) {
	logFile, pictureFile := name+".log", name+".html"
	if err := os.WriteFile(logFile, s.allLogs(), 0o644); err != nil || len(v.Violations) == 0 {
		return logFile, err
	}

	var picture bytes.Buffer
	if err := v.Violations[0].Draw(&picture); err != nil {
		return "", err
	}
	return logFile + ", " + pictureFile, os.WriteFile(pictureFile, picture.Bytes(), 0o644)
}

var (
	stormBegins = lang.Text{
		EN: "Starting a storm with seed %d, for %v. Watch it at %s\nThe members: %s\n",
		ZH: "風暴開始，種子%d，持續%v。可以在這裡觀看：%s\n各成員：%s\n",
	}
	stormRound       = lang.Text{EN: "%6v %9d requests %2d violations  %s\n", ZH: "%6v %9d個請求 %2d次違反  %s\n"}
	stormRuns        = lang.Text{EN: "During a storm you can only watch.", ZH: "風暴期間只能觀看。"}
	stormInterrupted = lang.Text{
		EN: "Interrupted. The verdict covers only the rounds that were completed.",
		ZH: "已中斷。結論只涵蓋已經結束的回合。",
	}
	stormCounts = lang.Text{
		EN: "%d rounds: %d requests answered (%.0f per second), %d unanswered, %d events watched; checked in %.1f s. Faults: %s.",
		ZH: "%d個回合：%d個請求得到回覆（每秒%.0f個），%d個沒有；watch收到%d個事件；檢查用了%.1f秒。故障：%s。",
	}
	stormPassed       = lang.Text{EN: "Verdict: no violation.", ZH: "結論：沒有違反任何規則。"}
	stormViolated     = lang.Text{EN: "Verdict: VIOLATED (%d, see above).", ZH: "結論：違反規則（%d次，見上方）。"}
	stormInconclusive = lang.Text{
		EN: "Verdict: INCONCLUSIVE, which does not count as a pass: %v",
		ZH: "結論：無法判定，這不算通過：%v",
	}
	stormMostFailed = lang.Text{
		EN: "%d of %d requests failed, which leaves too little to check. Look for errors in the members' logs. " +
			"If the members are just slow, try a lighter load, such as -clients put,get.",
		ZH: "%d個請求（共%d個）失敗了，可供檢查的回覆太少。請查看各成員的日誌裡有沒有錯誤。如果成員只是太慢，可以減輕負載，例如加上-clients put,get。",
	}
	stormFiles = lang.Text{
		EN: "The members' logs, and a picture of the first violation if there was one: %s",
		ZH: "各成員的日誌，以及第一次違反的圖（如果有）：%s",
	}
	stormAgain = lang.Text{EN: "To repeat the same faults:", ZH: "重複同樣的故障："}
)
