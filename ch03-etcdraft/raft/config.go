package raft

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"time"

	"insideetcd/ch01-intro/hop"
)

// None is the ID of no node: no leader known, no vote given. It is never the ID
// of a member.
const None uint64 = 0

// noLimit is the size limit in bytes that means none.
const noLimit uint64 = math.MaxUint64

// ReadOnlyOption says how a leader makes sure that it still leads before it answers a read.
type ReadOnlyOption int

const (
	// ReadOnlySafe sends a round of heartbeats for all waiting reads; a quorum has to answer.
	ReadOnlySafe ReadOnlyOption = iota
	// ReadOnlyLeaseBased relies on the clocks of the members, and needs CheckQuorum (Raft thesis
	// §6.4.1).
	ReadOnlyLeaseBased
)

// Config has the settings of a node. See book §3.1.1.
type Config struct {
	// ID of the local node, never None.
	ID uint64

	// ElectionTick is the number of ticks without a leader after which a follower campaigns. The
	// actual timeout is a random number from [ElectionTick, 2*ElectionTick-1], chosen at each
	// change of role or term (Raft §5.2). It must exceed HeartbeatTick; ten times is usual.
	ElectionTick int
	// HeartbeatTick is the number of ticks between heartbeats of a leader; at least 1.
	HeartbeatTick int

	// Storage is what the application has persisted. Raft reads it, never writes it.
	Storage Storage
	// Applied is the index of the last entry that the application had applied when it restarts.
	// Zero means not known: all committed entries after the snapshot are handed out again.
	Applied uint64

	// MaxSizePerMsg limits the encoded entries of one append message, in bytes. One entry is always
	// sent: 0 means one entry in each message, MaxUint64 no limit.
	MaxSizePerMsg uint64
	// MaxCommittedSizePerReady limits the encoded entries in Ready.CommittedEntries, in bytes; 0
	// means MaxSizePerMsg. There is always at least one entry.
	MaxCommittedSizePerReady uint64
	// MaxUncommittedEntriesSize limits the payload, in bytes of Data, that a leader has accepted
	// and not yet handed out as committed. Proposals beyond it are dropped with ErrProposalDropped.
	// 0 means no limit. If there are no such entries, one proposal of any size is accepted.
	MaxUncommittedEntriesSize uint64
	// MaxInflightMsgs limits the append messages to one follower that have not been acknowledged;
	// at least 1.
	MaxInflightMsgs int

	// MaxInflightBytes limits the payload of those messages, in bytes; 0 means no limit.
	MaxInflightBytes uint64

	// MaxBatchDelay limits how long a leading Node collects proposals while the members are busy with
	// earlier ones; 0 means that it does not wait. (etcd has no such setting.)
	MaxBatchDelay time.Duration

	// CheckQuorum makes a leader step down when a quorum has not answered within ElectionTick
	// ticks, and a follower ignore candidates for ElectionTick ticks after each message of its
	// leader.
	CheckQuorum bool
	// PreVote asks whether an election could be won before raising the term.
	PreVote bool
	// ReadOnlyOption must be ReadOnlySafe unless CheckQuorum is on.
	ReadOnlyOption ReadOnlyOption

	// Logger receives the log lines of the node; nil means slog.Default().
	Logger Logger
	// DisableProposalForwarding makes a follower drop proposals instead of passing
	// them to its leader.
	DisableProposalForwarding bool
	// DisableConfChangeValidation turns off raft's checks of proposed configuration changes, for an
	// application that has its own.
	DisableConfChangeValidation bool
	// StepDownOnRemoval makes a leader step down as soon as it has applied the change that removes
	// it or makes it a learner. Otherwise it leads until another node is elected.
	StepDownOnRemoval bool

	// OnContradiction is called when a Node ends because its leader contradicts its log; all
	// methods of the Node return ErrStopped then. It must not block. If it is nil, the
	// Contradiction ends the process as a panic.
	OnContradiction func(*Contradiction)

	// Hop is called for the entries that a leader appends, and for changes of the node's role, term
	// and vote. It may be nil.
	Hop hop.Hook

	// RandIntn draws uniformly from [0, n) for the election timeout. nil means a source with a
	// random seed; a simulator passes a seeded one, so that a run can be repeated. It is called by
	// the goroutine that uses the node.
	RandIntn func(n int) int
}

// validate checks every field and fills in the defaults. With a bad Config, newRaft panics with
// this text: the mistake is in the program, not in its input.
func (c *Config) validate() error {
	switch {
	case c.ID == None:
		return errors.New("Config.ID must not be 0")
	case c.HeartbeatTick <= 0:
		return errors.New("Config.HeartbeatTick must be at least 1")
	case c.ElectionTick <= c.HeartbeatTick:
		return errors.New("Config.ElectionTick must exceed HeartbeatTick")
	case c.Storage == nil:
		return errors.New("Config.Storage is missing")
	case c.MaxInflightMsgs <= 0:
		return errors.New("Config.MaxInflightMsgs must be at least 1")
	case c.MaxInflightBytes != 0 && c.MaxInflightBytes < c.MaxSizePerMsg:
		return errors.New("Config.MaxInflightBytes must be 0 or at least MaxSizePerMsg")
	case c.ReadOnlyOption == ReadOnlyLeaseBased && !c.CheckQuorum:
		return errors.New("lease-based reads are unsafe without Config.CheckQuorum")
	}
	if c.MaxUncommittedEntriesSize == 0 {
		c.MaxUncommittedEntriesSize = noLimit
	}
	if c.MaxCommittedSizePerReady == 0 {
		c.MaxCommittedSizePerReady = c.MaxSizePerMsg
	}
	if c.Logger == nil {
		c.Logger = NewSlogLogger(nil)
	}
	if c.RandIntn == nil {
		c.RandIntn = newRandIntn()
	}
	return nil
}

// Logger receives the log lines of a node. Panicf must panic: raft must not continue after it.
type Logger interface {
	Debugf(format string, v ...any)
	Infof(format string, v ...any)
	Warningf(format string, v ...any)
	Errorf(format string, v ...any)
	Panicf(format string, v ...any)
}

// NewSlogLogger returns a Logger that writes to lg; nil means slog.Default().
func NewSlogLogger(lg *slog.Logger) Logger {
	if lg == nil {
		lg = slog.Default()
	}
	return slogLogger{lg}
}

// DiscardLogger writes nothing, but still panics. It is for tests and demonstrations.
func DiscardLogger() Logger { return NewSlogLogger(slog.New(slog.DiscardHandler)) }

// slogLogger writes to a *slog.Logger. A line is formatted only if its level is enabled.
type slogLogger struct{ lg *slog.Logger }

func (l slogLogger) printf(level slog.Level, format string, v []any) {
	if ctx := context.Background(); l.lg.Enabled(ctx, level) {
		l.lg.Log(ctx, level, fmt.Sprintf(format, v...))
	}
}

func (l slogLogger) Debugf(format string, v ...any)   { l.printf(slog.LevelDebug, format, v) }
func (l slogLogger) Infof(format string, v ...any)    { l.printf(slog.LevelInfo, format, v) }
func (l slogLogger) Warningf(format string, v ...any) { l.printf(slog.LevelWarn, format, v) }
func (l slogLogger) Errorf(format string, v ...any)   { l.printf(slog.LevelError, format, v) }

func (l slogLogger) Panicf(format string, v ...any) {
	l.Errorf(format, v...)
	panic(fmt.Sprintf(format, v...))
}
