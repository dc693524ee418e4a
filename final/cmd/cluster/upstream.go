package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/companion"
	"insideetcd/final/internal/gobuild"
	"insideetcd/final/upstream"
)

// These values of -use stand for releases of the real etcd, which the command builds from their source.
const (
	useBook   = "book"
	useLatest = "latest"
)

var (
	building    = lang.Text{EN: "Building %s. The first time takes a few minutes.", ZH: "正在編譯%s，第一次需要幾分鐘。"}
	downloading = lang.Text{EN: "Downloading etcd's source for the web pages.", ZH: "正在下載網頁要顯示的etcd原始碼。"}
	cannotBuild = lang.Text{
		EN: "building %s: %w\nIf a download failed, choose another proxy: go env -w GOPROXY=https://goproxy.cn,direct",
		ZH: "編譯%s失敗：%w\n如果是下載失敗，請換一個代理：go env -w GOPROXY=https://goproxy.cn,direct",
	}
)

// buildRelease builds the release that a value of -use stands for, and returns the path of the program. The
// program is kept in the user's cache, so that the go command can tell if it is up to date.
func buildRelease(ctx context.Context, release, root string, s *screen) (string, error) {
	top, errTop := companion.FindProject(root)
	cache, err := os.UserCacheDir()
	if err := cmp.Or(errTop, err); err != nil {
		return "", err
	}

	module, flags := "etcd37", []string{"-buildvcs=false"}
	if release == useBook {
		module = "etcd33"
		flags = append(flags, "-cover", "-covermode=atomic", "-coverpkg=.,github.com/coreos/etcd/...")
	}
	program := filepath.Join(cache, "insideetcd", module+".exe")
	command := func(arguments ...string) *exec.Cmd {
		cmd := exec.CommandContext(ctx, "go", arguments...)
		cmd.Dir = filepath.Join(top, "final", "interop", module)
		return cmd
	}

	s.say(building, "final/interop/"+module)
	download := command("list", "-deps")
	download.Stderr = os.Stderr // shows the progress of the downloads and any errors
	if err := download.Run(); err != nil {
		return "", fmt.Errorf(cannotBuild.In(s.in), module, err)
	}

	build := func(flag string) *exec.Cmd {
		return command(append([]string{"build", flag, "-o", program}, flags...)...)
	}
	err = gobuild.Run(build, showProgress(s))
	if err != nil {
		return "", fmt.Errorf(cannotBuild.In(s.in), module, err)
	}

	// Get what the first recording needs, so that the reader does not have to wait then. The go command compiles
	// covdata when it is first used. Any errors will occur again, and be reported at that point.
	if release == useBook {
		_ = command("tool", "covdata", "help").Run()
	}
	if release == useBook && upstream.Cached() == nil {
		s.say(downloading)
		_, _ = upstream.Download(showProgress(s))
	}
	return program, nil
}

// showProgress returns a function that prints a line whenever another tenth of some work is done.
func showProgress(s *screen) func(fraction float64) {
	tenths := 0
	return func(fraction float64) {
		if int(10*fraction) > tenths {
			tenths = int(10 * fraction)
			s.show(fmt.Sprintf("  %d%%", 10*tenths))
		}
	}
}
