package main

import (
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
	"insideetcd/final/localcluster"
	"insideetcd/final/storm"
)

// The exit statuses of a storm.
const (
	noViolation = iota
	violated
	notStarted
	undecided
)

func runStorm(ctx context.Context, args []string, out io.Writer) (status int) {
	o, cfg, err := parseStorm(args, out)
	if err == nil {
		s := newScreen(out, o)
		err = withCluster(ctx, o, s, newScreen(io.Discard, o), onlyToLook, func(c *localcluster.Cluster, page string, _ bool) {
			fmt.Fprintf(out, stormBegins.In(s.in), cfg.Seed, cfg.For, page, strings.Join(c.Endpoints(), ","))
			cfg.Progress = func(done []string, v storm.Verdict) {
				fmt.Fprintf(out, stormRound.In(s.in), v.Took.Round(time.Second), v.Answered, len(v.Violations), strings.Join(done, ", "))
			}
			v := storm.Run(ctx, c, cfg)
			status = tellVerdict(s, v, cfg.Seed, ctx.Err() != nil)
			if status != noViolation && ctx.Err() == nil {
				s.say(stormAgain)
				s.show(repeatCommand(args, cfg.Seed))
			}
		})
	}
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(out, "cluster storm:", err)
		return notStarted
	}
	return status
}

// repeatCommand returns a command line that repeats a storm, given the arguments of that storm.
func repeatCommand(args []string, seed uint64) string {
	words := []string{"go run ./final/cmd/cluster storm"}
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

func parseStorm(args []string, out io.Writer) (o options, cfg storm.Config, err error) {
	fs := flag.NewFlagSet("cluster storm", flag.ContinueOnError)
	fs.DurationVar(&cfg.For, "for", time.Minute, "begin no round after this `time`")
	fs.Uint64Var(&cfg.Seed, "seed", uint64(time.Now().Unix()%100_000), "`number` that draws the faults (default: a new one)")
	fs.BoolVar(&cfg.GoOn, "go-on", false, "do not end at the first violation")
	var faults []string
	for _, f := range storm.Faults {
		faults = append(faults, f.Name)
	}
	cfg.Clients = storm.ClientNames
	someOf(fs, "faults", &faults)
	someOf(fs, "clients", &cfg.Clients)
	o, err = parse(fs, args, 0, out)
	if o.node != "" { // the track has none of these
		without := func(name string) bool {
			return slices.Contains([]string{"v2", "defrag", "transfer", "replace", "empty-disk"}, name)
		}
		faults, cfg.Clients = slices.DeleteFunc(faults, without), slices.DeleteFunc(slices.Clone(cfg.Clients), without)
	}
	cfg.Faults = slices.DeleteFunc(slices.Clone(storm.Faults), func(f storm.Fault) bool { return !slices.Contains(faults, f.Name) })
	if o.flags = storm.Flags; slices.Contains(cfg.Clients, "v2") {
		o.flags = append(slices.Clip(o.flags), "--enable-v2")
	}
	return o, cfg, err
}

// someOf adds a flag that narrows a list.
func someOf(fs *flag.FlagSet, name string, list *[]string) {
	all := *list
	fs.Func(name, "a `list` of some of "+strings.Join(all, ","), func(given string) error {
		*list = strings.FieldsFunc(given, func(r rune) bool { return r == ',' })
		if at := slices.IndexFunc(*list, func(one string) bool { return !slices.Contains(all, one) }); at >= 0 {
			return fmt.Errorf("%q is none of %s", (*list)[at], strings.Join(all, ","))
		}
		return nil
	})
}

// onlyToLook is newWeb for a storm: it could not explain a write or a fault that it has not made.
func onlyToLook(c *localcluster.Cluster, past *history) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /", newWeb(c, past))
	mux.HandleFunc("POST /", func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, stormRuns.In(languageOf(r)), http.StatusConflict)
	})
	return mux
}

func tellVerdict(s *screen, v storm.Verdict, seed uint64, interrupted bool) (status int) {
	var faults []string
	for _, name := range slices.Sorted(maps.Keys(v.Faults)) {
		faults = append(faults, fmt.Sprint(v.Faults[name], " ", name))
	}
	if interrupted {
		s.say(stormInterrupted)
	}
	s.say(stormCounts, v.Rounds, v.Answered, float64(v.Answered)/max(v.Took.Seconds(), 1), v.Unanswered, v.Events, v.Checking.Seconds(), strings.Join(faults, ", "))
	for _, one := range v.Violations {
		fmt.Fprintf(s.out, "\n✕ %s: %s\n", strings.TrimSpace(one.Rule+" "+one.Member), one.Detail)
	}
	switch {
	case len(v.Violations) == 0 && v.GaveUp == nil:
		s.say(stormPassed)
		return noViolation
	case len(v.Violations) == 0:
		s.say(stormUndecided, v.GaveUp)
		status = undecided
	default:
		s.say(stormViolated, len(v.Violations))
		status = violated
	}
	if v.Rounds > 0 {
		saveEvidence(s, v, fmt.Sprint("storm-", seed))
	}
	return status
}

func saveEvidence(s *screen, v storm.Verdict, name string) {
	var logs, picture strings.Builder
	s.mu.Lock()
	for _, member := range slices.Sorted(maps.Keys(s.lines)) {
		logs.WriteString(member + " | " + strings.Join(s.lines[member], "\n"+member+" | ") + "\n")
	}
	s.mu.Unlock()
	files, err := name+".log", os.WriteFile(name+".log", []byte(logs.String()), 0o644)
	if len(v.Violations) > 0 {
		files, err = files+", "+name+".html", errors.Join(err, v.Violations[0].Draw(&picture), os.WriteFile(name+".html", []byte(picture.String()), 0o644))
	}
	if err != nil {
		files = err.Error()
	}
	s.say(stormFiles, files)
}

var (
	stormBegins      = lang.Text{EN: "A storm with seed %d, for %v. Watch it at %s\nThe members: %s\n", ZH: "風暴開始，種子%d，持續%v。可以在這裡觀看：%s\n各成員：%s\n"}
	stormRound       = lang.Text{EN: "%6v %9d requests %2d violations  %s\n", ZH: "%6v %9d個請求 %2d次違反  %s\n"}
	stormRuns        = lang.Text{EN: "During a storm you can only watch.", ZH: "風暴期間只能觀看。"}
	stormInterrupted = lang.Text{EN: "Interrupted. The verdict is about the rounds that have ended.", ZH: "已中斷。結論只涵蓋已經結束的回合。"}
	stormCounts      = lang.Text{
		EN: "%d rounds: %d requests answered (%.0f a second) and %d not, %d events watched; checked in %.1f s. Faults: %s.",
		ZH: "%d個回合：%d個請求得到回覆（每秒%.0f個），%d個沒有；watch收到%d個事件；檢查用了%.1f秒。故障：%s。",
	}
	stormPassed    = lang.Text{EN: "Verdict: no violation.", ZH: "結論：沒有違反任何規則。"}
	stormViolated  = lang.Text{EN: "Verdict: VIOLATED (%d, see above).", ZH: "結論：違反規則（%d次，見上方）。"}
	stormUndecided = lang.Text{EN: "Verdict: UNDECIDED, which is no success: %v", ZH: "結論：無法判定，這不算通過：%v"}
	stormFiles     = lang.Text{EN: "The members' logs, and a picture of the first violation: %s", ZH: "各成員的日誌，以及第一次違反的圖：%s"}
	stormAgain     = lang.Text{EN: "The same faults again:", ZH: "重複同樣的故障："}
)
