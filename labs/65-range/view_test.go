package ranges

import "testing"

func TestAReaderKeepsItsRevisions(t *testing.T) {
	s := stored(t, "+a", "+a", "+a")
	first := s.reader()
	s.compact(3)
	second := s.reader()
	expect(s, ruleView, "FirstRev and Rev of the first reader", "[-1 4]", []int64{first.FirstRev(), first.Rev()})
	expect(s, ruleView, "FirstRev and Rev of the second reader", "[3 4]", []int64{second.FirstRev(), second.Rev()})
}

func TestACompactionWaitsForOlderReaders(t *testing.T) {
	s := stored(t, "+a", "+a")
	first, second := s.reader(), s.reader()
	s.compact(3)
	s.reader()
	for _, end := range []func(){first.End, second.End} {
		expect(s, ruleReaders, "the compaction removes records", false, s.CompactStep())
		s.Tell("the oldest read transaction ends")
		end()
	}
	expect(s, ruleReaders, "the compaction removes records", true, s.CompactStep())
}
