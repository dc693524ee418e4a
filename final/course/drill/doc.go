// Package drill lets a person practice repairing etcd. A drill runs three real members and a small
// application, the shop. It then breaks something, and observes until the reader says that the repair is
// complete. README.md is the lesson that goes with the drills, and `cluster drill` starts one.
//
// The reader works in the drill's directory, with the same tools as on a real host:
//
//	env                  prepares a shell: it sets the PATH and a few variables
//	m1.env               sets the runbook's variables as on the host of m1; likewise m2 and m3
//	bin/                 etcd, etcdctl, etcdutl, undelete, and a stand-in for systemctl
//	m1.yml, m1.etcd/     a member's configuration file and data directory; likewise m2 and m3
//	m1.log, shop.log     the logs
//	peer-pki/            the certificate with which the members connect to each other
//	shop.yml             the shop's configuration file
//	backups/             last night's backup
//
// The drill never looks at which commands were typed. It judges their results: what has run, and what the files
// will do at the next start. The shop remembers every write that the cluster has acknowledged, which is how the
// postmortem can tell what a repair has cost.
//
// Start reading with drill.go, which sets a drill up and runs it. Then read shop.go, and health.go, which
// decides whether the service is back. history.go records what has happened, and writes the postmortem.
// settings.go records how each program was started, and leftovers.go finds those that outlive the drill.
//
// The remaining files give away the causes, so play the drills before you read them. faults.go and service.go
// cause the incidents, and the package incident has their texts and their model solutions.
package drill
