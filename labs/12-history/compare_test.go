package history

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// Task 1.2.4: the compare of a transaction.

func TestACompareHoldsForEveryKey(t *testing.T) {
	s := example(t)
	expect(s, ruleEvery, "succeeded", true, s.succeeds("version of a = 3", versionIs("a", "", 3)))
	expect(s, ruleEvery, "succeeded", false, s.succeeds("version of a = 2", versionIs("a", "", 2)))
	expect(s, ruleEvery, "succeeded", false, s.succeeds("version of [a, z) = 3", versionIs("a", "z", 3)))
	expect(s, ruleEvery, "succeeded", false, s.succeeds("version of [a, z) = 1", versionIs("a", "z", 1)))
	expect(s, ruleEvery, "succeeded", true, s.succeeds("version of [b, z) = 1", versionIs("b", "z", 1)))
}

func TestAMissingKeyHasZerosButNoValue(t *testing.T) {
	s := example(t)
	expect(s, ruleMissing, "succeeded", true, s.succeeds("version of b = 0", versionIs("b", "", 0)))
	expect(s, ruleMissing, "succeeded", false, s.succeeds("version of b = 1", versionIs("b", "", 1)))
	c := &pb.Compare{Key: []byte("b"), Target: pb.Compare_VALUE}
	expect(s, ruleMissing, "succeeded", false, s.succeeds(`value of b = ""`, c))
	c.Result = pb.Compare_NOT_EQUAL
	expect(s, ruleMissing, "succeeded", false, s.succeeds(`value of b != ""`, c))
	c.Key = []byte("a")
	expect(s, ruleEvery, "succeeded", true, s.succeeds(`value of a != ""`, c))
}
