package judge

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"insideetcd/labs/own/node"
)

// spareProcesses is the number of processes that are started before they are needed. It is enough for a whole cluster.
const spareProcesses = 5

// A process is one life of a node, from its start to its crash. A process is never reused, which guarantees that
// nothing survives a crash except the simulated disk.
type process struct {
	*node.Process
	err     error    // why the process could not be started, or nil
	dir     string   // a temporary directory for the log and the working directory
	log     *os.File // the process's standard error
	logRead int64    // the number of bytes of the log that have been read
}

// startSpares keeps t.spares filled with new processes until stop is called. Java and JavaScript take a long time
// to load, and a spare process does that while the judge is busy with others. Any process can play any node, because
// it learns its ID only from its first event.
func (t *trial) startSpares() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	spares := make(chan *process, spareProcesses-1) // The goroutine below holds one more.
	t.spares = spares

	go func(t trial) {
		defer close(spares)
		for ctx.Err() == nil {
			p := new(process)
			p.err = p.launch(t)
			spares <- p
		}
	}(*t)

	return func() {
		cancel()
		for p := range spares {
			p.remove()
		}
	}
}

// launch starts the node's process in an empty directory. Standard error goes to a file rather than a
// pipe. That way, everything that the node logs for an event can be read as soon as the node writes
// "done", and a failure report can show each log line next to the right event.
func (p *process) launch(t trial) (err error) {
	p.dir, err = os.MkdirTemp("", "node-")
	if err != nil {
		return err
	}
	p.log, err = os.OpenFile(filepath.Join(p.dir, "log"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	if err := os.Mkdir(p.workDir(), 0o700); err != nil {
		return err
	}

	cmd, err := t.Launch(p.workDir())
	if err != nil {
		return err
	}
	cmd.Stderr = p.log
	p.Process, err = node.Launch(cmd, turnLimits)
	if err != nil {
		return err
	}
	go limitLog(p.log, p.Process)
	return nil
}

func (p *process) workDir() string { return filepath.Join(p.dir, "empty") }

// limitLog kills the process if its log grows too large, so that the log cannot fill the real disk.
// It returns after killing the process, or when the log is closed.
func limitLog(log *os.File, p *node.Process) {
	for {
		info, err := log.Stat()
		if err != nil {
			return
		}
		if info.Size() > maxBytes {
			p.Kill()
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// remove kills the process and deletes its directory. It returns the real files that the process had created.
func (p *process) remove() (created []os.DirEntry) {
	if p.Process != nil {
		p.Close()
		created, _ = os.ReadDir(p.workDir())
	}
	p.log.Close()
	os.RemoveAll(p.dir)
	return created
}

// readLog returns what the node has logged since the last call, and its full size in bytes. If the
// text is long, readLog returns only its beginning and its end.
func (p *process) readLog() (text []byte, size int) {
	const kept = 2000 // bytes at each end
	read := func(from, to int64) []byte {
		text := make([]byte, max(0, to-from))
		n, _ := p.log.ReadAt(text, from)
		return text[:n]
	}

	from := p.logRead
	to, _ := p.log.Seek(0, io.SeekEnd)
	p.logRead = to
	size = int(max(0, to-from))

	if size > 2*kept {
		return slices.Concat(read(from, from+kept), []byte("\n…\n"), read(to-kept, to)), size
	}
	return read(from, to), size
}
