// Package embed starts a server from a configuration, for command etcd and for programs that run an
// etcd in their own process.
//
//	cfg := embed.NewConfig()
//	cfg.Dir = "/var/lib/myapp/etcd"
//	e, err := embed.StartEtcd(cfg)
//	if err != nil { … }
//	defer e.Close()
//	<-e.ReadyNotify()
//
// A failed start changes nothing on disk: first the configuration is checked, then all ports are
// opened, and only then the data directory is opened. A stop has three steps: first the clients,
// whose running calls may finish, then the member, then its peers.
//
// Fields of Config have the names and the defaults of etcd 3.4.45's embed.Config, except that the log is a
// slog.Logger.
//
// The files, in the order of reading:
//
//	etcd.go               starts and stops a server
//	config.go             its configuration; validate.go, urls.go and tls.go check it
//	flags.go              the flags of command etcd, bound to a Config
//	flags_file.go         the same settings from a YAML file
//	flags_versions.go     flags of other versions of etcd: renamed, ignored or refused
//	limit_connections.go  limits on open connections
//	metrics.go            metrics of etcd that are always 0 in a server
package embed
