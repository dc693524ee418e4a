package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/companion"
	"insideetcd/final/course/drill"
	"insideetcd/final/course/drill/incident"
)

var (
	drillsIntro = lang.Text{
		EN: "In a drill, you are on call for a shop that keeps its data in a real cluster. Something has gone wrong, " +
			"and you repair it with the usual tools. The easier drills come first:",
		ZH: "在演練中，你是一家網店的值班工程師，網店的資料存在一個真實的etcd叢集裡。叢集出了問題，你要用常用的維運工具修好它。下面的演練由易到難：",
	}
	drillsHowTo = lang.Text{
		EN: "Start one with: %s ./final/cmd/cluster drill writes-fail -open",
		ZH: "開始演練：%s ./final/cmd/cluster drill writes-fail -open",
	}
	anyDrill    = lang.Text{EN: "One of these, without its name", ZH: "隨機抽一個，復盤時才告訴你是哪個"}
	needsStrace = lang.Text{
		EN: "this drill needs Linux and strace 5.3 or later, which must be allowed to trace a process; " +
			"install strace, or choose another drill",
		ZH: "這個演練需要Linux和5.3以上的strace，而且系統要允許它追蹤行程；請安裝strace，或者換一個演練",
	}
	noSuchDrill = lang.Text{EN: "there is no drill %q", ZH: "沒有%q這個演練"}
	needsUnix   = lang.Text{
		EN: "the drills need a Unix shell and its tools; on Windows, run them in WSL",
		ZH: "演練需要Unix的shell和工具；在Windows上，請在WSL裡執行",
	}
	needsThree = lang.Text{
		EN: "a drill needs three members that all run etcd 3.4 or later; it does not take -v",
		ZH: "演練需要三個成員，都運行同一個程式，版本不低於etcd 3.4；不支援-v",
	}
	erasesDir = lang.Text{
		EN: "-dir %s: a drill erases its directory, so choose one that is new or empty",
		ZH: "-dir %s：演練會清空它的目錄，所以要選一個新目錄或空目錄",
	}
	leftRunning = lang.Text{
		EN: "These programs or ports are still in use. The drill did not start them, so stop them yourself:\n  %s",
		ZH: "下面的行程還在運行，或者連接埠還被占用。它們不是演練啟動的，需要你自己停掉：\n  %s",
	}
	settingUp = lang.Text{EN: "Setting up the cluster and the shop…", ZH: "正在準備叢集和網店……"}
	briefing  = lang.Text{
		EN: `Open another terminal, and paste this:

  %[1]s

That puts you in the drill's directory, where you have:

  m1.yml  m1.log  m1.etcd/     settings, log and data of m1; likewise m2, m3
  shop.yml  shop.log           settings and log of the shop
  backups/                     last night's backup
  etcdctl --endpoints $ALL     without that flag, it asks m1
  etcdutl                      inspects and restores backups
  curl -s $M1/metrics          the metrics of m1
  systemctl restart m1         imitates systemd; also start, stop, status
  $M1  $M2  $M3  $ALL          the members' URLs; see the file env
  . ./m2.env                   puts you "on the host" of m2; you start on m1

Paste the commands of %[2]s as they are, but skip its first
block and whatever is marked "hosts only". Follow the drill in a browser:

  %[3]s`,
		ZH: `另開一個終端機，執行這條命令：

  %[1]s

執行後會進入演練的目錄，可用的檔案、命令和變數如下：

  m1.yml  m1.log  m1.etcd/     m1的設定檔、日誌和資料；m2、m3同理
  shop.yml  shop.log           網店的設定檔和日誌
  backups/                     昨晚的備份
  etcdctl --endpoints $ALL     不加這個參數時，只連m1
  etcdutl                      查看和恢復備份
  curl -s $M1/metrics          m1的監控指標
  systemctl restart m1         模擬的systemctl，也支援start、stop、status
  $M1  $M2  $M3  $ALL          各成員的URL，詳見env檔案
  . ./m2.env                   相當於登入m2的主機；一開始在m1上

%[2]s裡的命令可以原樣執行，
只需跳過第一段命令和標有hosts only的部分。用瀏覽器觀察演練：

  %[3]s`,
	}
	drillCommands = lang.Text{
		EN: "When your repair is complete, type done in this terminal.\nYou can also type hint, again (start over) or quit.",
		ZH: "修完之後，在這個終端機輸入done。\n還可以輸入hint（提示）、again（重來）或quit（退出）。",
	}
	judging        = lang.Text{EN: "Checking the cluster and the shop…", ZH: "正在檢查叢集和網店……"}
	notOver        = lang.Text{EN: "The drill continues. %s", ZH: "還沒修好，演練繼續。%s"}
	tryAgain       = lang.Text{EN: "Type again to start over, or quit.", ZH: "輸入again重來，或輸入quit退出。"}
	drillNews      = lang.Text{EN: "%s (shop: %s)", ZH: "%s（網店：%s）"}
	harm           = lang.Text{EN: "✕ Warning: %s", ZH: "✕ 注意：%s"}
	nthHint        = lang.Text{EN: "Hint %d of 3: %s", ZH: "提示%d/3：%s"}
	postmortem     = lang.Text{EN: "Postmortem: %s", ZH: "事故復盤：%s"}
	furtherReading = lang.Text{
		EN: "The lessons:      %s, %s\nA public report:  %s\nA model solution: final/course/drill/incident/solutions/%s.sh",
		ZH: "相關章節：%s、%s\n真實案例：%s\n參考答案：final/course/drill/incident/solutions/%s.sh（演練頁面上也有）",
	}
)

// drillPort is the default for -port. It is not etcd's usual port, because the cluster that serves the lesson may
// still be running there.
const drillPort = 5379

// runDrill implements the drill subcommand.
func runDrill(ctx context.Context, args []string, in io.Reader, out io.Writer) error {
	name := ""
	if len(args) > 0 && !strings.HasPrefix(args[0], "-") {
		name, args = args[0], args[1:]
	}
	o, err := parse(flag.NewFlagSet("cluster drill", flag.ContinueOnError), args, drillPort, out)
	if err != nil {
		return err
	}

	s := newScreen(out, o)
	chosen := chooseDrill(name)
	switch {
	case name == "":
		listDrills(s, o)
		return nil
	case chosen == nil:
		listDrills(s, o)
		return fmt.Errorf(noSuchDrill.In(s.in), name)
	case runtime.GOOS == "windows":
		return errors.New(needsUnix.In(s.in))
	case !drill.CanPlay(chosen):
		return errors.New(needsStrace.In(s.in))
	case o.members != 3 || o.verbose || o.use[1] == useBook || !o.allRun(o.use[1]):
		return errors.New(needsThree.In(s.in))
	}

	// If the output is a pipe whose reader has exited, keep running, and clean up as usual.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)

	cfg, err := drillConfig(ctx, o, s)
	if err != nil {
		return err
	}
	if o.dir == "" {
		defer os.RemoveAll(cfg.Dir)
	}
	cfg.Incident, cfg.IsSecret = chosen, name == incident.Random
	return playDrills(ctx, cfg, o, s, readLines(in))
}

// chooseDrill returns the incident with the given name, or nil if there is none. For [incident.Random], it returns
// any incident that this machine can cause.
func chooseDrill(name string) *incident.Incident {
	if name != incident.Random {
		return incident.Find(name)
	}
	for {
		story := incident.All[rand.N(len(incident.All))]
		if drill.CanPlay(story) {
			return story
		}
	}
}

func listDrills(s *screen, o options) {
	s.say(drillsIntro)
	list := "\n"
	for _, story := range incident.All {
		list += fmt.Sprintf("  %-17s%s\n", story.Name, story.Title.In(s.in))
	}
	list += fmt.Sprintf("  %-17s%s\n", incident.Random, anyDrill.In(s.in))
	list += "\n" + fmt.Sprintf(drillsHowTo.In(s.in), o.goRun())
	if s.in != lang.Preferred() {
		list += " -lang " + s.in.String()
	}
	s.show(list)
}

// drillConfig builds the programs, and chooses the directory.
func drillConfig(ctx context.Context, o options, s *screen) (cfg drill.Config, err error) {
	if files, _ := os.ReadDir(o.dir); len(files) > 0 {
		return cfg, fmt.Errorf(erasesDir.In(s.in), o.dir)
	}

	cfg.BasePort, cfg.Language = o.port, s.in
	cfg.Root, err = companion.FindProject(o.root)
	if err != nil {
		return cfg, err
	}
	cfg.Programs, err = drillPrograms(ctx, o.use[1], cfg.Root, s)
	if err != nil {
		return cfg, err
	}

	if o.dir == "" {
		cfg.Dir, err = os.MkdirTemp("", "drill-")
	} else {
		cfg.Dir, err = filepath.Abs(o.dir)
	}
	return cfg, err
}

// drillPrograms returns the paths of the programs for a drill, by name. use is the value of -use.
func drillPrograms(ctx context.Context, use, root string, s *screen) (map[string]string, error) {
	ours, err := build(ctx, root, ".", s,
		"./final/cmd/etcd", "./final/cmd/etcdctl", "./final/examples/undelete", "./final/localcluster/systemctl")
	if err != nil {
		return nil, err
	}
	programs := map[string]string{
		"etcd":      filepath.Join(ours, "etcd"),
		"etcdctl":   filepath.Join(ours, "etcdctl"),
		"etcdutl":   filepath.Join(ours, "etcdctl"), // this project's etcdctl also restores backups
		"undelete":  filepath.Join(ours, "undelete"),
		"systemctl": filepath.Join(ours, "systemctl"),
	}

	switch use {
	case "":
	case useLatest:
		theirs, err := build(ctx, root, "final/test/interop/etcd37", s, ".", "tool")
		programs["etcd"] = filepath.Join(theirs, "etcd37")
		programs["etcdctl"] = filepath.Join(theirs, "etcdctl")
		programs["etcdutl"] = filepath.Join(theirs, "etcdutl")
		return programs, err
	default:
		found, errFind := exec.LookPath(use)
		programs["etcd"], err = filepath.Abs(found)
		return programs, cmp.Or(errFind, err)
	}
	return programs, nil
}

// playDrills serves the page, and plays the drill for as long as the user wants to start it again.
func playDrills(ctx context.Context, cfg drill.Config, o options, s *screen, typed <-chan string) error {
	var current atomic.Pointer[drill.Drill]
	s.say(settingUp)
	d, err := drill.Start(ctx, cfg)
	if err != nil {
		return o.withPortAdvice(err)
	}
	current.Store(d)
	closeDrill := func() {
		if left := current.Load().Close(); left != nil {
			s.show(fmt.Sprintf(leftRunning.In(s.in), strings.Join(left, "\n  ")))
		}
	}
	defer closeDrill()

	project, _ := companion.OpenProject(o.root) // drillConfig has found it
	report := func() incident.Report { return current.Load().Report() }
	files := drillFiles{project.(fs.ReadLinkFS)}
	page, stopServing, err := servePages(o, companion.Options{Project: files, Drill: report}, s)
	if err != nil {
		return err
	}
	defer stopServing()

	for again := playDrill(ctx, d, page, s, typed); again; {
		closeDrill()
		s.say(settingUp)
		d, err := drill.Start(ctx, cfg)
		if err != nil && ctx.Err() == nil { // for example, a member that the user started by hand still has its port
			s.sayError(err)
			s.paragraphs(tryAgain)
		}
		if err != nil {
			again = nextLine(ctx, typed) == "again"
			continue
		}
		current.Store(d)
		again = playDrill(ctx, d, page, s, typed)
	}
	s.say(stopping)
	return nil
}

// drillFiles holds the project's files as the pages of a drill show them. Whatever they let the reader copy from the
// runbook works in the drill.
type drillFiles struct{ fs.ReadLinkFS }

var (
	hostsOnlyLine = regexp.MustCompile(`.*# hosts only\r?\n`)

	// hostsOnlyBlock matches the beginning of the blocks that need a real host's files or programs.
	hostsOnlyBlock = regexp.MustCompile("```sh (variables|requests|certificate)")
)

// ReadFile implements [fs.ReadFileFS]. It turns the runbook's blocks for hosts into plain text, which has no Copy
// button, and removes the lines for hosts from the others.
func (f drillFiles) ReadFile(name string) ([]byte, error) {
	text, err := fs.ReadFile(f.ReadLinkFS, name)
	if strings.HasPrefix(name, "final/deploy/RUNBOOK") {
		text = hostsOnlyLine.ReplaceAll(text, nil)
		text = hostsOnlyBlock.ReplaceAll(text, []byte("```text"))
	}
	return text, err
}

// nextLine returns the next line that the user types, or "" if there will be none.
func nextLine(ctx context.Context, typed <-chan string) string {
	select {
	case line := <-typed:
		return line
	case <-ctx.Done():
		return ""
	}
}

// playDrill shows the alert and each change, and executes what the user types. It reports whether the user wants
// to start again. A script can write the same commands to the standard input.
func playDrill(ctx context.Context, d *drill.Drill, page string, s *screen, typed <-chan string) bool {
	runbook := s.in.Document("final/deploy/RUNBOOK")
	s.show("\n== " + d.Report().Incident.Title.In(s.in) + " ==\n")
	s.paragraphs(d.Incident.Alert)
	s.show("\n" + fmt.Sprintf(briefing.In(s.in), d.Report().Command, runbook, page) + "\n\n" + drillCommands.In(s.in) + "\n ")

	ticker := time.NewTicker(watchPoll)
	defer ticker.Stop()

	shown := ""
	showNews := func() {
		r := d.Report()
		shop := r.Lanes[len(r.Lanes)-1].Detail
		if news := drillNews.With(r.Sentence, shop).In(s.in); news != shown {
			shown = news
			s.show(time.Time{}.Add(r.Elapsed).Format("[04:05] ") + news)
			showOutcome(s, r)
		}
	}

	for hints := 0; ; {
		select {
		case <-ctx.Done():
			return false
		case <-ticker.C:
			showNews()
		case line, ok := <-typed:
			switch {
			case !ok: // the input has ended, as it does in a script, so keep running until a signal arrives
				typed = nil
			case line == "hint":
				hints = min(hints+1, len(d.Incident.Hints))
				s.paragraphs(nthHint.With(hints, d.Incident.Hints[hints-1]))
				if err := d.ShowAdvice(); err != nil {
					s.sayError(err)
				}
			case line == "done":
				s.paragraphs(judging)
				if d.Finish(ctx) {
					showNews() // before the next line, which may be "quit"
				} else if ctx.Err() == nil {
					s.say(notOver, d.Report().Sentence.In(s.in))
				}
			case line == "again" || isQuit(line):
				return line == "again"
			case line != "":
				s.show(drillCommands.In(s.in))
			}
		}
	}
}

// showOutcome prints the postmortem if there is one, and says how to start again if the drill is over.
func showOutcome(s *screen, r incident.Report) {
	if r.Postmortem != nil {
		s.show("\n== " + postmortem.With(r.Incident.Name).In(s.in) + " ==")
		for _, finding := range r.Postmortem.Findings() {
			if finding.IsHarm {
				finding.Text = harm.With(finding.Text)
			}
			s.paragraphs(finding.Text)
		}
		s.paragraphs(r.Incident.Cause)
		running, mechanism := s.in.Document("final/course/drill/README"), s.in.Document(r.Incident.Lesson+"/README")
		s.paragraphs(furtherReading.With(running, mechanism, r.Incident.Report, r.Incident.Name))
	}
	if r.Postmortem != nil || r.IsHopeless {
		s.paragraphs(tryAgain)
	}
}

// paragraphs prints Markdown, with an empty line before each paragraph. It does not wrap the lines, so that the
// commands in them can be copied.
func (s *screen) paragraphs(text lang.Text) {
	s.show("\n" + strings.ReplaceAll(text.In(s.in), "**", ""))
}
