// Package embed runs an etcd server inside a Go program. The etcd command is a thin wrapper around this
// package.
//
// Start from the defaults in [NewConfig], call [StartEtcd], and wait until the server is ready:
//
//	cfg := embed.NewConfig()
//	cfg.Dir = "/var/lib/myapp/etcd"
//	e, err := embed.StartEtcd(cfg)
//	if err != nil {
//		return err
//	}
//	defer e.Close()
//
//	select {
//	case <-e.ReadyNotify():
//	case err := <-e.Err():
//		return err
//	}
//
// By default this starts a one-member cluster that serves clients on localhost:2379. Connect to it with
// package [insideetcd/ch08-client/clientv3], as you would to any other server. For a larger cluster, give
// each member its own Name, Dir and URLs, and give them all the same InitialCluster. [ConfigFromFile]
// reads a configuration from YAML.
//
// The fields of [Config] have the defaults of etcd 3.4.45. They have the names of etcd 3.7, or those of an
// earlier version where 3.7 no longer has the field. The logger is a *slog.Logger, and some settings are
// missing, such as those for discovery. final/test/interop/different_test.go lists the missing names.
//
// A server validates its configuration and opens all of its ports before it touches the data directory,
// so a bad flag or a busy port leaves the disk unchanged. Shutting down takes three steps. The server
// first lets its clients finish their calls, then stops the member, and finally disconnects from its
// peers.
//
// Read the files in this order:
//
//	etcd.go               starting and stopping a server
//	http.go               the HTTP handlers, including the v2 API and the JSON gateway
//	config.go             the configuration, which validate.go, urls.go and tls.go check
//	flags.go              the etcd command's flags, bound to a Config
//	flags_file.go         reading the same settings from a YAML file
//	flags_versions.go     flags from other etcd versions, which are renamed, ignored or rejected
//	limit_connections.go  limits on open connections
//	metrics.go            metrics that exist only for compatibility with etcd
package embed
