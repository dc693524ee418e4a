package history

import (
	"fmt"
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Task 1A.4: evaluating the compares of a transaction.

// expectCompare applies c to the keys in [key, end), and checks whether it holds. The format describes the compare,
// and has a %s in place of the keys.
func (s *store) expectCompare(rule, format, key, end string, c *pb.Compare, want bool) {
	s.T.Helper()
	c.Key, c.RangeEnd = []byte(key), []byte(end)
	what := fmt.Sprintf(format, interval(c.Key, c.RangeEnd))
	expect(s, rule, labelSucceeded, want, s.succeeds(what, c))
}

// version returns a compare of the version with n.
func version(result pb.Compare_CompareResult, n int64) *pb.Compare {
	return &pb.Compare{Result: result, TargetUnion: &pb.Compare_Version{Version: n}}
}

// value returns a compare of the value with v.
func value(result pb.Compare_CompareResult, v string) *pb.Compare {
	return &pb.Compare{Target: pb.Compare_VALUE, Result: result, TargetUnion: &pb.Compare_Value{Value: []byte(v)}}
}

// A compare on a range holds only if it holds for every existing key in the range. In this store, a has version 3,
// and b, c and d have version 1. The value of a is z, that of c is x, and those of b and d are empty. Only b has
// a lease.
func TestACompareHoldsForEveryKey(t *testing.T) {
	s := longer(t)
	for _, c := range []struct {
		format, key, end string
		compare          *pb.Compare
		want             bool
	}{
		{"version(%s) = 3", "a", "", version(pb.Compare_EQUAL, 3), true},
		{"lease(%s) = 0", "b", "", &pb.Compare{Target: pb.Compare_LEASE}, false},
		{"version(%s) = 3", "a", "c", version(pb.Compare_EQUAL, 3), false},
		{"version(%s) = 3", "a", "b", version(pb.Compare_EQUAL, 3), true},
		{"version(%s) = 1", "a", "z", version(pb.Compare_EQUAL, 1), false},
		{"version(%s) != 1", "a", "z", version(pb.Compare_NOT_EQUAL, 1), false},
		{`value(%s) = ""`, "b", "", value(pb.Compare_EQUAL, ""), true},
		{`value(%s) = ""`, "b", "z", value(pb.Compare_EQUAL, ""), false},
	} {
		s.expectCompare(ruleEvery, c.format, c.key, c.end, c.compare, c.want)
	}

	// In the example store, b has been deleted and does not count. The end "\x00" means that the interval has no end.
	example(t).expectCompare(ruleEvery, "version(%s) = 1", "b", "\x00", version(pb.Compare_EQUAL, 1), true)
}

// In the example store, b has been deleted, so the interval [b, c) is empty too. In both cases all numbers count as
// 0, but any compare of the value fails, even "not equal". A compare without a TargetUnion compares with 0 or "".
func TestAMissingKeyHasZerosButNoValue(t *testing.T) {
	for _, c := range []struct {
		format  string
		compare *pb.Compare
		want    bool
	}{
		{"version(%s) = 0", version(pb.Compare_EQUAL, 0), true},
		{"version(%s) = 1", version(pb.Compare_EQUAL, 1), false},
		{"version(%s) < 1", version(pb.Compare_LESS, 1), true},
		{"version(%s) > 0", version(pb.Compare_GREATER, 0), false},
		{"create(%s) = 0", &pb.Compare{Target: pb.Compare_CREATE}, true},
		{"mod(%s) = 0", &pb.Compare{Target: pb.Compare_MOD}, true},
		{"lease(%s) = 0", &pb.Compare{Target: pb.Compare_LEASE}, true},
		{`value(%s) = ""`, &pb.Compare{Target: pb.Compare_VALUE}, false},
		{`value(%s) != "x"`, value(pb.Compare_NOT_EQUAL, "x"), false},
		{`value(%s) < "x"`, value(pb.Compare_LESS, "x"), false},
	} {
		for _, end := range []string{"", "c"} {
			example(t).expectCompare(ruleMissing, c.format, "b", end, c.compare, c.want)
		}
	}
}
