package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/labs/own/node"
)

// A node does not know the members' client URLs, and its protocol has no way to ask about a lease without
// changing it. Storing this information under hidden keys would use up revisions, which clients would notice.
// Because all members run on one machine, they keep it in Config.SharedDir instead. The files are used only
// for the reports below, and have no influence on when a lease ends.

// urlFile returns the path of the file that holds the client URL of the named member.
func (s *Server) urlFile(name string) string { return filepath.Join(s.SharedDir, name+".url") }

// publishURL makes this member's client URL known to the other members.
func (s *Server) publishURL() error {
	if err := os.MkdirAll(s.SharedDir, 0o700); err != nil {
		return err
	}
	return os.WriteFile(s.urlFile(s.Name), []byte("http://"+s.ClientAddr), 0o600)
}

// MemberList lists all members. As in etcd, a member has no client URL until it has started for the first time.
func (a *api) MemberList(context.Context, *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	list := &pb.MemberListResponse{Header: a.header(0)}
	for _, m := range a.Members {
		member := &pb.Member{ID: uint64(m.ID), Name: m.Name, PeerURLs: []string{m.PeerURL}}
		if url, _ := os.ReadFile(a.urlFile(m.Name)); len(url) > 0 {
			member.ClientURLs = []string{string(url)}
		}
		list.Members = append(list.Members, member)
	}
	return list, nil
}

// leaseFile returns the path of the file that holds a lease's TTL. The file's modification time says when the
// last acknowledged grant or renewal was sent.
func (s *Server) leaseFile(id int64) string { return filepath.Join(s.SharedDir, fmt.Sprint(id)) }

// recordLease updates a lease's file after the node has responded to r. It ignores file errors, because the
// request has already taken effect. A renewal never creates the file, so a late response cannot bring back a
// lease that has been revoked.
func (s *Server) recordLease(r node.Request, response node.Response, sent time.Time) {
	switch {
	case r.Op == "revoke":
		_ = os.Remove(s.leaseFile(r.Lease))
	case response.Error != "":
	case r.Op == "grant":
		_ = os.WriteFile(s.leaseFile(r.Lease), fmt.Append(nil, r.TTL), 0o600)
		fallthrough
	case r.Op == "keepalive":
		_ = os.Chtimes(s.leaseFile(r.Lease), sent, sent)
	}
}

// readLease returns the TTL with which a lease was granted, and how much longer the node has promised to keep
// the lease. Both are 0 if there is no record of the lease.
func (s *Server) readLease(id int64) (ttl int64, remaining time.Duration) {
	info, err := os.Stat(s.leaseFile(id))
	if err != nil {
		return 0, 0
	}

	text, _ := os.ReadFile(s.leaseFile(id)) // if the lease has just been revoked, ttl is 0
	ttl, _ = strconv.ParseInt(string(text), 10, 64)
	return ttl, max(0, time.Duration(ttl)*time.Second-time.Since(info.ModTime()))
}

// liveLeases returns the keys of each live lease, along with the store's revision. A lease counts as live if it
// has time remaining or still owns a key. The second case arises because a node may keep a lease for longer
// than it has promised, for example after an election.
func (s *Server) liveLeases(ctx context.Context) (keys map[int64][][]byte, revision int64, err error) {
	all, err := s.do(ctx, node.Request{Op: "range", Key: "\x00", End: "\x00"})
	if err != nil {
		return nil, 0, err
	}
	files, err := os.ReadDir(s.SharedDir)
	if err != nil {
		return nil, 0, err
	}

	keys = map[int64][][]byte{}
	for _, file := range files {
		id, _ := strconv.ParseInt(file.Name(), 10, 64) // other files yield 0, which is never a lease's ID
		if _, remaining := s.readLease(id); remaining > 0 {
			keys[id] = nil
		}
	}
	for _, kv := range all.KVs {
		if kv.Lease != 0 {
			keys[kv.Lease] = append(keys[kv.Lease], []byte(kv.Key))
		}
	}
	return keys, all.Revision, nil
}

// LeaseTimeToLive describes a lease. As in etcd, a TTL of -1 means that the lease has ended or never existed.
func (a *api) LeaseTimeToLive(ctx context.Context, m *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error) {
	leases, revision, err := a.liveLeases(ctx)
	response := &pb.LeaseTimeToLiveResponse{Header: a.header(revision), ID: m.ID, TTL: -1}
	if keys, isLive := leases[m.ID]; isLive {
		ttl, remaining := a.readLease(m.ID)
		response.GrantedTTL = ttl
		response.TTL = int64(remaining.Seconds())
		if m.Keys {
			response.Keys = keys
		}
	}
	return response, err
}

func (a *api) LeaseLeases(ctx context.Context, _ *pb.LeaseLeasesRequest) (*pb.LeaseLeasesResponse, error) {
	leases, revision, err := a.liveLeases(ctx)
	response := &pb.LeaseLeasesResponse{Header: a.header(revision)}
	for _, id := range slices.Sorted(maps.Keys(leases)) {
		response.Leases = append(response.Leases, &pb.LeaseStatus{ID: id})
	}
	return response, err
}
