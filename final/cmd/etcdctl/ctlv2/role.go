package ctlv2

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path"
	"strings"

	"insideetcd/ch08-client/clientv2"
)

const roleRequired = "Please provide a role name"

func (c *ctl) roleCommand() *command {
	return group("role", "manage roles and their permissions",
		c.roleAdd(), c.roleGet(), c.roleList(), c.roleRemove(),
		c.rolePaths("grant", "grant permissions for keys to a role", clientv2.AuthRoleAPI.GrantRoleKV),
		c.rolePaths("revoke", "revoke permissions from a role", clientv2.AuthRoleAPI.RevokeRoleKV))
}

func (c *ctl) roleAdd() *command {
	return c.subcommand("add", "ROLE", "add a role", exactly(1, roleRequired),
		func(ctx context.Context, client clientv2.Client, args []string) error {
			api := clientv2.NewAuthRoleAPI(client)
			if _, err := api.GetRole(ctx, args[0]); err == nil {
				return fmt.Errorf("Role %s already exists", args[0])
			}
			if err := api.AddRole(ctx, args[0]); err != nil {
				return err
			}
			fmt.Printf("Role %s created\n", args[0])
			return nil
		})
}

func (c *ctl) roleGet() *command {
	return c.subcommand("get", "ROLE", "print the permissions of a role", exactly(1, roleRequired),
		func(ctx context.Context, client clientv2.Client, args []string) error {
			role, err := clientv2.NewAuthRoleAPI(client).GetRole(ctx, args[0])
			if err != nil {
				return err
			}
			fmt.Printf("Role: %s\nKV Read:\n", role.Role)
			for _, key := range role.Permissions.KV.Read {
				fmt.Printf("\t%s\n", key)
			}
			fmt.Println("KV Write:")
			for _, key := range role.Permissions.KV.Write {
				fmt.Printf("\t%s\n", key)
			}
			return nil
		})
}

func (c *ctl) roleList() *command {
	return c.subcommand("list", "", "print the name of every role", exactly(0, noArguments),
		func(ctx context.Context, client clientv2.Client, _ []string) error {
			return printLines(clientv2.NewAuthRoleAPI(client).ListRoles(ctx))
		})
}

func (c *ctl) roleRemove() *command {
	return c.subcommand("remove", "ROLE", "remove a role", exactly(1, roleRequired),
		func(ctx context.Context, client clientv2.Client, args []string) error {
			if err := clientv2.NewAuthRoleAPI(client).RemoveRole(ctx, args[0]); err != nil {
				return err
			}
			fmt.Printf("Role %s removed\n", args[0])
			return nil
		})
}

// access holds the flags of "role grant" and "role revoke", which describe one permission.
type access struct {
	path                   string
	read, write, readWrite bool
}

func (a *access) declare(flags *flag.FlagSet) {
	flags.StringVar(&a.path, "path", "", "a key, or a prefix followed by *")
	flags.BoolVar(&a.read, "read", false, "permission to read")
	flags.BoolVar(&a.write, "write", false, "permission to write")
	flags.BoolVar(&a.readWrite, "readwrite", false, "permission to do both")
	alias(flags, "rw", "readwrite")
}

// check validates the flags and returns the type of permission that they select.
func (a *access) check() (clientv2.PermissionType, error) {
	if a.path == "" {
		return 0, errors.New("No path specified; please use `--path`")
	}
	if clean := canonical(a.path); clean != a.path {
		return 0, fmt.Errorf("Not canonical path; please use `--path=%s`", clean)
	}

	switch {
	case a.read && !a.write && !a.readWrite:
		return clientv2.ReadPermission, nil
	case a.write && !a.read && !a.readWrite:
		return clientv2.WritePermission, nil
	case a.readWrite && !a.read && !a.write:
		return clientv2.ReadWritePermission, nil
	}
	return 0, errors.New("Please specify exactly one of --read, --write or --readwrite")
}

// canonical cleans up a key the way the server does, except that it keeps a trailing slash.
func canonical(key string) string {
	clean := path.Clean("/" + key)
	if strings.HasSuffix(key, "/") && clean != "/" {
		clean += "/"
	}
	return clean
}

// A roleChange is the GrantRoleKV or RevokeRoleKV method of [clientv2.AuthRoleAPI].
type roleChange func(
	api clientv2.AuthRoleAPI, ctx context.Context, role string, paths []string, kind clientv2.PermissionType,
) (*clientv2.Role, error)

// rolePaths returns the "role grant" or "role revoke" command. The change parameter is the API method
// that the command calls.
func (c *ctl) rolePaths(name, short string, change roleChange) *command {
	var a access
	var kind clientv2.PermissionType
	check := func(args []string) (err error) {
		kind, err = a.check()
		if err != nil {
			return err
		}
		return exactly(1, roleRequired)(args)
	}

	cmd := c.subcommand(name, "ROLE", short, check,
		func(ctx context.Context, client clientv2.Client, args []string) error {
			api := clientv2.NewAuthRoleAPI(client)
			if _, err := change(api, ctx, args[0], []string{a.path}, kind); err != nil {
				return err
			}
			fmt.Printf("Role %s updated\n", args[0])
			return nil
		})
	a.declare(cmd.flags)
	return cmd
}
