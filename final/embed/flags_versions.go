package embed

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
)

// noLongerExperimental are the flags that were called --experimental-… in earlier versions; both
// names work.
var noLongerExperimental = map[string]bool{
	"backend-bbolt-freelist-type":          true,
	"bootstrap-defrag-threshold-megabytes": true,
	"compact-hash-check-time":              true,
	"compaction-batch-limit":               true,
	"compaction-sleep-interval":            true,
	"corrupt-check-time":                   true,
	"distributed-tracing-address":          true,
	"distributed-tracing-instance-id":      true,
	"distributed-tracing-sampling-rate":    true,
	"distributed-tracing-service-name":     true,
	"downgrade-check-time":                 true,
	"enable-distributed-tracing":           true,
	"memory-mlock":                         true,
	"peer-skip-client-san-verification":    true,
	"snapshot-catchup-entries":             true,
	"warning-apply-duration":               true,
	"warning-unary-request-duration":       true,
	"watch-progress-notify-interval":       true,
}

// currentName returns the latest name of a flag, so that each flag is declared once.
func currentName(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	if rest, old := strings.CutPrefix(name, "experimental-"); old && noLongerExperimental[rest] {
		return pflag.NormalizedName(rest)
	}
	if name == "log-output" {
		return "log-outputs"
	}
	return pflag.NormalizedName(name)
}

// featureGates is the flag --feature-gates of etcd 3.6, NAME=true,NAME=false,…: it replaces several
// experimental flags.
type featureGates struct {
	switches map[string]*bool  // features that can be on or off
	fixed    map[string]bool   // features that are always on or always off
	given    map[string]string // the given gates, for String
}

func declareFeatureGates(fs *pflag.FlagSet, c *Config) {
	fs.Var(&featureGates{
		switches: map[string]*bool{
			"InitialCorruptCheck":    &c.InitialCorruptCheck,
			"CompactHashCheck":       &c.CompactHashCheckEnabled,
			"LeaseCheckpoint":        &c.ExperimentalEnableLeaseCheckpoint,
			"LeaseCheckpointPersist": &c.ExperimentalEnableLeaseCheckpointPersist,
		},
		fixed: map[string]bool{
			"StopGRPCServiceOnDefrag":      false,
			"TxnModeWriteWithSharedBuffer": true,
			"SetMemberLocalAddr":           false,
			"FastLeaseKeepAlive":           true,
			"PriorityRequest":              false,
		},
		given: map[string]string{},
	}, "feature-gates", "turn experimental features on or off, as NAME=true,…: "+
		"InitialCorruptCheck, CompactHashCheck, LeaseCheckpoint, LeaseCheckpointPersist")
}

// Set implements pflag.Value.
func (g *featureGates) Set(s string) error {
	for _, part := range strings.Split(s, ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		on, err := strconv.ParseBool(value)
		if err != nil {
			return fmt.Errorf("%q: the form is NAME=true or NAME=false", part)
		}
		if err := g.set(name, on); err != nil {
			return err
		}
		g.given[name] = name + "=" + value
	}
	return nil
}

func (g *featureGates) set(name string, on bool) error {
	if target := g.switches[name]; target != nil {
		*target = on
		return nil
	}
	fixed, known := g.fixed[name]
	switch {
	case !known:
		return errors.New("unrecognized feature gate: " + name)
	case fixed != on:
		return fmt.Errorf("%s is always %t in this server", name, fixed)
	}
	return nil
}

func (g *featureGates) String() string {
	return strings.Join(slices.Sorted(maps.Values(g.given)), ",")
}

// Type implements pflag.Value.
func (*featureGates) Type() string { return "gates" }

// unsupported are flags of other versions of etcd that this server does not support, with their
// defaults and an alternative. The default is accepted; any other value is refused, because
// ignoring it could surprise the operator more than a server that does not start.
var unsupported = []struct{ name, value, instead string }{
	{"discovery", "", nameMembers}, {"discovery-srv", "", nameMembers}, {"discovery-srv-name", "", nameMembers},
	{"discovery-token", "", nameMembers}, {"discovery-endpoints", "", nameMembers},

	{"ca-file", "", "use --trusted-ca-file"},
	{"peer-ca-file", "", "use --peer-trusted-ca-file"},
	{"experimental-stop-grpc-service-on-defrag", "false", "a member keeps serving during a defragmentation"},
	{"proxy", "off", "point clients directly at the members"},
	{"experimental-enable-v2v3", "", "--enable-v2 serves the v2 API from its own store"},
	{"next-cluster-version-compatible", "false", "import a newer cluster's keys with etcdctl snapshot restore"},
	{"max-learners", "1", "etcd 3.4 members allow at most one learner"},

	{"enable-log-rotation", "false", "use logrotate with copytruncate on the files in --log-outputs"},
	{"enable-distributed-tracing", "false", "--warning-unary-request-duration logs slow calls"},
	{"experimental-set-member-localaddr", "false", "the machine's routing table picks the local address"},
	{"memory-mlock", "false", "prevent swapping with MemorySwapMax=0 in the systemd unit"},
	{"socket-reuse-port", "false", "stop the process that is using the port"},
	{"raft-read-timeout", "5s", "etcd 3.4 members rely on 5s"},
	{"raft-write-timeout", "5s", "etcd 3.4 members rely on 5s"},
}

const nameMembers = "name the members in --initial-cluster"

// ignored are flags without an effect: etcd ignores the first ones too, and the others describe
// what this server always does. A value has to follow =, as with all boolean flags.
var ignored = []string{
	"cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "config", "force",
	"max-result-buffer", "max-retry-attempts", "peer-heartbeat-interval", "peer-election-timeout",
	"retry-interval", "snapshot", "v", "vv",
	"experimental-txn-mode-write-with-shared-buffer", "socket-reuse-address",
	"discovery-insecure-transport", "discovery-insecure-skip-tls-verify",
}

// ignoredWithValue are flags that configure unsupported features, and need a value.
var ignoredWithValue = []string{
	"discovery-fallback", "discovery-proxy", "discovery-dial-timeout", "discovery-request-timeout",
	"discovery-keepalive-time", "discovery-keepalive-timeout", "discovery-cert", "discovery-key",
	"discovery-cacert", "discovery-user", "discovery-password",
	"proxy-failure-wait", "proxy-refresh-interval", "proxy-dial-timeout", "proxy-write-timeout", "proxy-read-timeout",
	"distributed-tracing-address", "distributed-tracing-instance-id", "distributed-tracing-sampling-rate",
	"distributed-tracing-service-name", "log-rotation-config-json",
	"client-cert-file", "client-key-file", // the JSON gateway needs no certificate for its own server
	"downgrade-check-time", "v2-deprecation", "log-package-levels",
}

func declareUnsupported(fs *pflag.FlagSet) {
	for _, f := range unsupported {
		fs.String(f.name, f.value, "")
		hide(fs, f.name)
		if f.value == "false" {
			fs.Lookup(f.name).NoOptDefVal = "true"
		}
	}
	for _, name := range ignored {
		fs.String(name, "", "")
		hide(fs, name)
		fs.Lookup(name).NoOptDefVal = "true"
	}
	for _, name := range ignoredWithValue {
		fs.String(name, "", "")
		hide(fs, name)
	}
}

func hide(fs *pflag.FlagSet, name string) { fs.Lookup(name).Hidden = true }

// RefuseUnsupported returns an error that names all refused flags, without their values, which may
// be secret.
func RefuseUnsupported(fs *pflag.FlagSet, warn func(string)) error {
	var refused, unused []string
	for _, f := range unsupported {
		if fs.Lookup(f.name).Value.String() != f.value {
			refused = append(refused, "--"+f.name+" ("+f.instead+")")
		}
	}
	for _, name := range slices.Concat(ignored, ignoredWithValue) {
		if fs.Changed(name) {
			unused = append(unused, "--"+name)
		}
	}
	if len(unused) > 0 {
		warn("these flags have no effect here: " + strings.Join(unused, ", "))
	}
	if len(refused) > 0 {
		return errors.New("not built here: " + strings.Join(refused, ", ") + "; remove these flags")
	}
	return nil
}
