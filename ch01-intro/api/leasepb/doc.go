// Package leasepb defines the stored form of a lease. It also defines the request and the response
// that a follower uses to ask the leader about a lease over the peer port (POST /leases/internal).
package leasepb
