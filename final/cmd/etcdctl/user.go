package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/cmd/etcdctl/console"
)

func (c *ctl) userCommand() *cobra.Command {
	list := &cobra.Command{
		Use:   "list",
		Short: "Print the name of every user",
		RunE: c.withArgs(0, "user list command requires no arguments",
			func(ctx context.Context, client *clientv3.Client, _ []string) error {
				r, err := client.UserList(ctx)
				if err != nil {
					return err
				}
				return c.display.UserList(r)
			}),
	}
	return group("user", "Manage users, their passwords and their roles",
		c.userAdd(), c.userDelete(), c.userGet(), list, c.userPasswd(), c.userGrantRole(), c.userRevokeRole())
}

const interactiveUsage = "ask for the password twice; if false, read it as a single word from standard input"

func (c *ctl) userAdd() *cobra.Command {
	var interactive, noPassword bool
	var given string
	add := &cobra.Command{
		Use:   "add USER[:PASSWORD]",
		Short: "Create a user, who starts out with no roles",
		Long: `If neither the argument nor a flag supplies the password, etcdctl asks for it.
If the argument or --interactive=false supplies an empty password, the user gets a random one that is not
printed, and can log in only with a certificate until you run "user passwd". For root, that is an error.`,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return badArgs("user add command requires user name as its argument")
			}
			name, password, err := newUser(args[0], given, noPassword, interactive)
			if err != nil {
				return err
			}

			// Anybody could sign in with an empty password. Scripts add users for certificates in this way,
			// so the command has to succeed. With NoPassword, a password that is set later would never work.
			useRandom := password == "" && !noPassword
			if useRandom {
				if name == "root" {
					return badArgs("empty password: give root a password, " +
						"or use --no-password if root logs in only with a certificate")
				}
				password = rand.Text()
			}

			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				opts := &clientv3.UserAddOptions{NoPassword: noPassword}
				r, err := client.UserAddWithOptions(ctx, name, password, opts)
				if err != nil {
					return err
				}
				if useRandom {
					c.hint("the password was empty, so a random one was set; to choose one: etcdctl user passwd NAME")
				}
				return c.display.Changed("User "+name+" created", (*pb.AuthUserAddResponse)(r))
			})
		},
	}
	add.Flags().BoolVar(&interactive, "interactive", true, interactiveUsage)
	add.Flags().StringVar(&given, "new-user-password", "", "the password (visible to other users of this machine)")
	add.Flags().BoolVar(&noPassword, "no-password", false, "create a user who can log in only with a certificate")
	return add
}

// newUser returns the name and password for "user add". Normally, arg has the form USER[:PASSWORD],
// and newUser asks for the password if it is missing. The given parameter holds the password from
// --new-user-password. If that password is not empty or noPassword is set, all of arg is taken as the name.
func newUser(arg, given string, noPassword, interactive bool) (name, password string, err error) {
	if noPassword || given != "" {
		return arg, given, nil
	}

	name, password, ok := strings.Cut(arg, ":")
	if ok {
		if name == "" {
			return "", "", badArgs("empty user name is not allowed")
		}
		return name, password, nil
	}
	password, err = newPassword(name, interactive)
	return name, password, err
}

// newPassword asks for a new password twice, and checks that both answers match. If interactive is
// false, it instead returns the only word of a line on standard input, or "" if there is none.
func newPassword(user string, interactive bool) (string, error) {
	if !interactive {
		line := strings.TrimSpace(console.ReadLine())
		if len(strings.Fields(line)) > 1 {
			return "", badArgs("the password has more than one word: " +
				"to set one that contains spaces, leave out --interactive=false and enter it twice")
		}
		return line, nil
	}

	first, err := console.AskHidden("Password of " + user + ": ")
	if err != nil {
		return "", err
	}
	if first == "" {
		return "", badArgs("empty password")
	}

	again, err := console.AskHidden("Type password of " + user + " again for confirmation: ")
	if err != nil {
		return "", err
	}
	if first != again {
		return "", badArgs("given passwords are different")
	}
	return first, nil
}

func (c *ctl) userDelete() *cobra.Command {
	return &cobra.Command{
		Use:   "delete USER",
		Short: "Remove a user, who can then no longer log in",
		RunE: c.withArgs(1, "user delete command requires user name as its argument",
			func(ctx context.Context, client *clientv3.Client, args []string) error {
				r, err := client.UserDelete(ctx, args[0])
				if err != nil {
					return err
				}
				return c.display.Changed("User "+args[0]+" deleted", (*pb.AuthUserDeleteResponse)(r))
			}),
	}
}

func (c *ctl) userGet() *cobra.Command {
	var detail bool
	get := &cobra.Command{
		Use:   "get USER",
		Short: "Show which roles a user has",
		RunE: c.withArgs(1, "user get command requires user name as its argument",
			func(ctx context.Context, client *clientv3.Client, args []string) error {
				r, err := client.UserGet(ctx, args[0])
				switch {
				case err != nil:
					return err
				case detail:
					return c.userDetail(ctx, client, args[0], r.Roles)
				}
				return c.display.UserGet(args[0], r)
			}),
	}
	get.Flags().BoolVar(&detail, "detail", false, "also print the permissions of the user's roles")
	return get
}

func (c *ctl) userDetail(ctx context.Context, client *clientv3.Client, name string, roles []string) error {
	printf("User: %s\n", name)
	for _, role := range roles {
		r, err := client.RoleGet(ctx, role)
		if err != nil {
			return err
		}
		printf("\n")
		if err := c.display.RoleGet(role, r); err != nil {
			return err
		}
	}
	return nil
}

func (c *ctl) userPasswd() *cobra.Command {
	var interactive bool
	passwd := &cobra.Command{
		Use:   "passwd USER",
		Short: "Set a new, non-empty password for a user",
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return badArgs("user passwd command requires user name as its argument")
			}
			password, err := newPassword(args[0], interactive)
			if err != nil {
				return err
			}
			if password == "" {
				return badArgs("empty password: write the new password on the first line of standard input")
			}
			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				r, err := client.UserChangePassword(ctx, args[0], password)
				if err != nil {
					return err
				}
				return c.display.Changed("Password updated", (*pb.AuthUserChangePasswordResponse)(r))
			})
		},
	}
	passwd.Flags().BoolVar(&interactive, "interactive", true, interactiveUsage)
	return passwd
}

func (c *ctl) userGrantRole() *cobra.Command {
	return &cobra.Command{
		Use:   "grant-role USER ROLE",
		Short: "Give a user a role, and with it the role's permissions",
		RunE: c.withArgs(2, "user grant command requires user name and role name as its argument",
			func(ctx context.Context, client *clientv3.Client, args []string) error {
				r, err := client.UserGrantRole(ctx, args[0], args[1])
				if err != nil {
					return err
				}
				text := fmt.Sprintf("Role %s is granted to user %s", args[1], args[0])
				return c.display.Changed(text, (*pb.AuthUserGrantRoleResponse)(r))
			}),
	}
}

func (c *ctl) userRevokeRole() *cobra.Command {
	return &cobra.Command{
		Use:   "revoke-role USER ROLE",
		Short: "Take a role away from a user",
		RunE: c.withArgs(2, "user revoke-role requires user name and role name as its argument",
			func(ctx context.Context, client *clientv3.Client, args []string) error {
				r, err := client.UserRevokeRole(ctx, args[0], args[1])
				if err != nil {
					return err
				}
				text := fmt.Sprintf("Role %s is revoked from user %s", args[1], args[0])
				return c.display.Changed(text, (*pb.AuthUserRevokeRoleResponse)(r))
			}),
	}
}
