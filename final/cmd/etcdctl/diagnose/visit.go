package diagnose

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// A visit holds the state of the checks that are run against one endpoint. Each check, or step, is a
// method that adds its findings to the visit and reports whether the remaining steps should run.
type visit struct {
	cfg      clientv3.Config // the user's configuration, restricted to this endpoint
	reader   clientv3.Config // like cfg, but without credentials unless the member requires them
	endpoint string
	timeout  time.Duration

	findings []Finding

	// These are the member's responses. Each is nil until the step that requests it has succeeded.
	status  *clientv3.StatusResponse
	members []*pb.Member
	alarms  *pb.AlarmResponse
}

// add records a finding for this endpoint. It reports whether the remaining steps should run, which is
// the case unless the outcome is Failed.
func (v *visit) add(step string, outcome Outcome, seen, advice string) bool {
	f := Finding{Endpoint: v.endpoint, Step: step, Outcome: outcome, Seen: seen, Advice: advice}
	v.findings = append(v.findings, f)
	return outcome != Failed
}

func (v *visit) ok(step, format string, args ...any) bool {
	return v.add(step, OK, fmt.Sprintf(format, args...), "")
}

func (v *visit) fail(step string, err error) bool {
	return v.add(step, Failed, err.Error(), Advice(err))
}

func (v *visit) run(ctx context.Context) {
	// Signing in requires a majority of the members, so run as many steps as possible anonymously.
	v.reader = v.cfg
	v.reader.Username, v.reader.Password = "", ""

	steps := []func(context.Context) bool{
		v.configuration, v.connect, v.signIn, v.member, v.leader, v.quorum, v.askAlarms, v.machine,
	}
	for _, step := range steps {
		if !step(ctx) {
			return
		}
	}
}

// configuration records a finding that describes the client's TLS and user settings. The step fails if
// the client's certificate has expired or is not valid yet.
func (v *visit) configuration(context.Context) bool {
	var facts []string
	switch {
	case !v.secure():
		facts = append(facts, "no TLS")
	case v.cfg.TLS == nil || v.cfg.TLS.RootCAs == nil:
		facts = append(facts, "TLS with the system's authorities")
	default:
		facts = append(facts, "TLS")
	}

	if v.cfg.TLS != nil && len(v.cfg.TLS.Certificates) > 0 {
		cert, err := x509.ParseCertificate(v.cfg.TLS.Certificates[0].Certificate[0])
		if err != nil {
			return v.fail("configuration", err)
		}
		now := time.Now()
		if now.After(cert.NotAfter) || now.Before(cert.NotBefore) {
			seen := fmt.Sprintf("the client's certificate (%s) is valid only from %s to %s",
				cert.Subject, formatTime(cert.NotBefore), formatTime(cert.NotAfter))
			return v.add("configuration", Failed, seen, "issue a new one for --cert and --key")
		}
		facts = append(facts, fmt.Sprintf("certificate of %s", cert.Subject))
	}

	if v.cfg.Username != "" {
		facts = append(facts, "user "+v.cfg.Username)
	}
	return v.ok("configuration", "%s", strings.Join(facts, ", "))
}

// secure reports whether the client uses TLS for this endpoint.
func (v *visit) secure() bool {
	if strings.HasPrefix(v.endpoint, "http:") {
		return false // the scheme takes precedence over any certificates
	}
	return v.cfg.TLS != nil || strings.HasPrefix(v.endpoint, "https:") || strings.HasPrefix(v.endpoint, "unixs:")
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }

// withTimeout returns a context that expires after the visit's timeout, or never if the timeout is 0.
func (v *visit) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if v.timeout == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, v.timeout)
}

// A request makes one call to the cluster.
type request func(context.Context, *clientv3.Client) error

// ask creates a client from cfg and uses it to make one request. The timeout in v covers both the
// request and the creation of the client, which includes signing in.
func (v *visit) ask(ctx context.Context, cfg clientv3.Config, call request) error {
	ctx, cancel := v.withTimeout(ctx)
	defer cancel()

	cfg.Context = ctx
	client, err := clientv3.New(cfg)
	if err != nil {
		return err
	}
	defer client.Close()
	return call(ctx, client)
}

func (v *visit) readStatus(ctx context.Context, client *clientv3.Client) (err error) {
	v.status, err = client.Status(ctx, v.endpoint)
	return err
}

// connect tests the connection by requesting the member's status, which works even without a leader.
// This one request covers every step from name resolution to gRPC, because the client's error says
// which step failed. If the member rejects the request because no user has signed in, the connection
// still counts as working.
func (v *visit) connect(ctx context.Context) bool {
	begin := time.Now()
	once := v.reader
	once.ExplainErrors = true
	once.DisableRetry = true // report the first failure instead of retrying until the timeout
	err := v.ask(ctx, once, v.readStatus)

	reached := clientv3.StepCall
	var unanswered *clientv3.UnansweredError
	if errors.As(err, &unanswered) {
		reached = unanswered.Endpoints[0].Step
	}
	for step := clientv3.StepResolve; step < reached; step++ {
		if v.hasStep(step) {
			v.ok(step.String(), "")
		}
	}

	switch {
	case unanswered != nil:
		failure := unanswered.Endpoints[0]
		seen, advice := v.identify(ctx, failure)
		return v.add(reached.String(), Failed, seen, advice)
	case err != nil && !errors.Is(err, rpctypes.ErrUserEmpty):
		return v.fail(reached.String(), err)
	}
	return v.ok(reached.String(), "answered after %s", time.Since(begin).Round(100*time.Microsecond))
}

// signIn requests the member's status again, this time as the configured user. It does nothing if the
// earlier, anonymous request for the status succeeded.
func (v *visit) signIn(ctx context.Context) bool {
	if v.status != nil {
		return true
	}
	v.reader = v.cfg

	err := v.ask(ctx, v.reader, v.readStatus)
	switch {
	case err == nil:
		return true
	case errors.Is(err, context.DeadlineExceeded):
		return v.add("quorum", Failed, "no majority has confirmed the sign-in", startMajority)
	case errors.Is(err, rpctypes.ErrNotSupportedForLearner):
		v.add("sign-in", Warning, "a learner cannot sign in users", "etcdctl endpoint status --cluster")
	case errors.Is(err, rpctypes.ErrPermissionDenied):
		v.add("sign-in", Warning, "this version of etcd shows its status only to root", "--user=root")
	default:
		v.fail("sign-in", err)
	}
	return false
}

// hasStep reports whether a step applies to this endpoint. For example, an IP address does not need
// name resolution.
func (v *visit) hasStep(step clientv3.Step) bool {
	switch step {
	case clientv3.StepResolve:
		host, _, _ := net.SplitHostPort(v.address())
		return host != "" && net.ParseIP(host) == nil
	case clientv3.StepTLS:
		return v.secure()
	}
	return true
}

// address returns the endpoint without its scheme.
func (v *visit) address() string {
	_, address, found := strings.Cut(v.endpoint, "://")
	if !found {
		return v.endpoint
	}
	return strings.TrimSuffix(address, "/")
}

// member finds out which member responded, and checks that the endpoint is that member's client port
// and not its peer port. The mistake could otherwise go unnoticed, because etcd 3.4 also serves clients
// on its peer port unless --peer-client-cert-auth is set.
func (v *visit) member(ctx context.Context) bool {
	if v.status.IsLearner { // a learner refuses to list the members
		return v.ok("member", "%x, a learner, etcd %s", v.status.Header.MemberId, v.status.Version)
	}

	err := v.ask(ctx, v.reader, func(ctx context.Context, client *clientv3.Client) error {
		list, err := client.MemberList(ctx, clientv3.WithSerializable()) // does not need a majority
		if err == nil {
			v.members = list.Members
		}
		return err
	})

	name := fmt.Sprintf("%x", v.status.Header.MemberId)
	for _, m := range v.members {
		if m.ID == v.status.Header.MemberId && m.Name != "" {
			name = m.Name
		}
		if hasAddress(m.PeerURLs, v.address()) && !hasAddress(m.ClientURLs, v.address()) {
			seen := "this is the peer port of " + m.Name
			return v.add("member", Failed, seen, endpointsFlag(m.ClientURLs))
		}
	}

	// If the request failed for lack of a majority, let the leader and quorum steps report that.
	if err != nil && !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, rpctypes.ErrNoLeader) {
		return v.fail("member", err)
	}
	return v.ok("member", "%s, etcd %s, database of %d KiB", name, v.status.Version, v.status.DbSize/1024)
}

// hasAddress reports whether any of urls has the given host and port.
func hasAddress(urls []string, address string) bool {
	for _, u := range urls {
		if strings.HasSuffix(u, "://"+address) {
			return true
		}
	}
	return false
}

func endpointsFlag(urls []string) string { return "--endpoints=" + strings.Join(urls, ",") }

// leader checks that the member knows of a leader.
func (v *visit) leader(context.Context) bool {
	if v.status.Leader == 0 {
		return v.fail("leader", rpctypes.ErrNoLeader)
	}
	for _, m := range v.members {
		if m.ID == v.status.Leader {
			return v.ok("leader", "%s, term %d", m.Name, v.status.RaftTerm)
		}
	}
	return v.ok("leader", "%x, term %d", v.status.Leader, v.status.RaftTerm)
}

// quorum signs in and makes a linearizable read, which succeeds only if the cluster has a majority.
// A permission error counts as success, because the server checks permissions only after the
// majority has confirmed the read.
func (v *visit) quorum(ctx context.Context) bool {
	if v.status.IsLearner {
		return true // a learner does not serve linearizable reads
	}

	begin := time.Now()
	err := v.ask(ctx, v.cfg, func(ctx context.Context, client *clientv3.Client) error {
		if v.cfg.Username != "" {
			v.ok("sign-in", "as %s", v.cfg.Username)
		}
		_, err := client.Get(ctx, "health")
		return err
	})

	switch {
	case errors.Is(err, rpctypes.ErrAuthFailed), errors.Is(err, rpctypes.ErrUserEmpty):
		return v.fail("sign-in", err)
	case errors.Is(err, context.DeadlineExceeded):
		return v.add("quorum", Failed, "no majority has confirmed a read within "+v.timeout.String(), startMajority)
	case err != nil && !errors.Is(err, rpctypes.ErrPermissionDenied):
		return v.fail("quorum", err)
	}
	return v.ok("quorum", "a majority confirmed a read after %s", time.Since(begin).Round(100*time.Microsecond))
}

// askAlarms fetches the list of alarms and saves it for [compareMembers] to report. It runs after the
// quorum has been checked, because etcd 3.4 needs a majority to list alarms.
func (v *visit) askAlarms(ctx context.Context) bool {
	if v.status.IsLearner {
		return true
	}

	err := v.ask(ctx, v.reader, func(ctx context.Context, client *clientv3.Client) error {
		list, err := client.AlarmList(ctx)
		v.alarms = (*pb.AlarmResponse)(list)
		return err
	})
	if err != nil {
		return v.fail("alarms", err)
	}
	return true
}
