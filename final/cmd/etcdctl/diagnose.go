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
		Long: `Takes the steps of any call to each endpoint, one line a step: configuration, name
resolution, TCP, TLS, HTTP/2, gRPC, leader, sign-in, quorum, alarms, clock, disk. Below a
step that failed stands the flag or the command that mends it. Changes nothing. The exit
status is 0 if no step failed. Each question has --command-timeout for its answer.`,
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
			cfg.Logger = nil // the report has the errors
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

// Diagnosis prints the steps below their endpoint.
func (*simpleDisplay) Diagnosis(r diagnose.Report) error {
	for i, f := range r {
		if i == 0 || f.Endpoint != r[i-1].Endpoint {
			printLine("%s\n", cmp.Or(f.Endpoint, "the cluster"))
		}
		printLine("  %s\n", strings.TrimRight(fmt.Sprintf("%-7s  %-15s  %s", f.Outcome, f.Step, f.Seen), " "))
		if f.Advice != "" {
			printLine("%11s→ %s\n", "", f.Advice)
		}
	}
	return nil
}
