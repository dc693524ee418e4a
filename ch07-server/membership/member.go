package membership

import (
	"cmp"
	"context"
	"crypto/sha1"
	"encoding/binary"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch04-rafthttp/transport"
)

// RaftAttributes are the properties of a member that Raft and the peers need.
type RaftAttributes struct {
	// PeerURLs is the sorted list of URLs at which the other members can reach this one.
	PeerURLs []string `json:"peerURLs"`

	// IsLearner is true if the member receives the log but does not vote.
	IsLearner bool `json:"isLearner,omitempty"`
}

// Attributes are the properties that a member publishes each time it starts.
type Attributes struct {
	Name       string   `json:"name,omitempty"`
	ClientURLs []string `json:"clientURLs,omitempty"`
}

// A Member is one member of the cluster. Its JSON encoding is used in configuration changes, in the
// members bucket and in the response to /members, so the order of its fields must not change.
type Member struct {
	ID ids.ID `json:"id"`
	RaftAttributes
	Attributes
}

// NewMember returns a voting member whose ID is a hash of its peer URLs, the token and the time at
// which it was added. The name is not part of the hash.
//
// For the founding members of a cluster, pass the cluster token and a nil time, so that they all
// compute the same IDs. For a member that is added later, pass an empty token and the time of the
// request, so that a member that reuses the address of a removed one gets a new ID.
func NewMember(name string, peerURLs []string, token string, added *time.Time) *Member {
	urls := slices.Sorted(slices.Values(peerURLs))
	return &Member{
		ID:             computeMemberID(urls, token, added),
		RaftAttributes: RaftAttributes{PeerURLs: urls},
		Attributes:     Attributes{Name: name},
	}
}

// NewLearner is like NewMember, but returns a learner.
func NewLearner(name string, peerURLs []string, token string, added *time.Time) *Member {
	m := NewMember(name, peerURLs, token, added)
	m.IsLearner = true
	return m
}

// computeMemberID returns the first 8 bytes of the SHA-1 hash of the sorted URLs, the token and, if
// added is not nil, the time at which the member was added, in decimal Unix seconds.
func computeMemberID(sortedURLs []string, token string, added *time.Time) ids.ID {
	text := strings.Join(sortedURLs, "") + token
	if added != nil {
		text += strconv.FormatInt(added.Unix(), 10)
	}
	sum := sha1.Sum([]byte(text))
	return ids.ID(binary.BigEndian.Uint64(sum[:]))
}

// genID returns the ID for a new cluster, which is the first 8 bytes of the SHA-1 hash of its
// founding members' IDs in ascending order. The cluster keeps that ID when its members change.
func genID(members []ids.ID) ids.ID {
	var text []byte
	for _, id := range slices.Sorted(slices.Values(members)) {
		text = binary.BigEndian.AppendUint64(text, uint64(id))
	}
	sum := sha1.Sum(text)
	return ids.ID(binary.BigEndian.Uint64(sum[:]))
}

// IsStarted reports whether the member has ever published its attributes.
func (m *Member) IsStarted() bool { return m.Name != "" }

// Clone returns a deep copy of m, or nil if m is nil.
func (m *Member) Clone() *Member {
	if m == nil {
		return nil
	}
	c := *m
	c.PeerURLs = slices.Clone(m.PeerURLs)
	c.ClientURLs = slices.Clone(m.ClientURLs)
	return &c
}

// ParseURL parses a URL at which a member serves clients. It accepts everything that
// [transport.ParsePeerURL] does. Unlike etcd 3.4, it also accepts a unix or unixs URL with a path.
func ParseURL(s string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSpace(s))
	if err != nil || u.Scheme != "unix" && u.Scheme != "unixs" {
		return transport.ParsePeerURL(s)
	}
	if u.Host+u.Path == "" {
		return nil, fmt.Errorf("URL names no socket file: %s", s)
	}
	return u, nil
}

// ParsePeerURLs validates one member's peer URLs and returns them sorted, which is the form used to
// compute the member's ID.
func ParsePeerURLs(urls []string) ([]string, error) {
	var out []string
	for _, s := range urls {
		u, err := transport.ParsePeerURL(s)
		if err != nil {
			return nil, err
		}
		out = append(out, u.String())
	}
	slices.Sort(out)
	return out, nil
}

// ResolveTimeout limits the total time spent resolving the host names in peer URLs at startup.
const ResolveTimeout = 10 * time.Second

// SameURLs reports whether two lists contain the same URLs, either as written or after resolving
// their host names. For example, http://m1:2380 can match http://10.0.0.1:2380. A name that has not
// been resolved by the time ctx is done is compared as written.
//
// If the lists differ, the error is that of a lookup that has failed, or nil if none has.
func SameURLs(ctx context.Context, a, b []string) (bool, error) {
	a, b = slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b))
	if len(a) != len(b) {
		return false, nil
	}
	if slices.Equal(a, b) {
		return true, nil
	}

	a, errA := resolveAll(ctx, a)
	b, errB := resolveAll(ctx, b)
	if slices.Equal(a, b) {
		return true, nil
	}
	return false, cmp.Or(errA, errB)
}

func resolveAll(ctx context.Context, urls []string) (out []string, failed error) {
	for _, text := range urls {
		if u, err := url.Parse(text); err == nil && (u.Scheme == "http" || u.Scheme == "https") {
			address, err := resolve(ctx, u.Hostname())
			failed = cmp.Or(failed, err)
			u.Host = net.JoinHostPort(address, u.Port())
			text = u.String()
		}
		out = append(out, text)
	}
	slices.Sort(out)
	return out, failed
}

// resolve returns the first address of host, preferring IPv4 as etcd does. If the lookup fails, it
// returns host unchanged, along with the error.
func resolve(ctx context.Context, host string) (string, error) {
	if ctx.Err() != nil { // the resolver would start a background lookup regardless
		return host, nil
	}
	all, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil || len(all) == 0 {
		return host, err
	}
	if i := slices.IndexFunc(all, func(a net.IPAddr) bool { return a.IP.To4() != nil }); i >= 0 {
		return all[i].String(), nil
	}
	return all[0].String(), nil
}
