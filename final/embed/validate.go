package embed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/version"
	"insideetcd/ch04-rafthttp/transport"
	"insideetcd/ch07-server/etcdserver/compactor"
	"insideetcd/ch07-server/membership"
	"insideetcd/final/embed/zaplog"
)

// Validate checks the configuration without opening any files or ports. It returns the first problem that
// it finds, as a one-line error that names the corresponding flag.
func (c *Config) Validate() error {
	if _, err := version.Parse(c.EmulatedEtcdVersion); err != nil {
		return fmt.Errorf("--emulated-etcd-version: %w", err)
	}

	if _, err := zaplog.ParseLevel(c.LogLevel); err != nil && c.LogLevel != "" {
		return err
	}

	checks := []func() error{
		c.checkURLs, c.checkTimes, c.checkLimits, c.checkCompaction, c.checkExperimental, c.checkCluster, c.checkTLS,
	}
	for _, check := range checks {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func (c *Config) checkURLs() error {
	// As in etcd, an embedded member does not have to listen at all. Its ID is derived from its peer URLs, though.
	if len(c.AdvertisePeerUrls) == 0 {
		return errors.New("--initial-advertise-peer-urls: no URL is given")
	}
	if len(c.AdvertiseClientUrls) == 0 && len(c.ListenClientUrls) > 0 {
		return errors.New("--advertise-client-urls: no URL is given")
	}

	for _, l := range c.listenFlags() {
		for _, u := range l.urls {
			if err := checkBind(u); err != nil {
				return fmt.Errorf("%s: %w", l.flag, err)
			}
		}
	}

	for _, u := range c.AdvertisePeerUrls {
		if _, err := transport.ParsePeerURL(u.String()); err != nil {
			return fmt.Errorf("--initial-advertise-peer-urls: %w", err)
		}
		if err := checkHost(u); err != nil {
			return fmt.Errorf("--initial-advertise-peer-urls: %w", err)
		}
	}
	for _, u := range c.AdvertiseClientUrls {
		if err := checkHost(u); err != nil {
			return fmt.Errorf("--advertise-client-urls: %w", err)
		}
	}
	return nil
}

func (c *Config) checkCompaction() error {
	_, err := compactor.ParsePolicy(c.AutoCompactionMode, c.AutoCompactionRetention)
	return err
}

// checkExperimental checks the settings that are, or once were, experimental flags.
func (c *Config) checkExperimental() error {
	switch {
	case c.ExperimentalEnableLeaseCheckpointPersist && !c.ExperimentalEnableLeaseCheckpoint:
		return errors.New("setting experimental-enable-lease-checkpoint-persist requires experimental-enable-lease-checkpoint")
	case c.CorruptCheckTime < 0:
		return errors.New("--corrupt-check-time must not be negative")
	case c.CompactHashCheckTime <= 0:
		return fmt.Errorf("--compact-hash-check-time must be >0 (set to %v)", c.CompactHashCheckTime)
	}
	return nil
}

func (c *Config) checkTimes() error {
	switch {
	case c.TickMs == 0:
		return errors.New("--heartbeat-interval must be >0 (set to 0ms)")
	case c.ElectionMs == 0:
		return errors.New("--election-timeout must be >0 (set to 0ms)")
	case 5*c.TickMs > c.ElectionMs:
		return fmt.Errorf("--election-timeout[%vms] should be at least as 5 times as --heartbeat-interval[%vms]",
			c.ElectionMs, c.TickMs)
	case c.ElectionMs > maxElectionMs:
		return fmt.Errorf("--election-timeout[%vms] is too long, and should be set less than %vms",
			c.ElectionMs, maxElectionMs)
	}
	return nil
}

func (c *Config) checkLimits() error {
	switch {
	case c.MaxTxnOps == 0:
		return errors.New("--max-txn-ops must be >0")
	case c.MaxRequestBytes == 0:
		return errors.New("--max-request-bytes must be >0")
	case !slices.Contains([]string{"", "array", "map"}, c.BackendFreelistType):
		return fmt.Errorf("--backend-bbolt-freelist-type %q is neither array nor map", c.BackendFreelistType)
	}
	return nil
}

func (c *Config) checkCluster() error {
	if c.ClusterState != ClusterStateFlagNew && c.ClusterState != ClusterStateFlagExisting {
		return fmt.Errorf("--initial-cluster-state %q is neither new nor existing", c.ClusterState)
	}

	_, err := ParseInitialCluster(c.initialCluster())
	return err
}

// checkNewMember checks that InitialCluster and AdvertisePeerUrls agree about this member's peer URLs. That
// matters only when the member founds a cluster. A member that joins one gets the membership from its peers,
// and a member that restarts reads it from the data directory.
func (c *Config) checkNewMember(peers map[string][]string) error {
	if len(peers[c.Name]) == 0 {
		return fmt.Errorf("couldn't find local name %q in the initial cluster configuration", c.Name)
	}
	if c.ClusterState == ClusterStateFlagExisting {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), membership.ResolveTimeout)
	defer cancel()
	advertised, planned := urlStrings(c.AdvertisePeerUrls), peers[c.Name]
	same, err := membership.SameURLs(ctx, advertised, planned)
	if err != nil {
		return fmt.Errorf("cannot tell whether --initial-cluster and --initial-advertise-peer-urls agree: %w", err)
	}
	if !same {
		return fmt.Errorf("--initial-cluster has %s but --initial-advertise-peer-urls has %s: both must name the same URLs for this member",
			c.Name+"="+strings.Join(planned, ","+c.Name+"="), strings.Join(advertised, ","))
	}
	return nil
}
