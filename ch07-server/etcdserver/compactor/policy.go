package compactor

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"
)

// These are the valid values of --auto-compaction-mode.
const (
	ModePeriodic = "periodic"
	ModeRevision = "revision"
)

// A Policy specifies how much history to keep. At most one of its fields is set. The zero value keeps
// everything, which disables automatic compaction.
type Policy struct {
	Period    time.Duration // keep the history for this long
	Revisions int64         // keep this number of revisions
}

// Enabled reports whether the policy calls for automatic compaction.
func (p Policy) Enabled() bool { return p != Policy{} }

// String describes the policy for the log, as in "keep 1h0m0s", "keep 1000 revisions" or "off".
func (p Policy) String() string {
	switch {
	case p.Period > 0:
		return "keep " + p.Period.String()
	case p.Revisions > 0:
		return fmt.Sprintf("keep %d revisions", p.Revisions)
	}
	return "off"
}

// ParsePolicy parses the values of --auto-compaction-mode and --auto-compaction-retention. As in etcd
// 3.4, the retention is either a number, which means hours or revisions depending on the mode, or a
// duration such as 1h30m. An empty or zero retention disables automatic compaction.
//
// ParsePolicy rejects some settings that etcd 3.4 mishandles:
//   - a negative duration, or a number of hours that overflows, which makes 3.4 compact everything
//     continuously;
//   - a duration in revision mode, which 3.4 converts to one revision per nanosecond;
//   - a retention without a mode, which 3.4 either ignores or treats as fatal at startup.
func ParsePolicy(mode, retention string) (Policy, error) {
	switch mode {
	case "", ModePeriodic, ModeRevision:
	default:
		return Policy{}, fmt.Errorf("unknown auto-compaction-mode %q: use %q or %q", mode, ModePeriodic, ModeRevision)
	}
	if retention == "" {
		return Policy{}, nil
	}

	policy, err := parseRetention(mode, retention)
	if err != nil {
		return Policy{}, fmt.Errorf("cannot use auto-compaction-retention %q: %w", retention, err)
	}
	if policy.Enabled() && mode == "" {
		return Policy{}, fmt.Errorf("auto-compaction-retention %q needs an auto-compaction-mode: use %q or %q",
			retention, ModePeriodic, ModeRevision)
	}
	return policy, nil
}

func parseRetention(mode, retention string) (Policy, error) {
	if number, err := strconv.ParseInt(retention, 10, 64); err == nil && number >= 0 {
		return fromNumber(mode, number)
	}

	period, err := time.ParseDuration(retention)
	switch {
	case err != nil:
		return Policy{}, fmt.Errorf("%w; give a number (hours, or revisions in mode %q) or a duration such as 1h30m",
			err, ModeRevision)
	case period < 0:
		return Policy{}, errors.New("it is negative; use 0 to switch it off")
	case period > 0 && mode == ModeRevision:
		return Policy{}, fmt.Errorf("in mode %q give a number of revisions", ModeRevision)
	}
	return Policy{Period: period}, nil
}

func fromNumber(mode string, number int64) (Policy, error) {
	if mode == ModeRevision {
		return Policy{Revisions: number}, nil
	}
	if number > math.MaxInt64/int64(time.Hour) {
		return Policy{}, fmt.Errorf("too many hours; the maximum is %d", math.MaxInt64/int64(time.Hour))
	}
	return Policy{Period: time.Duration(number) * time.Hour}, nil
}
