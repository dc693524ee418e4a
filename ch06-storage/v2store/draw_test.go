package v2store

import (
	"math/rand/v2"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/model/v2"
	"insideetcd/ch01-intro/support/oracle/draw"
)

// drawPath returns a random path, sometimes in another spelling.
func drawPath(random *rand.Rand) string {
	return spelled(random, draw.PathsV2[random.IntN(len(draw.PathsV2))])
}

func spelled(random *rand.Rand, p string) string {
	switch random.IntN(30) {
	case 0:
		return p + "/"
	case 1:
		return strings.ReplaceAll(p, "/", "//")
	case 2:
		return "/none/.." + p + "/./."
	}
	return p
}

// drawRequest returns a random request. Many of its nodes expire soon, and some requests are refreshes
// that a real client would not be allowed to send.
func drawRequest(random *rand.Rand, tree *v2.Tree, now time.Time) pb.Request {
	expires := now.Add(time.Duration(random.IntN(9000)) * time.Millisecond).Truncate(time.Second / 4)
	r := draw.V2(random, tree, expires)
	r.Path = spelled(random, r.Path)
	if random.IntN(6) == 0 {
		r.Refresh = new(true)
	}
	return r
}

// execute applies a request to the store as v2.Tree.Do applies it to the model. The keys are under /1.
func execute(s *store, r pb.Request) (*Event, error) {
	p, opts := "/1"+r.Path, TTLOptionSet{Refresh: r.Refresh != nil && *r.Refresh}
	if r.Expiration != 0 {
		opts.ExpireTime = time.Unix(0, r.Expiration)
	}
	compares := r.PrevValue != "" || r.PrevIndex != 0
	switch {
	case r.Method == "POST":
		return s.Create(p, r.Dir, r.Val, true, opts)
	case r.Method == "DELETE" && compares:
		return s.CompareAndDelete(p, r.PrevValue, r.PrevIndex)
	case r.Method == "DELETE":
		return s.Delete(p, r.Dir, r.Recursive)
	case r.Method != "PUT":
		return s.Get(p, r.Recursive)
	case compares:
		return s.CompareAndSwap(p, r.PrevValue, r.PrevIndex, r.Val, opts)
	case r.PrevExist == nil:
		return s.Set(p, r.Dir, r.Val, opts)
	case *r.PrevExist:
		return s.Update(p, r.Val, opts)
	}
	return s.Create(p, r.Dir, r.Val, false, opts)
}
