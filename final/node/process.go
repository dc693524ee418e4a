package node

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"slices"
	"sync/atomic"
	"time"

	"insideetcd/ch01-intro/support/lang"
)

// Version is that of the protocol.
const Version = 1

// The errors of a Response.
const (
	NotLeader      = "not_leader"
	Compacted      = "compacted"
	FutureRevision = "future_revision"
	LeaseNotFound  = "lease_not_found"
	LeaseExists    = "lease_exists"
)

// Roles are those of a Status, in the order of sim.Role.
var Roles = []string{"follower", "pre-candidate", "candidate", "leader"}

// Effect is a line that a node writes. It has one of the fields.
type Effect struct {
	Send    *Message  `json:"send,omitempty"`
	Respond *Response `json:"respond,omitempty"`
	Disk    *FileOp   `json:"disk,omitempty"`
	Status  *Status   `json:"status,omitempty"`
	Done    bool      `json:"done,omitempty"`
}

// Limits bound what a node may do for one event.
type Limits struct {
	Time    time.Duration
	Bytes   int
	Effects int
}

// Mistake is an error that tells a student what their node has done.
type Mistake struct {
	What lang.Text
	Args []any
}

// In is what the error says in a language.
func (m *Mistake) In(l lang.Language) string { return fmt.Sprintf(m.What.In(l), m.Args...) }
func (m *Mistake) Error() string             { return m.In(lang.English) }

func mistake(what lang.Text, args ...any) *Mistake { return &Mistake{what, args} }

// Process is a running node. Only Kill may be called from another goroutine.
type Process struct {
	Bytes int // that it has written

	cmd     *exec.Cmd
	limits  Limits
	peers   []int
	in      io.WriteCloser
	out     io.ReadCloser
	lines   *bufio.Reader
	hangs   atomic.Bool
	overdue *time.Timer
}

// Launch starts a node. The caller must set cmd.Stderr if it wants the node's log, and must call
// Close when it is done with the process. Launch closes cmd.ExtraFiles, even if it fails.
func Launch(cmd *exec.Cmd, limits Limits) (*Process, error) {
	for _, f := range cmd.ExtraFiles {
		defer f.Close()
	}

	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, fmt.Errorf("connecting to the node's input: %w", err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		in.Close()
		return nil, fmt.Errorf("connecting to the node's output: %w", err)
	}
	ownGroup(cmd)
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("starting the node: %w", err)
	}

	p := &Process{cmd: cmd, limits: limits, in: in, out: out, lines: bufio.NewReader(out)}
	p.overdue = time.AfterFunc(time.Hour, func() { p.hangs.Store(true); p.Kill() })
	p.overdue.Stop()
	return p, nil
}

// Kill ends the node and what it has started. A Turn that waits for it returns.
func (p *Process) Kill() {
	killGroup(p.cmd.Process)
	p.in.Close()
	p.out.Close()
}

// Close kills the node, and waits for its end.
func (p *Process) Close() {
	if p.Kill(); p.cmd.ProcessState == nil {
		_ = p.cmd.Wait() // the status is in ProcessState
	}
}

// Turn passes an event to the node, and returns its effects. Those before a mistake are returned with it.
func (p *Process) Turn(e Event) (effects []Effect, _ *Mistake) {
	if e.Start != nil {
		p.peers = e.Start.Peers
	}
	p.overdue.Reset(p.limits.Time)
	defer p.overdue.Stop()
	_, _ = p.in.Write(append(encode(e), '\n')) // if the node has ended, reading tells more
	for end := p.Bytes + p.limits.Bytes; len(effects) <= p.limits.Effects; {
		line, wrong := p.readLine(end)
		if wrong != nil {
			return effects, wrong
		}
		effect, wrong := p.parse(line)
		if wrong != nil {
			return effects, wrong
		}
		if effect.Done && p.lines.Buffered() > 0 {
			rest, _ := p.lines.Peek(p.lines.Buffered())
			return effects, mistake(afterDone, rest)
		} else if effect.Done {
			return effects, nil
		}
		effects = append(effects, effect)
	}
	return effects, mistake(tooManyEffects, p.limits.Effects)
}

// readLine reads a line, unless Bytes passes end.
func (p *Process) readLine(end int) (line []byte, _ *Mistake) {
	for {
		part, err := p.lines.ReadSlice('\n')
		line, p.Bytes = append(line, part...), p.Bytes+len(part)
		switch {
		case p.Bytes > end:
			return nil, mistake(tooManyBytes, p.limits.Bytes>>20, line)
		case err == nil:
			return bytes.TrimSpace(line), nil
		case errors.Is(err, bufio.ErrBufferFull):
		case p.hangs.Load() && len(line) > 0:
			return nil, mistake(halfLine, line)
		case p.hangs.Load():
			return nil, mistake(hangs, p.limits.Time)
		default:
			_ = p.cmd.Wait() // if it has only closed its output, overdue ends this
			if len(line) > 0 {
				return nil, mistake(halfLine, line)
			}
			return nil, mistake(exits, p.cmd.ProcessState.String())
		}
	}
}

var fileName = regexp.MustCompile(`^[a-z0-9_][a-z0-9_.-]{0,63}$`)

func (p *Process) parse(line []byte) (e Effect, _ *Mistake) {
	if string(line) == `{"done":true}` { // half of all lines
		return Effect{Done: true}, nil
	}
	if !bytes.HasPrefix(line, []byte("{")) {
		return e, mistake(noJSON, line)
	}
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&e); err != nil {
		return e, mistake(wrongJSON, line, err)
	}
	fields := slices.DeleteFunc([]bool{e.Send != nil, e.Respond != nil, e.Disk != nil, e.Status != nil, e.Done}, func(has bool) bool { return !has })
	switch d, s := e.Disk, e.Status; {
	case len(fields) != 1 || decoder.InputOffset() < int64(len(line)):
		return e, mistake(notOne, line)
	case e.Send != nil && (!slices.Contains(p.peers, e.Send.To) || e.Send.Body == nil):
		return e, mistake(noPeer, line, p.peers)
	case d != nil && (!slices.Contains(fileOps, d.Op) || !fileName.MatchString(d.File) || d.Op == "rename" && !fileName.MatchString(d.To) || d.Offset < 0):
		return e, mistake(wrongFileOp, line, fileOps)
	case s != nil && (!slices.Contains(Roles, s.Role) || min(s.Term, s.Leader, s.Commit, s.Snapshot, s.SnapshotTerm) < 0 || s.Leader > len(p.peers)+1):
		return e, mistake(wrongStatus, line, Roles)
	case s != nil && (s.Snapshot > 0 && s.SnapshotTerm == 0 || len(s.Terms) > 0 && slices.Min(s.Terms) < 1):
		return e, mistake(termZero, line)
	}
	return e, nil
}

var (
	noJSON = lang.Text{
		EN: "It wrote %.200q, which is no JSON object. Standard output is for effects; write your log to standard error.",
		ZH: "它寫出%.200q，這不是JSON物件。標準輸出只用來寫效果，日誌訊息請寫到標準錯誤。",
	}
	wrongJSON = lang.Text{EN: "It wrote %.300s, which is no effect: %.200v.", ZH: "它寫出%.300s，這不是合法的效果：%.200v。"}
	notOne    = lang.Text{EN: "It wrote %.300s. A line has exactly one effect.", ZH: "它寫出%.300s。每一行必須恰好有一個效果。"}
	noPeer    = lang.Text{EN: "It wrote %.300s. A message has a body, and goes to one of the peers %v.", ZH: "它寫出%.300s。訊息必須有body，而且只能送給%v之中的節點。"}
	afterDone = lang.Text{EN: "After its line \"done\" it wrote %.200q. It must wait for the next event.", ZH: "它在done那一行之後又寫出%.200q。它必須等待下一個事件。"}
	halfLine  = lang.Text{EN: "It wrote %.200q, and did not end that line.", ZH: "它寫出%.200q，卻沒有結束這一行。"}
	exits     = lang.Text{EN: "It has ended by itself (%s).", ZH: "它自己結束了（%s）。"}
	hangs     = lang.Text{
		EN: "It did not write the line \"done\" within %v. Is it in an endless loop, or did it not flush its output?",
		ZH: "它沒有在%v之內寫出done那一行。是陷入無窮迴圈，還是沒有flush輸出？",
	}
	wrongFileOp = lang.Text{
		EN: "It wrote %.300s. The op is one of %v, the offset is not negative, and a name has only a-z, 0-9, _, . and -.",
		ZH: "它寫出%.300s。op必須是%v之一，offset不能是負數，檔名只能有a-z、0-9、_、.和-。",
	}
	wrongStatus = lang.Text{
		EN: "It wrote %.300s. The role is one of %v, the leader is a node or 0, and no number is negative.",
		ZH: "它寫出%.300s。role必須是%v之一，leader必須是某個節點或0，數字不能是負數。",
	}
	termZero = lang.Text{
		EN: "It wrote %.300s. Entries and snapshots have a term of 1 or more; leave out a dummy entry at index 0.",
		ZH: "它寫出%.300s。條目和快照的任期至少是1；索引0的佔位條目不要列出。",
	}
	tooManyBytes   = lang.Text{EN: "It wrote more than %d MiB for one event, at last %.100q.", ZH: "它為一個事件寫出超過%d MiB，最後是%.100q。"}
	tooManyEffects = lang.Text{EN: "It wrote more than %d effects for one event.", ZH: "它為一個事件寫出超過%d個效果。"}
)
