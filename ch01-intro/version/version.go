// Package version holds the version numbers that a member reports, and compares versions.
//
// Three versions matter in a cluster. Each server reports its server version, which tells clients
// what features the server has. The cluster version is the lowest minor version among the members,
// and every member must support that version. Each member also reports the minimum cluster version
// that it can work with.
//
// This server is compatible with etcd 3.4, so it presents itself to peers and clients as the last
// 3.4 release, and reports its own version separately. With --emulated-etcd-version, an operator
// can make the server report a different version to clients.
package version

import (
	"fmt"
	"strconv"
	"strings"
)

const (
	// Compatible is the etcd version that this server reports to peers and clients.
	Compatible = "3.4.45"
	// Own is the version of this project.
	Own = "0.1.0"
	// Cluster is the cluster version that a cluster of this project's servers agrees on.
	Cluster = "3.4.0"
	// MinCluster is the lowest cluster version that this server can join.
	MinCluster = "3.0.0"
	// TooNew is the first version of etcd that cannot share a cluster with this server, or with etcd 3.4.
	// As soon as such a member starts, it proposes an entry that 3.4 does not know.
	TooNew = "3.6.0"
)

// A Version is a parsed version number.
type Version struct {
	Major, Minor, Patch int
}

// Parse parses a version of the form "MAJOR.MINOR.PATCH". It ignores a pre-release or build suffix,
// such as "-rc.1" or "+git", because only the numbers matter for compatibility.
func Parse(s string) (Version, error) {
	core, _, _ := strings.Cut(s, "+")
	core, _, _ = strings.Cut(core, "-")
	parts := strings.Split(core, ".")
	if len(parts) != 3 {
		return Version{}, fmt.Errorf("version %q: want MAJOR.MINOR.PATCH, such as %s", s, Compatible)
	}

	var numbers [3]int
	for i, part := range parts {
		n, err := strconv.ParseUint(part, 10, 31)
		if err != nil {
			return Version{}, fmt.Errorf("version %q: %q is not a number; want MAJOR.MINOR.PATCH, such as %s",
				s, part, Compatible)
		}
		numbers[i] = int(n)
	}
	return Version{Major: numbers[0], Minor: numbers[1], Patch: numbers[2]}, nil
}

// MustParse is like [Parse], but panics if s is malformed. It is intended for constants.
func MustParse(s string) Version {
	v, err := Parse(s)
	if err != nil {
		panic(err)
	}
	return v
}

// String returns "MAJOR.MINOR.PATCH".
func (v Version) String() string { return fmt.Sprintf("%d.%d.%d", v.Major, v.Minor, v.Patch) }

// Less reports whether v is an earlier version than o.
func (v Version) Less(o Version) bool {
	if v.Major != o.Major {
		return v.Major < o.Major
	}
	if v.Minor != o.Minor {
		return v.Minor < o.Minor
	}
	return v.Patch < o.Patch
}

// MajorMinor returns "MAJOR.MINOR". Patch releases never change formats or protocols.
func (v Version) MajorMinor() string { return fmt.Sprintf("%d.%d", v.Major, v.Minor) }
