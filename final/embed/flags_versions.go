package embed

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

// noLongerExperimental lists the flags that had the prefix "experimental-" in earlier versions of etcd.
// They are accepted with or without that prefix.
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

// currentName maps an old flag name to the current one, so that each flag has to be declared only once.
func currentName(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	if rest, old := strings.CutPrefix(name, "experimental-"); old && noLongerExperimental[rest] {
		return pflag.NormalizedName(rest)
	}
	if name == "log-output" {
		return "log-outputs"
	}
	return pflag.NormalizedName(name)
}

// featureGates implements etcd 3.6's --feature-gates flag, which replaces several experimental flags. Its
// value has the form NAME=true,NAME=false,….
type featureGates struct {
	switches map[string]*bool  // features that can be on or off
	fixed    map[string]bool   // features that are always on or always off
	given    map[string]string // the NAME=VALUE text for each gate that was set
}

func declareFeatureGates(fs *pflag.FlagSet, c *Config) {
	fs.Var(&featureGates{
		switches: map[string]*bool{
			"InitialCorruptCheck":    &c.ExperimentalInitialCorruptCheck,
			"CompactHashCheck":       &c.ExperimentalCompactHashCheckEnabled,
			"LeaseCheckpoint":        &c.ExperimentalEnableLeaseCheckpoint,
			"LeaseCheckpointPersist": &c.ExperimentalEnableLeaseCheckpointPersist,
		},
		fixed: map[string]bool{
			"StopGRPCServiceOnDefrag":      false,
			"TxnModeWriteWithSharedBuffer": true,
			"SetMemberLocalAddr":           false,
			"FastLeaseKeepAlive":           true,
			"PriorityRequest":              false,
			"AllAlpha":                     false,
			"AllBeta":                      true,
		},
		given: map[string]string{},
	}, "feature-gates", "turn experimental features on or off, as NAME=true,…: "+
		"InitialCorruptCheck, CompactHashCheck, LeaseCheckpoint, LeaseCheckpointPersist")
}

// Set implements pflag.Value.
func (g *featureGates) Set(s string) error {
	for part := range strings.SplitSeq(strings.ReplaceAll(s, " ", ""), ",") {
		if part == "" {
			continue
		}
		name, value, _ := strings.Cut(part, "=")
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

// unsupported lists etcd flags that this server does not implement, each with its default value and a hint
// about what to do instead. Setting one of these flags to anything but its default is an error. Refusing
// to start is less surprising to an operator than silently ignoring the setting.
var unsupported = []struct{ name, value, instead string }{
	{"discovery", "", nameMembers},
	{"discovery-srv", "", nameMembers},
	{"discovery-srv-name", "", nameMembers},
	{"discovery-token", "", nameMembers},
	{"discovery-endpoints", "", nameMembers},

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

// ignored lists flags that are accepted but have no effect. Either etcd ignores them too, or they make no
// difference to this server. They are parsed like boolean flags, so a value must be attached with "=".
var ignored = []string{
	"cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "config", "force",
	"max-result-buffer", "max-retry-attempts", "peer-heartbeat-interval", "peer-election-timeout",
	"retry-interval", "snapshot", "v", "vv",
	"experimental-txn-mode-write-with-shared-buffer", "socket-reuse-address",
	"discovery-insecure-transport", "discovery-insecure-skip-tls-verify",
}

// ignoredWithValue lists flags that require a value, and that are accepted but have no effect. Most of
// them tune a feature that this server does not have.
var ignoredWithValue = []string{
	"discovery-fallback", "discovery-proxy", "discovery-dial-timeout", "discovery-request-timeout",
	"discovery-keepalive-time", "discovery-keepalive-timeout", "discovery-cert", "discovery-key",
	"discovery-cacert", "discovery-user", "discovery-password",
	"proxy-failure-wait", "proxy-refresh-interval", "proxy-dial-timeout", "proxy-write-timeout", "proxy-read-timeout",
	"distributed-tracing-address", "distributed-tracing-instance-id", "distributed-tracing-sampling-rate",
	"distributed-tracing-service-name", "log-rotation-config-json",
	"client-cert-file", "client-key-file", // the JSON gateway connects in memory, without a certificate
	"downgrade-check-time", "v2-deprecation", "log-package-levels",
}

func declareUnsupported(fs *pflag.FlagSet) {
	for _, f := range unsupported {
		// The flag needs its proper type, so that any spelling of the default is recognized, such as False.
		if f.value == "false" {
			fs.Bool(f.name, false, "")
		} else if d, err := time.ParseDuration(f.value); err == nil {
			fs.Duration(f.name, d, "")
		} else {
			fs.String(f.name, f.value, "")
		}
		hide(fs, f.name)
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

// RefuseUnsupported checks a parsed [Config.FlagSet] for etcd flags that this server does not implement.
// It calls warn with a list of the harmless ones, and returns an error that lists the others. Neither
// message includes the flags' values, which may be secret.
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
		return errors.New("not supported: " + strings.Join(refused, ", ") + "; remove these flags")
	}
	return nil
}
