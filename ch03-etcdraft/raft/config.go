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

// None stands in for a node ID when there is no leader or no vote. It is not a valid member ID.
const None uint64 = 0

// noLimit is the value of a size limit that means "unlimited".
const noLimit uint64 = math.MaxUint64

// ReadOnlyOption selects how a leader verifies that it is still the leader before it serves a read.
type ReadOnlyOption int

const (
	// ReadOnlySafe sends a round of heartbeats and waits for a quorum to respond. It is the default.
	ReadOnlySafe ReadOnlyOption = iota

	// ReadOnlyLeaseBased skips the heartbeats if a quorum has responded recently. It is safe only if
	// the members' clocks run at similar rates, and it requires CheckQuorum (Raft thesis §6.4.1).
	ReadOnlyLeaseBased
)

// Config holds the settings of a node (book §3.1.1). ID, ElectionTick, HeartbeatTick, Storage and
// MaxInflightMsgs are required. Timeouts are measured in ticks, that is, in calls to Tick.
type Config struct {
	// ID identifies this node within its cluster. It must not be 0.
	ID uint64

	// ElectionTick is the number of ticks that a follower waits to hear from a leader before it
	// starts an election. The actual timeout is drawn at random from [ElectionTick, 2*ElectionTick)
	// whenever the role or term changes (Raft §5.2). ElectionTick must be greater than
	// HeartbeatTick, and is usually ten times as large.
	ElectionTick int

	// HeartbeatTick is the number of ticks between a leader's heartbeats. It must be at least 1.
	HeartbeatTick int

	// Storage holds what the application has persisted. Raft only reads from it.
	Storage Storage

	// Applied is the index of the last entry that the application applied before a restart. If it
	// is zero, all committed entries after the snapshot are delivered again.
	Applied uint64

	// MaxSizePerMsg limits the encoded size of the entries in one append message, in bytes. The
	// first entry is sent regardless of its size, so 0 means one entry per message. Use
	// math.MaxUint64 for no limit.
	MaxSizePerMsg uint64

	// MaxCommittedSizePerReady limits the encoded size of Ready.CommittedEntries, in bytes. The
	// first entry is included regardless of its size. If zero, MaxSizePerMsg is used.
	MaxCommittedSizePerReady uint64

	// MaxUncommittedEntriesSize limits how many bytes of proposed data a leader may have accepted but
	// not yet returned in Ready.CommittedEntries. Proposals that would exceed the limit fail with
	// ErrProposalDropped, except that a leader with no such data accepts a proposal of any size. If
	// zero, there is no limit.
	MaxUncommittedEntriesSize uint64

	// MaxInflightMsgs limits the number of unacknowledged append messages per follower. It must be
	// at least 1.
	MaxInflightMsgs int

	// MaxInflightBytes limits the total size of the data in a follower's unacknowledged append
	// messages. If zero, there is no limit. Otherwise it must be at least MaxSizePerMsg.
	MaxInflightBytes uint64

	// MaxBatchDelay limits how long a busy leader collects new proposals while its followers are
	// still storing the previous batch. If zero, the leader never waits. This setting applies to Node
	// but not to RawNode, and does not exist in etcd.
	MaxBatchDelay time.Duration

	// CheckQuorum makes a leader step down if it has not heard from a quorum for ElectionTick ticks.
	// It also makes a follower ignore candidates for ElectionTick ticks after each message from its
	// leader.
	CheckQuorum bool

	// PreVote makes a node ask whether it could win an election before it increments its term. This
	// keeps a node that was cut off from deposing the leader when it returns (Raft thesis §9.6).
	PreVote bool

	// ReadOnlyOption selects how reads are confirmed. It must be ReadOnlySafe unless CheckQuorum is
	// set.
	ReadOnlyOption ReadOnlyOption

	// Logger receives the node's log messages. If nil, they go to slog.Default.
	Logger Logger

	// DisableProposalForwarding makes a follower drop proposals instead of forwarding them to its
	// leader.
	DisableProposalForwarding bool

	// DisableConfChangeValidation turns off raft's checks of proposed configuration changes. This
	// setting is meant for applications that do their own checks.
	DisableConfChangeValidation bool

	// StepDownOnRemoval makes a leader step down as soon as it has applied its own removal or its
	// demotion to learner. Without this setting, the node keeps leading until another node is elected.
	StepDownOnRemoval bool

	// OnContradiction is called when a Node stops because its log conflicts with its leader's (see
	// [Contradiction]). From then on the Node behaves as it does after Stop. The function must not
	// block. If OnContradiction is nil, the Node panics instead, and the process exits.
	OnContradiction func(*Contradiction)

	// Hop is an optional tracing hook. It is called when a leader appends entries, counts an
	// acknowledgment or confirms a read, and when the node's role, term or vote changes.
	Hop hop.Hook

	// RandIntn returns a random number in [0, n), which is used for the election timeout. If nil, a
	// randomly seeded source is used. A simulator supplies its own function to make runs repeatable.
	RandIntn func(n int) int
}

// validate checks the settings and fills in the defaults.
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

// Logger receives a node's log messages. Panicf must not return, because raft calls it when it
// cannot safely continue.
type Logger interface {
	Debugf(format string, v ...any)
	Infof(format string, v ...any)
	Warningf(format string, v ...any)
	Errorf(format string, v ...any)
	Panicf(format string, v ...any)
}

// NewSlogLogger returns a Logger that writes to lg, or to slog.Default if lg is nil.
func NewSlogLogger(lg *slog.Logger) Logger {
	if lg == nil {
		lg = slog.Default()
	}
	return slogLogger{lg}
}

// DiscardLogger returns a Logger that writes nothing. Its Panicf method still panics.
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
