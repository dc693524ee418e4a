package companion

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/final/course/companion/game"
	"insideetcd/final/course/gobuild"
	"insideetcd/final/course/overlay"
	"insideetcd/final/course/planted"
)

// serveCompile compiles the simulator for a level of the game, unless it has been compiled already. The request is a
// POST, so guard rejects it if it comes from another web site.
func (c *companion) serveCompile(w http.ResponseWriter, r *http.Request) {
	bug := r.FormValue("bug")
	if bug != "" && !slices.Contains(game.Bugs(), bug) {
		http.NotFound(w, r)
		return
	}
	l := c.Language
	_ = l.Set(r.FormValue("lang")) // an unknown language is ignored

	c.compiling.Lock()
	defer c.compiling.Unlock()
	if _, ok := c.compiled.Load(simulatorFile(bug)); ok {
		return
	}

	var files map[string][]byte
	reportProgress(w, func(progress func(float64)) (err error) {
		files, err = CompileSimulator(c.Root, bug, l, progress)
		return err
	})
	for name, data := range files {
		c.compiled.Store(name, data)
	}
}

// reportProgress does some lengthy work, and responds with one JSON value per line. A number is the fraction of the
// work that is done, and a string explains why it failed.
func reportProgress(w http.ResponseWriter, work func(progress func(fraction float64)) error) {
	lines := json.NewEncoder(w)
	err := work(func(fraction float64) {
		_ = lines.Encode(fraction)
		_ = http.NewResponseController(w).Flush()
	})
	if err != nil {
		_ = lines.Encode(err.Error())
	}
}

// serveCompiled serves a file that serveCompile has produced. It never starts a build.
func (c *companion) serveCompiled(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("file")
	data, ok := c.compiled.Load(name)
	if !ok {
		http.NotFound(w, r)
		return
	}
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(data.([]byte)))
}

func simulatorFile(bug string) string { return cmp.Or(bug, "raft") + ".wasm.gzipped" }

// CompileSimulator compiles playground/wasm in the project that contains root. Unless bug is empty, it plants
// the bug with that ID. It returns the files that static/simulator.js expects under /static/wasm/, by name. An error
// tells the reader what to do, in the language l.
func CompileSimulator(root, bug string, l lang.Language, progress func(fraction float64)) (map[string][]byte, error) {
	top, err := FindProject(root)
	if err != nil {
		return nil, errors.New(noSources.In(l))
	}

	sources := overlay.New(top)
	if bug != "" {
		bugs, err := planted.ByID(os.DirFS(top))
		if err != nil || bugs[bug].Plant(sources) != nil {
			return nil, fmt.Errorf(cannotPlant.In(l), bug)
		}
	}

	// The script that runs the program has to come from the release of Go that compiles it.
	goroot, errGo := goCommand(top, "env", "GOROOT").Output()
	script, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(goroot)), "lib/wasm/wasm_exec.js"))
	if err := cmp.Or(errGo, err); err != nil {
		return nil, fmt.Errorf(noGo.In(l), err)
	}

	program, err := buildWasm(sources, progress)
	if err != nil {
		return nil, fmt.Errorf(cannotCompile.In(l), err)
	}
	return map[string][]byte{simulatorFile(bug): Compress(program), "wasm_exec.js": script}, nil
}

// buildWasm runs go build and returns the program. It calls progress whenever the compiler starts on a package.
func buildWasm(sources *overlay.Overlay, progress func(fraction float64)) ([]byte, error) {
	scratch, err := os.MkdirTemp("", "companion-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	arguments, err := sources.Write(scratch)
	if err != nil {
		return nil, err
	}
	program := filepath.Join(scratch, "program")
	arguments = append(arguments,
		"-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", program, "./final/course/companion/playground/wasm")
	build := func(flag string) *exec.Cmd {
		return goCommand(sources.Root, append([]string{"build", flag}, arguments...)...)
	}

	if err := gobuild.Run(build, progress); err != nil {
		return nil, err
	}
	return os.ReadFile(program)
}

// goCommand returns a go command that runs in dir and targets WebAssembly.
func goCommand(dir string, arguments ...string) *exec.Cmd {
	cmd := exec.Command("go", arguments...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "GOOS=js", "GOARCH=wasm")
	return cmd
}

// Compress returns data in gzip format. It ignores errors, because writing to a buffer never fails.
func Compress(data []byte) []byte {
	var buf bytes.Buffer
	w := gzip.NewWriter(&buf)
	_, _ = w.Write(data)
	w.Close()
	return buf.Bytes()
}

var (
	noGo = lang.Text{
		EN: "Compiling the simulator requires Go. Install it from go.dev/dl, add it to your PATH, and restart the program. (%w)",
		ZH: "編譯模擬器需要Go。請從go.dev/dl安裝，把它加入PATH，然後重新啟動程式。（%w）",
	}
	cannotPlant = lang.Text{
		EN: "The bug %s cannot be planted, because the code has been changed, as it is in a lab workspace. Restart the program with -root set to an unchanged copy of the project.",
		ZH: "程式碼已經被修改過（例如在實驗的工作區裡），無法植入缺陷%s。請重新啟動程式，並用-root指定一份未經修改的專案。",
	}
	cannotCompile = lang.Text{
		EN: "The simulator could not be compiled. Fix the following error, and reload this page.\n%w",
		ZH: "模擬器編譯失敗。請修正下面的錯誤，然後重新載入頁面。\n%w",
	}
)
