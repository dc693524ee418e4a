package history

import (
	"testing"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/support/lang"
)

// Task 1A.4: evaluating the compares of a transaction.

func TestACompareHoldsForEveryKey(t *testing.T) {
	s := example(t)
	expect(s, ruleEvery, lang.Text{EN: "succeeded", ZH: "條件是否成立"}, true, s.succeeds(lang.Text{EN: "version of a = 3", ZH: "a的version = 3"}, versionIs("a", "", 3)))
	expect(s, ruleEvery, lang.Text{EN: "succeeded", ZH: "條件是否成立"}, false, s.succeeds(lang.Text{EN: "version of a = 2", ZH: "a的version = 2"}, versionIs("a", "", 2)))
	expect(s, ruleEvery, lang.Text{EN: "succeeded", ZH: "條件是否成立"}, false, s.succeeds(lang.Text{EN: "version of [a, z) = 3", ZH: "[a, z)的version = 3"}, versionIs("a", "z", 3)))
	expect(s, ruleEvery, lang.Text{EN: "succeeded", ZH: "條件是否成立"}, false, s.succeeds(lang.Text{EN: "version of [a, z) = 1", ZH: "[a, z)的version = 1"}, versionIs("a", "z", 1)))
	expect(s, ruleEvery, lang.Text{EN: "succeeded", ZH: "條件是否成立"}, true, s.succeeds(lang.Text{EN: "version of [b, z) = 1", ZH: "[b, z)的version = 1"}, versionIs("b", "z", 1)))
}

func TestAMissingKeyHasZerosButNoValue(t *testing.T) {
	s := example(t)
	expect(s, ruleMissing, lang.Text{EN: "succeeded", ZH: "條件是否成立"}, true, s.succeeds(lang.Text{EN: "version of b = 0", ZH: "b的version = 0"}, versionIs("b", "", 0)))
	expect(s, ruleMissing, lang.Text{EN: "succeeded", ZH: "條件是否成立"}, false, s.succeeds(lang.Text{EN: "version of b = 1", ZH: "b的version = 1"}, versionIs("b", "", 1)))
	c := &pb.Compare{Key: []byte("b"), Target: pb.Compare_VALUE}
	expect(s, ruleMissing, lang.Text{EN: "succeeded", ZH: "條件是否成立"}, false, s.succeeds(lang.Text{EN: `value of b = ""`, ZH: `b的值 = ""`}, c))
	c.Result = pb.Compare_NOT_EQUAL
	expect(s, ruleMissing, lang.Text{EN: "succeeded", ZH: "條件是否成立"}, false, s.succeeds(lang.Text{EN: `value of b != ""`, ZH: `b的值 != ""`}, c))
	c.Key = []byte("a")
	expect(s, ruleEvery, lang.Text{EN: "succeeded", ZH: "條件是否成立"}, true, s.succeeds(lang.Text{EN: `value of a != ""`, ZH: `a的值 != ""`}, c))
}
