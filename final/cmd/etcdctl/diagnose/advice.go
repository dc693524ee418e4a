package diagnose

import (
	"crypto/x509"
	"errors"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// Advice returns the flag of etcdctl, or the command, that corrects an error of the client; "" if
// there is none.
func Advice(err error) string {
	for _, a := range advice {
		if errors.Is(err, a.err) {
			return a.says
		}
	}
	var failure *clientv3.EndpointError
	if !errors.As(err, &failure) {
		return ""
	}
	if says := adviceOnCertificates(failure.Err); says != "" {
		return says
	}
	silent := errors.Is(failure, clientv3.ErrSilent)
	switch {
	case failure.Step == clientv3.StepResolve:
		return "give the host by its address, or put its name into DNS or /etc/hosts"
	case failure.Step == clientv3.StepConnect && silent:
		return "check that the host is up, and that no firewall blocks this port"
	case failure.Step == clientv3.StepConnect:
		return "start the member, or correct its address: --endpoints=HOST:PORT (its --advertise-client-urls)"
	case failure.Step == clientv3.StepCall && silent:
		return "try again: the cluster may be electing a leader, or a large request may need a longer --command-timeout. " +
			"Otherwise a majority may be down, or the leader's disk is slow: etcdctl diagnose"
	case silent:
		// A member opens its port when it starts, but serves it only after it has reached a majority.
		// Until then, a client cannot tell it from a process that is paused.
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
		return "--cacert=FILE with the authority that has signed the server's certificate"
	case errors.As(err, &host):
		return "use a name that is in the certificate in --endpoints, or issue one for this name"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "issue a new certificate for the server's --cert-file, or correct the clock of this machine"
	}
	return ""
}

var startMajority = "start the other members: more than half of them have to run and reach each other"

var advice = []struct {
	err  error
	says string
}{
	{clientv3.ErrNoTLS, "--endpoints=http://HOST:PORT, without --cacert, --cert and --key"},
	{clientv3.ErrWantsTLS, "--endpoints=https://HOST:PORT --cacert=FILE"},
	{clientv3.ErrRefused, "--cert=FILE --key=FILE, valid, not revoked, and signed by an authority in the server's --trusted-ca-file; the server's log has the reason, as \"rejected connection\""},
	{clientv3.ErrNotHTTP2, "name the port for clients in --endpoints: 2379, unless the server's --listen-client-urls says otherwise"},

	{rpctypes.ErrNoLeader, startMajority},
	{rpctypes.ErrTimeout, startMajority},
	{rpctypes.ErrTimeoutDueToLeaderFail, "try again: the cluster has a new leader, or will have one soon"},
	{rpctypes.ErrTimeoutDueToConnectionLost, startMajority},
	{rpctypes.ErrUnhealthy, "members have to be connected for 5 s before the list of members changes: wait, or start those that are down"},
	{rpctypes.ErrNoSpace, "etcdctl compaction REVISION && etcdctl defrag --cluster && etcdctl alarm disarm (etcdctl diagnose prints the revision)"},
	{rpctypes.ErrUserEmpty, "authentication is on: --user=NAME"},
	{rpctypes.ErrAuthFailed, "--user=NAME with the right password; root sets a new one: etcdctl user passwd NAME"},
	{rpctypes.ErrRootUserNotExist, "etcdctl user add root, then try again"},
	{rpctypes.ErrUserNotFound, "list the users: etcdctl user list"},
	{rpctypes.ErrRoleNotFound, "list the roles: etcdctl role list"},
	{rpctypes.ErrMemberNotFound, "list the members: etcdctl member list"},
	{rpctypes.ErrLearnerNotReady, "it does not have enough of the leader's data yet: wait, and try again"},
	{rpctypes.ErrRequestTooLarge, "the server's --max-request-bytes limits a request; store large values elsewhere"},
	{rpctypes.ErrPermissionDenied, "root can grant it: etcdctl role grant-permission ROLE readwrite KEY"},
}
