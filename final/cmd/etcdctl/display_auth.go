package main

import (
	"fmt"
	"strings"

	"insideetcd/ch01-intro/api/authpb"
	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
)

// This file contains each display's methods for printing users and roles.

// The changed interface is implemented by the responses to requests that change a user or a role.
// Such responses contain only a header.
type changed interface {
	message
	GetHeader() *pb.ResponseHeader
}

func (d *simpleDisplay) Changed(text string, _ changed) error {
	printf("%s\n", text)
	return nil
}

func (d *simpleDisplay) UserGet(name string, r *clientv3.AuthUserGetResponse) error {
	printf("User: %s\n%s\n", name, strings.Join(append([]string{"Roles:"}, r.Roles...), " "))
	return nil
}

func (d *simpleDisplay) UserList(r *clientv3.AuthUserListResponse) error { return printNames(r.Users) }
func (d *simpleDisplay) RoleList(r *clientv3.AuthRoleListResponse) error { return printNames(r.Roles) }

func printNames(names []string) error {
	for _, n := range names {
		printf("%s\n", n)
	}
	return nil
}

// RoleGet lists the keys that the role may read, and then those that it may write. A readwrite
// permission appears in both lists.
func (d *simpleDisplay) RoleGet(role string, r *clientv3.AuthRoleGetResponse) error {
	printList := func(title string, kind authpb.Permission_Type) {
		printf("%s\n", title)
		for _, p := range r.Perm {
			if p.PermType == kind || p.PermType == authpb.Permission_READWRITE {
				printf("\t%s\n", permissionText(string(p.Key), string(p.RangeEnd)))
			}
		}
	}

	printf("Role %s\n", role)
	printList("KV Read:", authpb.Permission_READ)
	printList("KV Write:", authpb.Permission_WRITE)
	return nil
}

func permissionText(key, end string) string {
	if end == "" {
		return key
	}
	text := rangeText(key, end)
	if end == clientv3.GetPrefixRangeEnd(key) {
		text += fmt.Sprintf(" (prefix %s)", key)
	}
	return text
}

// rangeText formats a range of keys as "[key, end)". To match etcdctl 3.4 exactly, it leaves out the
// closing parenthesis if the range has no upper limit.
func rangeText(key, end string) string {
	if end == "\x00" {
		return "[" + key + ", <open ended>"
	}
	return "[" + key + ", " + end + ")"
}

func (d *fieldsDisplay) Changed(_ string, r changed) error {
	headerFields(r.GetHeader())
	return nil
}

func (d *fieldsDisplay) RoleGet(_ string, r *clientv3.AuthRoleGetResponse) error {
	headerFields(r.Header)
	for _, p := range r.Perm {
		printf("\"PermType\" :  %s\n", p.PermType) // etcdctl 3.4 prints two spaces here too
		field("Key", p.Key)
		field("RangeEnd", p.RangeEnd)
	}
	return nil
}

func (d *fieldsDisplay) RoleList(r *clientv3.AuthRoleListResponse) error {
	headerFields(r.Header)
	printf("\"Roles\" :")
	for _, role := range r.Roles {
		printf(" %q", role)
	}
	printf("\n")
	return nil
}

func (d *jsonDisplay) Changed(_ string, r changed) error                       { return d.print(r) }
func (d *jsonDisplay) UserGet(_ string, r *clientv3.AuthUserGetResponse) error { return d.print(r) }
func (d *jsonDisplay) UserList(r *clientv3.AuthUserListResponse) error         { return d.print(r) }
func (d *jsonDisplay) RoleGet(_ string, r *clientv3.AuthRoleGetResponse) error { return d.print(r) }
func (d *jsonDisplay) RoleList(r *clientv3.AuthRoleListResponse) error         { return d.print(r) }

func (d *protobufDisplay) Changed(_ string, r changed) error { return d.write(r) }

func (d *protobufDisplay) UserGet(_ string, r *clientv3.AuthUserGetResponse) error {
	return d.write((*pb.AuthUserGetResponse)(r))
}

func (d *protobufDisplay) UserList(r *clientv3.AuthUserListResponse) error {
	return d.write((*pb.AuthUserListResponse)(r))
}

func (d *protobufDisplay) RoleGet(_ string, r *clientv3.AuthRoleGetResponse) error {
	return d.write((*pb.AuthRoleGetResponse)(r))
}

func (d *protobufDisplay) RoleList(r *clientv3.AuthRoleListResponse) error {
	return d.write((*pb.AuthRoleListResponse)(r))
}

func (u unsupported) Changed(string, changed) error                       { return u.refuse() }
func (u unsupported) UserGet(string, *clientv3.AuthUserGetResponse) error { return u.refuse() }
func (u unsupported) UserList(*clientv3.AuthUserListResponse) error       { return u.refuse() }
func (u unsupported) RoleGet(string, *clientv3.AuthRoleGetResponse) error { return u.refuse() }
func (u unsupported) RoleList(*clientv3.AuthRoleListResponse) error       { return u.refuse() }
