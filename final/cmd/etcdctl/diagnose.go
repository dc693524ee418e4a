package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"insideetcd/final/cmd/etcdctl/diagnose"
)

func (c *ctl) diagnoseCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "diagnose",
		Short: "Find out why a cluster does not respond, and how to fix it",
		Long: `For each endpoint, diagnose tries the steps that every request depends on, and prints a line
for each: configuration, name resolution, TCP, TLS, HTTP/2, gRPC, leader, sign-in, quorum, alarms,
clock and disk. If a step fails, the next line suggests a flag or command that fixes it. Nothing in
the cluster is changed. Each request may take up to --command-timeout, and the exit code is 0 if no
step failed.`,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) != 0 {
				return badArgs("diagnose command accepts no arguments")
			}
			if err := c.chooseDisplay(); err != nil {
				return err
			}
			cfg, err := c.globals.config(nil)
			if err != nil {
				return err
			}

			cfg.Logger = nil // the report already includes any errors
			report := diagnose.Run(context.Background(), cfg, c.globals.commandTimeout)
			if err := c.display.Diagnosis(report); err != nil {
				return err
			}
			if !report.Healthy() {
				return alreadyPrinted(exitError)
			}
			return nil
		},
	}
}

// Diagnosis prints the findings, grouped under the endpoint that they belong to.
func (*simpleDisplay) Diagnosis(r diagnose.Report) error {
	for i, f := range r {
		if i == 0 || f.Endpoint != r[i-1].Endpoint {
			printf("%s\n", cmp.Or(f.Endpoint, "the cluster"))
		}
		line := fmt.Sprintf("%-7s  %-15s  %s", f.Outcome, f.Step, f.Seen)
		printf("  %s\n", strings.TrimRight(line, " "))
		if f.Advice != "" {
			printf("%11s→ %s\n", "", f.Advice)
		}
	}
	return nil
}
