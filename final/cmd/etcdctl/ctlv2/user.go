package ctlv2

import (
	"context"
	"errors"
	"fmt"

	"insideetcd/ch08-client/clientv2"
	"insideetcd/final/cmd/etcdctl/console"
)

const userRequired = "Please provide a username"

func (c *ctl) userCommand() *command {
	return group("user", "manage users and their roles",
		c.userAdd(), c.userGet(), c.userList(), c.userRemove(),
		c.userRoles("grant", "grant roles to a user", clientv2.AuthUserAPI.GrantUser),
		c.userRoles("revoke", "revoke roles from a user", clientv2.AuthUserAPI.RevokeUser),
		c.userPasswd())
}

func (c *ctl) userAdd() *command {
	return c.subcommand("add", "NAME[:PASSWORD]", "add a user; etcdctl asks for a missing password",
		exactly(1, userRequired),
		func(_ context.Context, client clientv2.Client, args []string) error {
			name, password, err := splitPassword(args[0], "New password: ")
			if err != nil {
				return err
			}

			// Start the timeout only now, because typing the password may have taken a while.
			ctx, cancel := c.context()
			defer cancel()
			if err := clientv2.NewAuthUserAPI(client).AddUser(ctx, name, password); err != nil {
				return err
			}
			fmt.Printf("User %s created\n", name)
			return nil
		})
}

func (c *ctl) userGet() *command {
	return c.subcommand("get", "NAME", "print the roles of a user", exactly(1, userRequired),
		func(ctx context.Context, client clientv2.Client, args []string) error {
			user, err := clientv2.NewAuthUserAPI(client).GetUser(ctx, args[0])
			if err != nil {
				return err
			}
			fmt.Printf("User: %s\nRoles: ", user.User)
			for _, role := range user.Roles {
				fmt.Print(" ", role)
			}
			fmt.Println()
			return nil
		})
}

func (c *ctl) userList() *command {
	return c.subcommand("list", "", "print the name of every user", exactly(0, noArguments),
		func(ctx context.Context, client clientv2.Client, _ []string) error {
			return printLines(clientv2.NewAuthUserAPI(client).ListUsers(ctx))
		})
}

func printLines(lines []string, err error) error {
	for _, line := range lines {
		fmt.Println(line)
	}
	return err
}

func (c *ctl) userRemove() *command {
	return c.subcommand("remove", "NAME", "remove a user", exactly(1, userRequired),
		func(ctx context.Context, client clientv2.Client, args []string) error {
			if err := clientv2.NewAuthUserAPI(client).RemoveUser(ctx, args[0]); err != nil {
				return err
			}
			fmt.Printf("User %s removed\n", args[0])
			return nil
		})
}

// A userChange is the GrantUser or RevokeUser method of [clientv2.AuthUserAPI].
type userChange func(api clientv2.AuthUserAPI, ctx context.Context, user string, roles []string) (*clientv2.User, error)

// userRoles returns the "user grant" or "user revoke" command. The change parameter is the API method
// that the command calls.
func (c *ctl) userRoles(name, short string, change userChange) *command {
	var roles []string
	check := func(args []string) error {
		if len(roles) == 0 {
			return errors.New("No roles specified; please use `--roles`")
		}
		return exactly(1, userRequired)(args)
	}

	cmd := c.subcommand(name, "NAME", short, check,
		func(ctx context.Context, client clientv2.Client, args []string) error {
			if _, err := change(clientv2.NewAuthUserAPI(client), ctx, args[0], roles); err != nil {
				return err
			}
			fmt.Printf("User %s updated\n", args[0])
			return nil
		})
	cmd.flags.Func("roles", "a role; repeat the flag to name several", func(role string) error {
		roles = append(roles, role)
		return nil
	})
	return cmd
}

func (c *ctl) userPasswd() *command {
	return c.subcommand("passwd", "NAME", "set a new password for a user", exactly(1, userRequired),
		func(_ context.Context, client clientv2.Client, args []string) error {
			password, err := console.AskHidden("New password: ")
			if err != nil {
				return err
			}
			if password == "" {
				return errors.New("empty password: run the command again, and enter the new password")
			}

			// Start the timeout only now, because typing the password may have taken a while.
			ctx, cancel := c.context()
			defer cancel()
			if _, err := clientv2.NewAuthUserAPI(client).ChangePassword(ctx, args[0], password); err != nil {
				return err
			}
			fmt.Println("Password updated")
			return nil
		})
}

func (c *ctl) authCommand() *command {
	return group("auth", "enable and disable authentication",
		c.authSwitch("enable", "require clients to log in; create the user root first",
			"Authentication Enabled", clientv2.AuthAPI.Enable),
		c.authSwitch("disable", "allow every request", "Authentication Disabled", clientv2.AuthAPI.Disable))
}

// authSwitch returns the "auth enable" or "auth disable" command. The command calls change to turn
// authentication on or off, and prints the message in done if that succeeds.
func (c *ctl) authSwitch(name, short, done string, change func(clientv2.AuthAPI, context.Context) error) *command {
	return c.subcommand(name, "", short, exactly(0, noArguments),
		func(ctx context.Context, client clientv2.Client, _ []string) error {
			if err := change(clientv2.NewAuthAPI(client), ctx); err != nil {
				return err
			}
			fmt.Println(done)
			return nil
		})
}
