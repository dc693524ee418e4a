package main

import (
	"crypto/x509"
	"errors"
	"regexp"
	"slices"

	"github.com/spf13/pflag"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// adviceOn suggests how to fix an error returned by the client, usually by naming an etcdctl flag or
// command. It returns "" if it has nothing to suggest.
func adviceOn(err error) string {
	_, isBatch := errors.AsType[batchError](err)
	switch {
	case isBatch && errors.Is(err, rpctypes.ErrTooManyOps):
		return "run make-mirror with --max-txn-ops=N, where N is the destination's --max-txn-ops"
	case isBatch && errors.Is(err, rpctypes.ErrRequestTooLarge):
		// The server also counts a header, which it adds to the request.
		return "run make-mirror with --max-request-bytes=N, where N is 1000 less than the destination's --max-request-bytes"
	}

	for _, known := range knownErrors {
		if !errors.Is(err, known.err) {
			continue
		}
		if errors.Is(err, clientv3.ErrClosed) {
			return "if there is a proxy, check its server; otherwise " + known.advice
		}
		return known.advice
	}

	if isV2Usage(err) {
		return "that belongs to the older v2 API → set ETCDCTL_API=2, if the server runs with --enable-v2, " +
			"or look for its v3 counterpart in etcdctl --help"
	}

	endpoint, ok := errors.AsType[*clientv3.EndpointError](err)
	if !ok {
		return ""
	}
	if advice := adviceOnCertificates(endpoint.Err); advice != "" {
		return advice
	}

	silent := errors.Is(endpoint, clientv3.ErrSilent)
	switch {
	case endpoint.Step == clientv3.StepResolve:
		return "use the host's IP address, or add its name to DNS or /etc/hosts"
	case endpoint.Step == clientv3.StepConnect && silent:
		return "check that the host is up, and that no firewall blocks this port"
	case endpoint.Step == clientv3.StepConnect:
		return "start the member, or correct its address: --endpoints=HOST:PORT (its --advertise-client-urls)"
	case endpoint.Step == clientv3.StepCall && silent:
		return "try again: the cluster may be electing a leader, or a large request may need a longer " +
			"--command-timeout. Otherwise a majority may be down, or the leader's disk is slow: " +
			"etcdctl endpoint status --cluster"
	case silent:
		// A starting member opens its port early, but serves requests only after it has contacted a
		// majority. Until then, a client cannot distinguish the member from a paused process.
		return "if the other members are down, it is waiting for a majority: start them. " +
			"Otherwise it is still starting, overloaded or paused: read its log, or kill -CONT PID"
	}
	return ""
}

func adviceOnCertificates(err error) string {
	var unknown x509.UnknownAuthorityError
	var host x509.HostnameError
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, &unknown):
		return "--cacert=FILE with the authority that signed the server's certificate"
	case errors.As(err, &host):
		return "in --endpoints, use a name that the certificate lists, or issue a certificate for this name"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "issue a new certificate for the server's --cert-file, or correct this machine's clock"
	}
	return ""
}

// isV2Usage reports whether err is about a command or flag that only the v2 client has. That client was the
// default until etcd 3.4, so older articles use it without saying so.
func isV2Usage(err error) bool {
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return slices.Contains(v2Flags, unknown.GetSpecifiedName())
	}
	return err != nil && v2Command.MatchString(err.Error()) // cobra has no type for this error
}

var (
	v2Flags = []string{
		"C", "o", "u", "ca-file", "cert-file", "endpoint", "forever", "key-file", "no-sync", "output", "peers",
		"quorum", "recursive", "username",
	}
	v2Command = regexp.MustCompile(
		`unknown command "(backup|cluster-health|exec-watch|ls|mk|mkdir|remove|rm|rmdir|set|setdir|update|updatedir)"`)
)

const startMajority = "start the other members: more than half of them must be running and able to reach each other"

// saveAndCompare is the advice for the CORRUPT alarm. It does not rely on the member that the alarm
// names. etcd 3.4 names nobody, and later versions can name a healthy follower if the damaged member is
// the leader. Replacing that follower would overwrite a good copy of the data with the leader's. Nor does
// it rely on a majority of hashes, because a follower may already have copied that leader.
const saveAndCompare = "a CORRUPT alarm may name a healthy member, or none → " +
	"stop the writers, and save every member's data. Then compare etcdctl endpoint hashkv --cluster --rev N, " +
	"and the keys that differ, because members with equal hashes may share the same damage. " +
	"See \"Inconsistent data\" in final/deploy/RUNBOOK.md"

// knownErrors holds the advice for errors that can be recognized with [errors.Is].
var knownErrors = []struct {
	err    error
	advice string
}{
	{clientv3.ErrNoTLS, "--endpoints=http://HOST:PORT, without --cacert, --cert and --key"},
	{clientv3.ErrWantsTLS, "--endpoints=https://HOST:PORT --cacert=FILE"},
	{clientv3.ErrRefused, "pass --cert=FILE --key=FILE with a certificate that is valid, not revoked, and signed by " +
		"an authority in the server's --trusted-ca-file; the server logs the reason as \"rejected connection\""},
	{clientv3.ErrServerCertificate, "check that the server's --cert-file and --key-file are readable and " +
		"belong together; the server logs the reason"},
	{clientv3.ErrNotHTTP2, "use the client port in --endpoints; it is 2379 unless the server's " +
		"--listen-client-urls changes it"},

	{rpctypes.ErrNoLeader, startMajority},
	{rpctypes.ErrTimeout, startMajority},
	{rpctypes.ErrTimeoutDueToLeaderFail, "try again: the cluster has a new leader, or will have one soon"},
	{rpctypes.ErrTimeoutDueToConnectionLost, startMajority},
	{rpctypes.ErrUnhealthy, "members must have been connected for 5 s before the membership can change: " +
		"wait, or start those that are down"},
	{rpctypes.ErrNoSpace, "etcdctl endpoint status prints the commands that free space and clear the alarm"},
	{rpctypes.ErrCorrupt, saveAndCompare},
	{rpctypes.ErrUserEmpty, "authentication is on: --user=NAME"},
	{rpctypes.ErrAuthFailed, "check the password for --user=NAME; root can set a new one: etcdctl user passwd NAME"},
	{rpctypes.ErrRootUserNotExist, "etcdctl user add root, then try again"},
	{rpctypes.ErrUserNotFound, "list the users: etcdctl user list"},
	{rpctypes.ErrRoleNotFound, "list the roles: etcdctl role list"},
	{rpctypes.ErrMemberNotFound, "list the members: etcdctl member list"},
	{rpctypes.ErrMemberLearnerNotReady, "the learner has not caught up with the leader yet: wait, and try again"},
	{rpctypes.ErrRequestTooLarge, "the request exceeds the server's --max-request-bytes; store large values elsewhere"},
	{rpctypes.ErrPermissionDenied, "for keys, root can run etcdctl role grant-permission ROLE readwrite KEY, " +
		"with the request's --prefix, --from-key or range end (granting only read or write replaces the other); " +
		"administration and maintenance need the root role"},
}
