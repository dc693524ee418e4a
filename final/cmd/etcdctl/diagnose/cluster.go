package diagnose

import (
	"fmt"
	"slices"
	"strings"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
)

// compareMembers looks for problems with the cluster as a whole, using the responses collected from
// each endpoint (see [visit]). It returns nil if no member responded.
func compareMembers(visits []*visit) Report {
	var answered []*visit
	for _, v := range visits {
		if v.status != nil {
			answered = append(answered, v)
		}
	}
	if len(answered) == 0 {
		return nil
	}

	all := Report{oneCluster(answered), versions(answered)}
	all = append(all, membersWithoutEndpoint(answered)...)
	return append(all, alarms(answered)...)
}

// oneCluster checks that all endpoints belong to the same cluster.
func oneCluster(visits []*visit) Finding {
	first := visits[0]
	want := first.status.Header.ClusterId
	for _, v := range visits[1:] {
		if got := v.status.Header.ClusterId; got != want {
			return Finding{
				Step:    "cluster",
				Outcome: Failed,
				Seen: fmt.Sprintf("%s and %s belong to different clusters (%x and %x)",
					first.endpoint, v.endpoint, want, got),
				Advice: "leave one of them out of --endpoints",
			}
		}
	}
	return Finding{Step: "cluster", Outcome: OK, Seen: fmt.Sprintf("%x", want)}
}

// versions lists the members' versions, and warns if they differ by more than a patch release.
func versions(visits []*visit) Finding {
	var all []string
	for _, v := range visits {
		all = append(all, v.status.Version)
	}
	slices.Sort(all)
	all = slices.Compact(all)

	f := Finding{Step: "versions", Outcome: OK, Seen: strings.Join(all, ", ")}
	if slices.ContainsFunc(all, func(version string) bool { return minor(version) != minor(all[0]) }) {
		f.Outcome = Warning
		f.Advice = "finish the upgrade: new features become available once every member supports them"
	}
	return f
}

// minor removes the patch number from a version, so that "3.4.23" becomes "3.4".
func minor(version string) string { return version[:max(0, strings.LastIndex(version, "."))] }

// membersWithoutEndpoint returns a warning for each member of the cluster that has never started, or
// that did not respond at any of the examined endpoints.
func membersWithoutEndpoint(visits []*visit) (all Report) {
	var members []*pb.Member
	for _, v := range visits {
		if len(v.members) > len(members) {
			members = v.members
		}
	}

	for _, m := range members {
		f := Finding{Step: "members", Outcome: Warning}
		reached := slices.ContainsFunc(visits, func(v *visit) bool { return v.status.Header.MemberId == m.ID })
		switch {
		case m.Name == "":
			f.Seen = fmt.Sprintf("%x (%s) was added but has never started", m.ID, strings.Join(m.PeerURLs, ","))
			f.Advice = fmt.Sprintf("start it with --initial-cluster-state=existing, or: etcdctl member remove %x", m.ID)
		case !reached:
			f.Seen = m.Name + " was not asked, or did not answer"
			f.Advice = endpointsFlag(m.ClientURLs)
		default:
			continue
		}
		all = append(all, f)
	}
	return all
}

// ExplainAlarm returns a description of an alarm, and the commands that fix its cause and clear it.
// Pass the cluster's newest revision, because the advice for NOSPACE is to compact up to that revision.
func ExplainAlarm(alarm *pb.AlarmMember, revision int64) (seen, advice string) {
	id := fmt.Sprintf("%x", alarm.MemberID)
	member := "member " + id
	findMember := ""
	if alarm.MemberID == 0 {
		// etcd 3.4 often raises an alarm without saying which member the alarm is about.
		id = "ID"
		member = "a member"
		findMember = "find the member whose hash differs: etcdctl endpoint hashkv --cluster; "
	}

	seen = fmt.Sprintf("%s of %s", alarm.Alarm, member)
	switch alarm.Alarm {
	case pb.AlarmType_NOSPACE:
		seen += ": its database has reached --quota-backend-bytes, so writes are rejected"
		advice = fmt.Sprintf("etcdctl compaction %d && etcdctl defrag --cluster && etcdctl alarm disarm", revision)
	case pb.AlarmType_CORRUPT:
		seen += ": its data differs from that of the other members"
		advice = findMember + "stop that member; etcdctl member remove " + id +
			"; add it again with an empty data directory; etcdctl alarm disarm"
	}
	return seen, advice
}

// alarms returns a finding for each active alarm, or a single OK finding if there are none. Alarms are
// replicated, so this function uses only the first endpoint that returned a list of alarms.
func alarms(visits []*visit) (all Report) {
	for _, v := range visits {
		if v.alarms == nil {
			continue
		}
		for _, alarm := range v.alarms.Alarms {
			seen, advice := ExplainAlarm(alarm, v.status.Header.Revision)
			all = append(all, Finding{Step: "alarms", Outcome: Failed, Seen: seen, Advice: advice})
		}
		if len(all) == 0 {
			all = append(all, Finding{Step: "alarms", Outcome: OK, Seen: "none"})
		}
		return all
	}
	return nil
}
