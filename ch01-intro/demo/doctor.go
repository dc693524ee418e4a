package demo

import (
	"errors"
	"flag"
	"io"
	"os"
	"time"

	"insideetcd/ch01-intro/support/lang"
)

var (
	aboutDoctor = lang.Text{EN: "is this machine ready for etcd?", ZH: "檢查這台電腦能不能執行etcd"}
	isReady     = lang.Text{
		EN: "This machine is ready. Next: go run ./ch01-intro",
		ZH: "這台電腦可以執行etcd。接著執行：go run ./ch01-intro",
	}
	isNotReady = lang.Text{
		EN: "This machine is not ready. Fix what is marked FAIL, and then run doctor again.",
		ZH: "這台電腦還不能執行etcd。請先解決標示FAIL的項目，再檢查一次。",
	}
)

// A verdict rates how serious a finding is.
type verdict string

const (
	verdictOK   verdict = "ok"
	verdictWarn verdict = "warn" // etcd runs, but not as well as it should
	verdictFail verdict = "FAIL" // etcd cannot be built or cannot run
)

// A finding is the result of one of the checks in doctor_checks.go.
type finding struct {
	verdict verdict
	// observed is what the check saw.
	observed lang.Text
	// advice explains how to fix the problem. It is empty if the verdict is verdictOK.
	advice lang.Text
}

func doctorTool(args []string) int { return doctor(args, os.Stdout, os.Stderr) }

// doctor checks whether this machine is ready for etcd. It returns the exit status, which is 1 if a
// check fails and 2 if the command line is wrong.
func doctor(args []string, stdout, stderr io.Writer) int {
	flags := flag.NewFlagSet("doctor", flag.ContinueOnError)
	flags.SetOutput(stderr)
	dir := flags.String("dir", ".", "the directory where etcd will keep its data")
	heartbeat := flags.Duration("heartbeat", 100*time.Millisecond, "the heartbeat interval that etcd will use")
	election := flags.Duration("election", time.Second, "the election timeout that etcd will use")
	language := lang.Flag(flags)
	err := flags.Parse(args)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return 0
	case err != nil:
		return 2
	case flags.NArg() > 0:
		flags.Usage()
		return 2
	}

	story := lang.Story{Out: stdout, In: *language}
	ready := true
	report := func(name string, f finding) {
		story.Show("%-4s  %-8s  %s", f.verdict, name, f.observed.In(story.In))
		if f.verdict != verdictOK {
			story.Show("      → %s", f.advice.In(story.In))
		}
		if f.verdict == verdictFail {
			ready = false
		}
	}

	report("go", checkGo())
	report("modules", checkModules())
	p99, err := measureFsync(*dir)
	report("disk", checkDisk(p99, err))
	report("timeouts", checkTimeouts(*heartbeat, *election, p99))
	for _, f := range checkEnv(os.Environ()) {
		report("env", f)
	}

	if !ready {
		story.Title(isNotReady)
		return 1
	}
	story.Title(isReady)
	return 0
}
