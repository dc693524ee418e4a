package history

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
)

// Task 1A.4: evaluating the compares of a transaction.

// In the example store, a has version 3, c has version 1, and b has been deleted. A compare on a range holds only if
// it holds for every existing key in the range.
func TestACompareHoldsForEveryKey(t *testing.T) {
	s := example(t)
	for _, c := range []struct {
		what    lang.Text
		compare *pb.Compare
		want    bool
	}{
		{lang.Text{EN: "version of a = 3", ZH: "a的version = 3"}, versionIs("a", "", 3), true},
		{lang.Text{EN: "version of a = 2", ZH: "a的version = 2"}, versionIs("a", "", 2), false},
		{lang.Text{EN: "version of [a, z) = 3", ZH: "[a, z)的version = 3"}, versionIs("a", "z", 3), false},
		{lang.Text{EN: "version of [a, z) = 1", ZH: "[a, z)的version = 1"}, versionIs("a", "z", 1), false},
		{lang.Text{EN: "version of [b, z) = 1", ZH: "[b, z)的version = 1"}, versionIs("b", "z", 1), true},
	} {
		expect(s, ruleEvery, labelSucceeded, c.want, s.succeeds(c.what, c.compare))
	}
}

// In the example store, a exists and b has been deleted. The version of a missing key counts as 0, but any compare
// of its value fails, even "not equal".
func TestAMissingKeyHasZerosButNoValue(t *testing.T) {
	s := example(t)
	succeeded := s.succeeds(lang.Text{EN: "version of b = 0", ZH: "b的version = 0"}, versionIs("b", "", 0))
	expect(s, ruleMissing, labelSucceeded, true, succeeded)
	succeeded = s.succeeds(lang.Text{EN: "version of b = 1", ZH: "b的version = 1"}, versionIs("b", "", 1))
	expect(s, ruleMissing, labelSucceeded, false, succeeded)

	c := &pb.Compare{Key: []byte("b"), Target: pb.Compare_VALUE}
	succeeded = s.succeeds(lang.Text{EN: `value of b = ""`, ZH: `b的值 = ""`}, c)
	expect(s, ruleMissing, labelSucceeded, false, succeeded)

	c.Result = pb.Compare_NOT_EQUAL
	succeeded = s.succeeds(lang.Text{EN: `value of b != ""`, ZH: `b的值 != ""`}, c)
	expect(s, ruleMissing, labelSucceeded, false, succeeded)

	c.Key = []byte("a")
	succeeded = s.succeeds(lang.Text{EN: `value of a != ""`, ZH: `a的值 != ""`}, c)
	expect(s, ruleEvery, labelSucceeded, true, succeeded)
}
