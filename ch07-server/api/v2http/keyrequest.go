package v2http

import (
	"math"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/v2store"
	"insideetcd/ch07-server/membership"
)

// A keyRequest is a parsed request to /v2/keys.
type keyRequest struct {
	pb.Request
	noValueOnSuccess bool // whether to leave the node out of the response to a write
}

// key returns the key as the client knows it, without the /1 prefix.
func (q *keyRequest) key() string {
	return "/" + strings.TrimPrefix(q.Path[len(membership.StoreKeysPrefix):], "/")
}

// parseKeyRequest converts the path and form values of r into a keyRequest. The caller must have
// called r.ParseForm. A TTL is converted into an expiration time relative to now. If several
// parameters are invalid, the error is for the one that etcd 3.4 checks first.
func parseKeyRequest(r *http.Request, now time.Time) (*keyRequest, *v2store.Error) {
	f := form{values: r.Form}
	q := &keyRequest{}
	q.Method = r.Method
	q.Path = path.Join(membership.StoreKeysPrefix, r.URL.Path[len(keysPrefix):])

	q.PrevIndex = f.number("prevIndex")
	q.Since = f.number("waitIndex")
	q.Recursive = f.boolean("recursive")
	q.Sorted = f.boolean("sorted")
	q.Wait = f.boolean("wait")
	q.Dir = f.boolean("dir")
	q.Quorum = f.boolean("quorum")
	q.Stream = f.boolean("stream")
	if q.Wait && r.Method != http.MethodGet {
		f.refuse(v2store.EcodeInvalidField, `"wait" can only be used with GET requests`)
	}

	q.Val = f.values.Get("value")
	q.PrevValue = f.values.Get("prevValue")
	if f.values.Has("prevValue") && q.PrevValue == "" {
		f.refuse(v2store.EcodePrevValueRequired, `"prevValue" cannot be empty`)
	}
	q.noValueOnSuccess = f.boolean("noValueOnSuccess")

	ttl := f.ttl()
	q.PrevExist = f.choice("prevExist")
	q.Refresh = f.choice("refresh")
	if q.Refresh != nil && *q.Refresh {
		if q.Val != "" {
			f.refuse(v2store.EcodeRefreshValue, "A value was provided on a refresh")
		}
		if ttl == nil {
			f.refuse(v2store.EcodeRefreshTTLRequired, "No TTL value set")
		}
	}
	if f.err != nil {
		return nil, f.err
	}

	if ttl != nil {
		q.Expiration = expiration(now, *ttl)
	}
	if q.Quorum && r.Method == http.MethodGet {
		q.Method = "QGET"
	}
	return q, nil
}

// expiration returns the time ttlSeconds after now, in Unix nanoseconds. An int64 cannot represent
// times after the year 2262, so for such a time the result is 0, which means that the key never
// expires. (In etcd 3.4 the number overflows instead, so that a key with a TTL of about 584 years can
// expire within seconds.)
func expiration(now time.Time, ttlSeconds uint64) int64 {
	if ttlSeconds > uint64(math.MaxInt64-now.UnixNano())/uint64(time.Second) {
		return 0
	}
	return now.Add(time.Duration(ttlSeconds) * time.Second).UnixNano()
}

// A form parses request parameters one at a time, and remembers the first error.
type form struct {
	values url.Values
	err    *v2store.Error
}

func (f *form) refuse(code int, cause string) {
	if f.err == nil {
		f.err = v2store.NewError(code, cause, 0)
	}
}

// number returns the value of a numeric parameter, or 0 if it is missing.
func (f *form) number(name string) uint64 {
	if !f.values.Has(name) {
		return 0
	}
	n, err := strconv.ParseUint(f.values.Get(name), 10, 64)
	if err != nil {
		f.refuse(v2store.EcodeIndexNaN, `invalid value for "`+name+`"`)
	}
	return n
}

// boolean returns the value of a boolean parameter, or false if it is missing.
func (f *form) boolean(name string) bool {
	if !f.values.Has(name) {
		return false
	}
	b, err := strconv.ParseBool(f.values.Get(name))
	if err != nil {
		f.refuse(v2store.EcodeInvalidField, `invalid value for "`+name+`"`)
	}
	return b
}

// choice returns the value of a boolean parameter, or nil if it is missing.
func (f *form) choice(name string) *bool {
	if !f.values.Has(name) {
		return nil
	}
	b, err := strconv.ParseBool(f.values.Get(name))
	if err != nil {
		f.refuse(v2store.EcodeInvalidField, "invalid value for "+name)
	}
	return &b
}

// ttl returns the TTL in seconds, or nil if it is missing or empty.
func (f *form) ttl() *uint64 {
	text := f.values.Get("ttl")
	if text == "" {
		return nil
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		f.refuse(v2store.EcodeTTLNaN, `invalid value for "ttl"`)
	}
	return &n
}
