package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

func (c *ctl) authCommand() *cobra.Command {
	enable := &cobra.Command{
		Use:   "enable",
		Short: "Require clients to log in, and enforce the permissions of their roles",
		Long:  "Create a user named root first. If the role root does not exist yet, it is created and given to that user.",
		RunE: c.withArgs(0, "auth enable command does not accept any arguments",
			func(ctx context.Context, client *clientv3.Client, _ []string) error {
				if err := enableAuth(ctx, client); err != nil {
					return err
				}
				printf("Authentication Enabled\n")
				return nil
			}),
	}
	disable := &cobra.Command{
		Use:   "disable",
		Short: "Let every client do everything without logging in",
		RunE: c.withArgs(0, "auth disable command does not accept any arguments",
			func(ctx context.Context, client *clientv3.Client, _ []string) error {
				if _, err := client.AuthDisable(ctx); err != nil {
					return err
				}
				printf("Authentication Disabled\n")
				return nil
			}),
	}
	status := &cobra.Command{
		Use:   "status",
		Short: "Show whether clients have to log in",
		Args:  c.maxArgs(0),
		RunE: func(*cobra.Command, []string) error {
			return c.withClient(func(ctx context.Context, client *clientv3.Client) error {
				r, err := client.AuthStatus(ctx)
				if err != nil {
					return err
				}

				text := fmt.Sprintf("Authentication Status: %t\nAuthRevision: %d", r.Enabled, r.AuthRevision)
				if err := c.display.Changed(text, (*pb.AuthStatusResponse)(r)); err != nil {
					return err
				}
				if _, ok := c.display.(*fieldsDisplay); ok {
					field("Enabled", r.Enabled)
					field("AuthRevision", r.AuthRevision)
				}
				return nil
			})
		},
	}
	g := group("auth", "Control whether clients have to log in", disable, enable, status)
	g.Use = "auth <enable, disable or status>"
	return g
}

// enableAuth turns authentication on. The server refuses unless the user "root" has the role "root".
// If only the role is missing, enableAuth creates the role, grants it to the user and tries again. As in
// etcdctl 3.4, enableAuth fails if the role already exists but has not been granted.
func enableAuth(ctx context.Context, client *clientv3.Client) error {
	_, err := client.AuthEnable(ctx)
	if !errors.Is(err, rpctypes.ErrRootRoleNotExist) {
		return err
	}

	if _, err := client.RoleAdd(ctx, "root"); err != nil {
		return err
	}
	if _, err := client.UserGrantRole(ctx, "root", "root"); err != nil {
		return err
	}
	_, err = client.AuthEnable(ctx)
	return err
}
