package clientv3

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// The end of a prefix is the first key after all the keys that have the prefix. If there is no such key, the
// end is "\x00" (noEnd), which means that the range has no upper bound.
func TestPrefixEnd(t *testing.T) {
	for _, c := range []struct{ prefix, end, why string }{
		{"a", "b", "the next byte"},
		{"a\xff", "b", "0xff has no next"},
		{"a\xff\xff", "b", ""},
		{"\xff", "\x00", "there is no key after it"},
		{"ab\x00", "ab\x01", ""},
	} {
		require.Equal(t, c.end, GetPrefixRangeEnd(c.prefix), c.why)
	}
	// [prefix, end) holds exactly the keys that begin with prefix.
	rapid.Check(t, func(t *rapid.T) {
		bytes := rapid.SliceOfN(rapid.SampledFrom([]byte{0, 1, 'a', 0xfe, 0xff}), 1, 4)
		prefix, key := string(bytes.Draw(t, "prefix")), string(bytes.Draw(t, "key"))
		end := GetPrefixRangeEnd(prefix)
		inside := key >= prefix && (end == noEnd || key < end)
		if inside != strings.HasPrefix(key, prefix) {
			t.Fatalf("key %q, range [%q, %q)", key, prefix, end)
		}
	})
}

// The server rejects an empty key, so the range starts at "\x00", the smallest valid key. The range end noEnd
// means that there is no upper bound.
func TestAnEmptyPrefixSelectsAllKeys(t *testing.T) {
	for _, o := range []OpOption{WithPrefix(), WithFromKey()} {
		op := OpGet("", o)
		require.Equal(t, "\x00", string(op.KeyBytes()))
		require.Equal(t, noEnd, string(op.RangeBytes()))
	}
}

func TestInvalidOptionsPanic(t *testing.T) {
	for name, f := range map[string]func(){
		"put of a range":     func() { OpPut("a", "b", WithPrefix()) },
		"put at a revision":  func() { OpPut("a", "b", WithRev(1)) },
		"delete with limit":  func() { OpDelete("a", WithLimit(1)) },
		"get of two ranges":  func() { OpGet("a", WithFromKey(), WithPrefix()) },
		"delete two ranges":  func() { OpDelete("a", WithPrefix(), WithFromKey()) },
		"then before if":     func() { (&txn{}).Then().If() },
		"unknown comparison": func() { Compare(Version("a"), ">=", 1) },
		"value with number":  func() { Compare(Value("a"), "=", 1) },
	} {
		require.Panics(t, f, name)
	}
}

// A Watcher that wraps another one needs to read the options that its caller has passed.
func TestWatchOptionsCanBeReadBack(t *testing.T) {
	for name, c := range map[string]struct {
		option OpOption
		asked  func(Op) bool
	}{
		"previous values": {WithPrevKV(), Op.IsPrevKV},
		"fragments":       {WithFragment(), Op.IsFragment},
		"progress":        {WithProgressNotify(), Op.IsProgressNotify},
		"creation":        {WithCreatedNotify(), Op.IsCreatedNotify},
		"no puts":         {WithFilterPut(), Op.IsFilterPut},
		"no deletes":      {WithFilterDelete(), Op.IsFilterDelete},
	} {
		require.True(t, c.asked(OpWatch("a", c.option)), name)
		require.False(t, c.asked(OpWatch("a")), name)
	}
	require.True(t, OpGet("a", WithSort(SortByKey, SortDescend)).IsSortSet())
	require.False(t, OpGet("a").IsSortSet())
}

// A transaction is a write if any of its branches contains a write, however deeply that write is nested.
func TestIsWrite(t *testing.T) {
	read := OpTxn(nil, []Op{OpGet("a")}, []Op{OpTxn(nil, []Op{OpGet("b")}, nil)})
	require.False(t, read.IsWrite())
	require.True(t, OpTxn(nil, []Op{read}, []Op{OpTxn(nil, nil, []Op{OpDelete("b")})}).IsWrite())
}

// Each expected endpoint has the network, the address, and whether the scheme calls for TLS.
func TestParseEndpoint(t *testing.T) {
	for in, want := range map[string]endpoint{
		"127.0.0.1:2379":           {"tcp", "127.0.0.1:2379", false},
		"http://127.0.0.1:2379":    {"tcp", "127.0.0.1:2379", false},
		"https://etcd.host:2379":   {"tcp", "etcd.host:2379", true},
		"http://[::1]:2379/":       {"tcp", "[::1]:2379", false},
		"https://[127.0.0.1]:2379": {"tcp", "127.0.0.1:2379", true},
		"unix:///run/etcd.sock":    {"unix", "/run/etcd.sock", false},
		"unixs://localhost:1":      {"unix", "localhost:1", true},
		"unix:etcd.sock":           {"unix", "etcd.sock", false},
	} {
		require.Equal(t, want, parseEndpoint(in), in)
	}
}
