// Package localcluster runs an etcd cluster on the local machine, for tests and experiments. The members
// may be this project's server, another implementation such as Debian's etcd, or a mixture of both.
//
// Every member is a separate process, so that it can be killed or paused. Every member also has a proxy
// in front of its peer port, and advertises the proxy's address to the others:
//
//	m1 ──┐
//	     ├──▶ proxy of m2 ──▶ m2
//	m3 ──┘
//
// The first request on each connection names its sender in the X-Server-From header. The proxy therefore
// knows which two members the connection links, and can cut the link between any pair. A cut link behaves
// like an unplugged cable. Data is held back until the link is restored, or until one of the two members
// closes the connection.
//
// Start reading with cluster.go. Then read member.go, which manages one process, and proxy.go, which
// implements the links. The other files let a person operate the cluster by hand, as in the drills:
// settings.go gives the members their flags or configuration files, tls.go issues their certificates, and
// units.go starts and stops them on behalf of the command in systemctl/.
package localcluster
