package main

import (
	"errors"

	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/cmd/etcdctl/console"
)

// simpleDisplay is the default format. It prints plain lines for people and simple scripts to read.
type simpleDisplay struct {
	console.Printer
}

func (d *simpleDisplay) KeepAlive(r *clientv3.LeaseKeepAliveResponse) error {
	printf("lease %016x keepalived with TTL(%d)\n", int64(r.ID), r.TTL)
	return nil
}

func (d *simpleDisplay) Leases(r *clientv3.LeaseLeasesResponse) error {
	printf("found %d leases\n", len(r.Leases))
	for _, l := range r.Leases {
		printf("%016x\n", int64(l.ID))
	}
	return nil
}

func (d *simpleDisplay) MemberAdd(r *clientv3.MemberAddResponse) error {
	printf("Member %16x added to cluster %16x\n", r.Member.ID, r.Header.ClusterId)
	return nil
}

func (d *simpleDisplay) MemberRemove(id uint64, r *clientv3.MemberRemoveResponse) error {
	printf("Member %16x removed from cluster %16x\n", id, r.Header.ClusterId)
	return nil
}

func (d *simpleDisplay) MemberUpdate(id uint64, r *clientv3.MemberUpdateResponse) error {
	printf("Member %16x updated in cluster %16x\n", id, r.Header.ClusterId)
	return nil
}

func (d *simpleDisplay) MemberPromote(id uint64, r *clientv3.MemberPromoteResponse) error {
	printf("Member %16x promoted in cluster %16x\n", id, r.Header.ClusterId)
	return nil
}

// EndpointHealth prints to standard error, even for healthy endpoints, as etcdctl 3.4 does.
func (d *simpleDisplay) EndpointHealth(list []endpointHealth) error {
	for _, h := range list {
		var alarmed *alarmedError
		switch {
		case h.Error == "":
			printWarning("%s is healthy: successfully committed proposal: took = %v\n", h.Endpoint, h.Took)
		case errors.As(h.err, &alarmed):
			printWarning("%s is unhealthy: %v\n", h.Endpoint, h.Error)
		default:
			printWarning("%s is unhealthy: failed to commit proposal: %v\n", h.Endpoint, h.Error)
		}
	}
	return nil
}

func (d *simpleDisplay) EndpointStatus(list []endpointStatus) error {
	return d.Rows(statusTable(list).rows)
}

func (d *simpleDisplay) EndpointHashKV(list []endpointHash) error {
	return d.Rows(hashTable(list).rows)
}

func (d *simpleDisplay) SnapshotStatus(s snapshotStatus) error {
	return d.Rows(snapshotTable(s).rows)
}

// Alarm prints one line per alarm. As in etcdctl 3.4, each line ends with a space.
func (d *simpleDisplay) Alarm(r *clientv3.AlarmResponse) error {
	for _, a := range r.Alarms {
		printf("%s\n", a.Text())
	}
	return nil
}
