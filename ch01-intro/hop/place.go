package hop

import (
	"path"
	"runtime"
	"strings"
	"time"
)

// A Hop is a [Step] of a request, together with its time and its location in the code.
type Hop struct {
	At        time.Time
	Member    string
	Goroutine string // name of the function that the goroutine was started to run
	Function  string
	File      string // relative to the root of the repository
	Line      int
	Step      Step
	IDs
}

const (
	module    = "insideetcd/"
	maxFrames = 64 // maximum depth of the stack to examine
)

// Capture returns a Hop for step, with the current time and source location. Capture must be called
// from within a Hook, because it reads the location from the stack. Hop.Goroutine is set to the
// outermost function on the stack that is not a function literal.
func Capture(member string, step Step, of IDs) Hop {
	h := Hop{At: time.Now(), Member: member, Step: step, IDs: of}
	pcs := make([]uintptr, maxFrames)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs)])
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		folder, name := split(f.Function)
		switch {
		case folder == "runtime":
			continue
		case folder == module+"ch01-intro/hop":
			// The frames so far belong to the hook. The code that reported the step is further up the stack.
			h.Function, h.Goroutine = "", ""
			continue
		case h.Function == "":
			h.Function = enclosingFunction(name)
			h.Line = f.Line
			h.File = path.Join(strings.TrimPrefix(folder, module), path.Base(f.File))
		}
		if name == enclosingFunction(name) || h.Goroutine == "" {
			h.Goroutine = path.Base(folder) + "." + enclosingFunction(name)
		}
	}
	return h
}

// split splits a qualified function name such as "a/b.(*T).M" into "a/b" and "(*T).M".
func split(function string) (folder, name string) {
	begin := strings.LastIndexByte(function, '/') + 1
	folder, name, _ = strings.Cut(function[begin:], ".")
	return function[:begin] + folder, name
}

// enclosingFunction strips the suffix from the name of a function literal, so that "F.func1" becomes
// "F". It returns any other name unchanged.
func enclosingFunction(name string) string {
	name, _, _ = strings.Cut(name, ".func")
	return name
}
