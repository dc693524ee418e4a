package main

import (
	"context"

	"github.com/spf13/cobra"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
)

func (c *ctl) roleCommand() *cobra.Command {
	list := &cobra.Command{
		Use:   "list",
		Short: "Print the name of every role",
		RunE: c.withArgs(0, "role list command requires no arguments",
			func(ctx context.Context, client *clientv3.Client, _ []string) error {
				r, err := client.RoleList(ctx)
				if err != nil {
					return err
				}
				return c.display.RoleList(r)
			}),
	}
	return group("role", "Manage roles, which are named sets of permissions",
		c.roleAdd(), c.roleDelete(), c.roleGet(), list, c.roleGrantPermission(), c.roleRevokePermission())
}

func (c *ctl) roleAdd() *cobra.Command {
	return &cobra.Command{
		Use:   "add ROLE",
		Short: "Create a role, which starts out with no permissions",
		RunE: c.withArgs(1, "role add command requires role name as its argument",
			func(ctx context.Context, client *clientv3.Client, args []string) error {
				r, err := client.RoleAdd(ctx, args[0])
				if err != nil {
					return err
				}
				return c.display.Changed("Role "+args[0]+" created", (*pb.AuthRoleAddResponse)(r))
			}),
	}
}

func (c *ctl) roleDelete() *cobra.Command {
	return &cobra.Command{
		Use:   "delete ROLE",
		Short: "Remove a role, and take it away from every user who has it",
		RunE: c.withArgs(1, "role delete command requires role name as its argument",
			func(ctx context.Context, client *clientv3.Client, args []string) error {
				r, err := client.RoleDelete(ctx, args[0])
				if err != nil {
					return err
				}
				return c.display.Changed("Role "+args[0]+" deleted", (*pb.AuthRoleDeleteResponse)(r))
			}),
	}
}

func (c *ctl) roleGet() *cobra.Command {
	return &cobra.Command{
		Use:   "get ROLE",
		Short: "Show which keys a role may read and write",
		RunE: c.withArgs(1, "role get command requires role name as its argument",
			func(ctx context.Context, client *clientv3.Client, args []string) error {
				r, err := client.RoleGet(ctx, args[0])
				if err != nil {
					return err
				}
				return c.display.RoleGet(args[0], r)
			}),
	}
}

const oneRangeAdvice = "name one key or range per command, and quote a key that contains spaces"

func (c *ctl) roleGrantPermission() *cobra.Command {
	var keys permFlags
	grant := &cobra.Command{
		Use:     "grant-permission ROLE TYPE KEY [RANGE_END]",
		Short:   "Allow a role to read or write one or more keys",
		Long:    "TYPE is read, write or readwrite. With a RANGE_END, KEY must not be empty.\n" + rangeHelp,
		PreRunE: cobra.MatchAll(rangeAt(2), refuseSurplus(4, oneRangeAdvice)),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) < 3 {
				return badArgs("role grant command requires role name, permission type, and key [endkey] as its argument")
			}
			kind, err := clientv3.StrToPermissionType(args[1])
			if err != nil {
				return badArgs("%w", err)
			}
			key, end, err := keys.interval(args[2:])
			if err != nil {
				return err
			}
			// If the variable T is not set, "$T" "${T}0" would include every key that begins with a slash.
			if len(args) > 3 && args[2] == "" && end != "" {
				return badArgs(`KEY is empty, so the range would include every key before RANGE_END: ` +
					`name the first key of the range, or grant all keys with "" --prefix`)
			}

			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				r, err := client.RoleGrantPermission(ctx, args[0], key, end, kind)
				if err != nil {
					return err
				}
				return c.display.Changed("Role "+args[0]+" updated", (*pb.AuthRoleGrantPermissionResponse)(r))
			})
		},
	}
	keys.declare(grant, "grant")
	return grant
}

func (c *ctl) roleRevokePermission() *cobra.Command {
	var keys permFlags
	revoke := &cobra.Command{
		Use:     "revoke-permission ROLE KEY [RANGE_END]",
		Short:   "Take a permission away from a role",
		Long:    "Name the permission with the same KEY, RANGE_END and flags that were used to grant it.",
		PreRunE: refuseSurplus(3, oneRangeAdvice),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) < 2 {
				return badArgs("role revoke-permission command requires role name and key [endkey] as its argument")
			}
			key, end, err := keys.interval(args[1:])
			if err != nil {
				return err
			}

			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				r, err := client.RoleRevokePermission(ctx, args[0], key, end)
				if err != nil {
					return err
				}

				what := "key " + args[1]
				if end != "" {
					what = "range " + rangeText(args[1], end)
				}
				text := "Permission of " + what + " is revoked from role " + args[0]
				return c.display.Changed(text, (*pb.AuthRoleRevokePermissionResponse)(r))
			})
		},
	}
	keys.declare(revoke, "revoke")
	return revoke
}

// permFlags holds the flags that extend a permission from one key to a range of keys.
type permFlags struct{ prefix, fromKey bool }

func (f *permFlags) declare(cmd *cobra.Command, verb string) {
	cmd.Flags().BoolVar(&f.prefix, "prefix", false, verb+" a permission for all keys that begin with KEY")
	cmd.Flags().BoolVar(&f.fromKey, "from-key", false, verb+" a permission for KEY and all keys that sort after it")
}

// interval converts the arguments KEY and RANGE_END, together with the flags, into the range
// [key, end) that the server expects. An empty end selects a single key, and an end of "\x00" means
// that there is no upper limit. Keys cannot be empty, so an empty KEY becomes "\x00", the smallest key.
func (f *permFlags) interval(args []string) (key, end string, err error) {
	switch {
	case f.prefix && f.fromKey:
		return "", "", badArgs("--from-key and --prefix flags are mutually exclusive")
	case f.prefix && len(args) > 1:
		return "", "", badArgs("unexpected endkey argument with --prefix flag")
	case f.fromKey && len(args) > 1:
		return "", "", badArgs("unexpected endkey argument with --from-key flag")
	}

	key = args[0]
	switch {
	case f.fromKey || (f.prefix && key == ""):
		end = "\x00"
	case f.prefix:
		end = clientv3.GetPrefixRangeEnd(key)
	case len(args) > 1:
		end = args[1]
	}
	if key == "" {
		key = "\x00"
	}
	return key, end, nil
}
