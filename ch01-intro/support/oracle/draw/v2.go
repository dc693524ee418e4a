package draw

import (
	"math/rand/v2"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	v2 "insideetcd/ch01-intro/model/v2"
)

// PathsV2 lists the paths that v2 requests use. Some have a parent that may be a file rather than a
// directory, and some are hidden because an element begins with an underscore.
var PathsV2 = []string{
	"/", "/a", "/b", "/d", "/d/a", "/d/b", "/d/e/f", "/_h", "/_h/a", "/d/_h", "/d/_h/a", "/a/b", "/da", "/d/e",
}

// V2 generates a read, a write or a delete that can be passed to Tree.Do. Some of the writes set
// the node's expiry time to expires.
func V2(random *rand.Rand, tree *v2.Tree, expires time.Time) pb.Request {
	one := func(n int) bool { return random.IntN(n) == 0 }
	r := pb.Request{Path: pick(random, PathsV2...)}
	switch n := random.IntN(95); {
	case n < 20:
		r.Method = pick(random, "GET", "QGET")
		r.Recursive = one(2)
		r.Sorted = one(2)
		preferExisting(random, tree, &r)
		return r
	case n < 35:
		r.Method = "DELETE"
		r.Recursive = one(2)
		r.Dir = one(2)
		preferExisting(random, tree, &r)
		if one(2) {
			compareV2(random, tree, &r)
		}
		return r
	case n < 45:
		r.Method = "POST"
	default:
		r.Method = "PUT"
		switch random.IntN(4) {
		case 0:
			r.PrevExist = new(one(2))
		case 1:
			preferExisting(random, tree, &r)
			compareV2(random, tree, &r)
		}
	}

	r.Val = valueV2(random)
	r.Dir = one(8)
	if one(4) {
		r.Expiration = expires.UnixNano()
		if r.Method == "PUT" && one(3) {
			r.Refresh, r.Val = new(true), ""
		}
	}
	return r
}

// preferExisting makes up to three attempts to replace r.Path with a path that exists.
func preferExisting(random *rand.Rand, tree *v2.Tree, r *pb.Request) {
	for range 3 {
		if _, err := tree.Get(r.Path, false); err == nil {
			return
		}
		r.Path = pick(random, PathsV2...)
	}
}

func valueV2(random *rand.Rand) string { return pick(random, "", "x", "y") }

// compareV2 gives r a condition that has a good chance of being true.
func compareV2(random *rand.Rand, tree *v2.Tree, r *pb.Request) {
	r.PrevValue = valueV2(random)
	if random.IntN(2) == 0 {
		return
	}
	r.PrevIndex = max(tree.Index(), 19) - random.Uint64N(20)
	if e, err := tree.Get(r.Path, false); err == nil && random.IntN(2) == 0 {
		r.PrevIndex = e.Node.ModifiedIndex
	}
}
