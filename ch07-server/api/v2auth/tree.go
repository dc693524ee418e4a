package v2auth

import (
	"context"
	"encoding/json"
	"fmt"
	"path"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch06-storage/v2store"
)

// These are the paths in the v2 tree. The directory /2 does not exist until the first change
// creates it. Clients cannot reach that directory, because all of their keys are under /1.
const (
	prefix      = "/2"
	usersPath   = prefix + "/users"
	rolesPath   = prefix + "/roles"
	enabledPath = prefix + "/enabled"
)

// userPath and rolePath return the key of a user or role in the v2 tree. They deliberately avoid
// path.Join, which would turn the name "../../1/x" into /1/x, a key that clients can write.
func userPath(name string) string { return usersPath + "/" + name }
func rolePath(name string) string { return rolesPath + "/" + name }

// checkPath rejects a path that is not clean, because it could lead outside the directories for
// users and roles. In etcd 3.4, a client that may write just one key can become root by putting
// ".." in a user name.
func checkPath(nodePath string) error {
	if path.Clean(nodePath) != nodePath {
		return v2store.NewError(v2store.EcodeKeyNotFound, nodePath, 0)
	}
	return nil
}

// read decodes the JSON value at nodePath in this member's tree, and returns the index at which the
// value was last modified.
func (s *Store) read(nodePath string, into any) (index uint64, err error) {
	if err := checkPath(nodePath); err != nil {
		return 0, err
	}
	e, err := s.server.GetV2(nodePath, false)
	if err != nil {
		return 0, err
	}
	return e.Node.ModifiedIndex, decode(e.Node, into)
}

func decode(n *v2store.NodeExtern, into any) error {
	if n.Value == nil {
		return fmt.Errorf("v2auth: %s in the v2 tree is a directory", n.Key)
	}
	if err := json.Unmarshal([]byte(*n.Value), into); err != nil {
		return fmt.Errorf("v2auth: %s in the v2 tree is damaged: %w", n.Key, err)
	}
	return nil
}

// list decodes the values of all keys in a directory, sorted by name.
func list[T any](s *Store, dir string) ([]T, error) {
	e, err := s.server.GetV2(dir, false)
	if v2store.IsKeyNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var all []T
	for _, n := range e.Node.Nodes {
		var one T
		if err := decode(n, &one); err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// create stores value under a key that must not exist yet.
func (s *Store) create(ctx context.Context, nodePath string, value any) error {
	no := false
	return s.change(ctx, &pb.Request{Method: "PUT", Path: nodePath, Val: encode(value), PrevExist: &no})
}

// update replaces the value of an existing key, provided that the key was last modified at index.
// An index of 0 matches any version.
func (s *Store) update(ctx context.Context, nodePath string, value any, index uint64) error {
	yes := true
	r := &pb.Request{Method: "PUT", Path: nodePath, Val: encode(value), PrevExist: &yes, PrevIndex: index}
	return s.change(ctx, r)
}

func (s *Store) remove(ctx context.Context, nodePath string) error {
	return s.change(ctx, &pb.Request{Method: "DELETE", Path: nodePath})
}

// change sends r through the Raft log. If this is the very first change to users or roles, it first
// creates their directories and the "enabled" key, which etcd 3.4 expects to find.
func (s *Store) change(ctx context.Context, r *pb.Request) error {
	if err := checkPath(r.Path); err != nil {
		return err
	}

	if _, err := s.server.GetV2(enabledPath, false); v2store.IsKeyNotFound(err) {
		no := false
		for _, first := range []pb.Request{
			{Path: prefix, Dir: true},
			{Path: usersPath, Dir: true},
			{Path: rolesPath, Dir: true},
			{Path: enabledPath, Val: encode(false)},
		} {
			first.Method = "PUT"
			first.PrevExist = &no
			// Another member may be creating the same nodes concurrently.
			if _, err := s.server.DoV2(ctx, &first); err != nil && !v2store.IsCode(err, v2store.EcodeNodeExist) {
				return err
			}
		}
	}

	_, err := s.server.DoV2(ctx, r)
	return err
}

// encode returns the JSON encoding of v, which must be a bool or one of this package's types.
func encode(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("v2auth: %T does not encode: %v", v, err))
	}
	return string(b)
}
