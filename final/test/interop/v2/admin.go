package main

import (
	"fmt"
	"slices"

	client "go.etcd.io/etcd/client/v2"
)

func members(s *env) {
	api := client.NewMembersAPI(s.client)
	list := must(api.List(s.ctx))
	leader := must(api.Leader(s.ctx))
	me := list[0]
	fmt.Println(len(list), "member,", me.Name, "leads:", leader.ID == me.ID,
		"serves here:", me.ClientURLs[0] == s.endpoint)

	// etcd 3.4 responds to a change of members just before its raft node learns that the change has been
	// applied, and drops another change that arrives in between. A read through the log closes that gap.
	settle := func() { must(client.NewKeysAPI(s.client).Get(s.ctx, "/", &client.GetOptions{Quorum: true})) }

	_, err := api.Add(s.ctx, me.PeerURLs[0])
	printResult("add an existing peer URL", nil, err)
	settle()
	// The official client's error has no message in this case, so only check that the call fails.
	fmt.Println("removing an unknown member fails:", api.Remove(s.ctx, "1234") != nil)
	settle()
	printResult("update an unknown member", nil, api.Update(s.ctx, "1234", []string{"http://127.0.0.1:1"}))
	settle()
	printResult("update without a change", nil, api.Update(s.ctx, me.ID, me.PeerURLs))

	printResult("sync", nil, s.client.Sync(s.ctx))
	fmt.Println("endpoints unchanged:", slices.Equal(s.client.Endpoints(), []string{s.endpoint}))
	fmt.Println("cluster version", must(s.client.GetVersion(s.ctx)).Cluster)
}

// printRole returns a function that prints a role or an error under the given label.
func printRole(what string) func(*client.Role, error) {
	return func(r *client.Role, err error) {
		if err != nil {
			printResult(what, nil, err)
			return
		}
		printResult(what, fmt.Sprintf("%s %+v", r.Role, r.Permissions.KV), nil)
	}
}

// printUser returns a function that prints a user or an error under the given label.
func printUser(what string) func(*client.User, error) {
	return func(u *client.User, err error) {
		if err != nil {
			printResult(what, nil, err)
			return
		}
		// The official client includes empty names in the list of roles.
		roles := slices.DeleteFunc(u.Roles, func(name string) bool { return name == "" })
		printResult(what, fmt.Sprintf("%s %q", u.User, roles), nil)
	}
}

// accounts exercises users, roles and authentication. It cleans up after itself, so it leaves
// authentication disabled.
func accounts(s *env) {
	users := client.NewAuthUserAPI(s.client)
	roles := client.NewAuthRoleAPI(s.client)
	auth := client.NewAuthAPI(s.client)

	printResult("enable without root", nil, auth.Enable(s.ctx))
	printResult("add root", nil, users.AddUser(s.ctx, "root", "secret"))
	printResult("add user", nil, users.AddUser(s.ctx, "mary", "pass"))
	printResult("add without password", nil, users.AddUser(s.ctx, "peter", ""))

	printResult("add role", nil, roles.AddRole(s.ctx, "reader"))
	printResult("add role again", nil, roles.AddRole(s.ctx, "reader"))
	all, hers := []string{"/accounts/*"}, []string{"/accounts/hers"}
	printRole("grant reading")(roles.GrantRoleKV(s.ctx, "reader", all, client.ReadPermission))
	printRole("grant both")(roles.GrantRoleKV(s.ctx, "reader", hers, client.ReadWritePermission))
	printRole("revoke writing")(roles.RevokeRoleKV(s.ctx, "reader", hers, client.WritePermission))
	printRole("role")(roles.GetRole(s.ctx, "reader"))
	_, err := roles.GetRole(s.ctx, "none")
	printResult("no role", client.IsRoleNotFound(err), nil)
	names, err := roles.ListRoles(s.ctx)
	printResult("roles", names, err)

	printUser("grant role")(users.GrantUser(s.ctx, "mary", []string{"reader"}))
	printUser("grant role again")(users.GrantUser(s.ctx, "mary", []string{"reader"}))
	printUser("change password")(users.ChangePassword(s.ctx, "mary", "word"))
	printUser("user")(users.GetUser(s.ctx, "mary"))
	_, err = users.GetUser(s.ctx, "none")
	printResult("no user", client.IsUserNotFound(err), nil)
	names, err = users.ListUsers(s.ctx)
	printResult("users", names, err)

	printResult("enable", nil, auth.Enable(s.ctx))
	s.whileAuthEnabled()

	printUser("revoke role")(users.RevokeUser(s.ctx, "mary", []string{"reader"}))
	printResult("remove role", nil, roles.RemoveRole(s.ctx, "reader"))
	printResult("remove user", nil, users.RemoveUser(s.ctx, "mary"))
	printResult("remove user again", nil, users.RemoveUser(s.ctx, "mary"))
	printResult("remove root", nil, users.RemoveUser(s.ctx, "root"))
	printResult("remove guest", nil, roles.RemoveRole(s.ctx, "guest"))
}

// whileAuthEnabled prints what each user may do while authentication is on, and then turns
// authentication off.
func (s *env) whileAuthEnabled() {
	as := func(username, password string) client.Client {
		return must(client.New(client.Config{Endpoints: []string{s.endpoint}, Username: username, Password: password}))
	}
	root := as("root", "secret")
	defer func() { printResult("disable", nil, client.NewAuthAPI(root).Disable(s.ctx)) }()

	printResult("disable as guest", nil, client.NewAuthAPI(s.client).Disable(s.ctx))
	_, err := client.NewAuthRoleAPI(root).RevokeRoleKV(s.ctx, "guest", []string{"/*"}, client.ReadWritePermission)
	printResult("revoke all from guest", nil, err)

	logins := []struct{ name, username, password string }{
		{"guest", "", ""},
		{"mary", "mary", "word"},
		{"mary with her old password", "mary", "pass"},
		{"root", "root", "secret"},
	}
	for _, user := range logins {
		keys := client.NewKeysAPI(as(user.username, user.password))
		_, err := keys.Set(s.ctx, "/accounts/k", user.name, nil)
		fmt.Println(user.name, "writes:", code(err))
		_, err = keys.Get(s.ctx, "/accounts/k", nil)
		fmt.Println(user.name, "reads:", code(err))
	}
}

// code returns the etcd error code of err, or 0 if it has none. Callers print the code instead of the
// whole error, because the error includes the store's index. That index is unpredictable here, since
// users and roles are stored as keys, and every change to them advances the index.
func code(err error) int {
	refusal, _ := err.(client.Error)
	return refusal.Code
}
