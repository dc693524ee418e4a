package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/encoding/prototext"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

func (c *ctl) alarmCommand() *cobra.Command {
	list := &cobra.Command{
		Use:   "list",
		Short: "List the active alarms, such as NOSPACE when the database is full",
		RunE: c.withArgs(0, "alarm list command accepts no arguments",
			func(ctx context.Context, client *clientv3.Client, _ []string) error {
				r, err := client.AlarmList(ctx)
				if err != nil {
					return err
				}
				if slices.ContainsFunc(r.Alarms, isCorrupt) {
					c.hint(saveAndCompare)
				}
				return c.display.Alarm(r)
			}),
	}
	disarm := &cobra.Command{
		Use:   "disarm",
		Short: "Clear every alarm; fix its cause first, or it will be raised again",
		RunE: c.withArgs(0, "alarm disarm command accepts no arguments",
			func(ctx context.Context, client *clientv3.Client, _ []string) error {
				r, err := client.AlarmDisarm(ctx, &clientv3.AlarmMember{})
				if err != nil {
					return err
				}
				if len(r.Alarms) > 0 {
					// The output looks exactly like that of "alarm list", so it could be mistaken for a
					// list of alarms that are still active.
					c.hint("these alarms were cleared; an alarm is raised again if its cause remains")
				}
				return c.display.Alarm(r)
			}),
	}
	return group("alarm", "List and clear the alarms that make a cluster reject requests", list, disarm)
}

func isCorrupt(a *pb.AlarmMember) bool { return a.Alarm == pb.AlarmType_CORRUPT }

// An alarmedError indicates that a member is reachable but unhealthy, because an active alarm may cause
// the member to reject requests. The error's message is the same as in etcdctl 3.5.
type alarmedError struct {
	alarms   []*pb.AlarmMember
	revision int64 // the member's current revision, which the hints suggest compacting to
}

func (e *alarmedError) Error() string {
	text := "Active Alarm(s):"
	for _, a := range e.alarms {
		text += " " + a.Alarm.String()
	}
	return text
}

// hints returns a line for each alarm, which says how to clear it.
func (e *alarmedError) hints() (lines []string) {
	for _, a := range e.alarms {
		switch a.Alarm {
		case pb.AlarmType_NOSPACE:
			lines = append(lines, fmt.Sprintf("a database has reached --quota-backend-bytes, so writes are rejected → "+
				"etcdctl compaction %d; etcdctl defrag --cluster; etcdctl alarm disarm", e.revision))
		case pb.AlarmType_CORRUPT:
			lines = append(lines, saveAndCompare)
		}
	}
	return lines
}

// alarmsAt returns an error if the member at endpoint reports any alarms. It reads the alarms from
// the member's status, because a request to list them would add an entry to the Raft log.
func alarmsAt(ctx context.Context, client *clientv3.Client, endpoint string) error {
	s, err := client.Status(ctx, endpoint)
	if errors.Is(err, rpctypes.ErrPermissionDenied) {
		// etcd 3.4.45 shows its status only to root, so this error does not make the member unhealthy.
		return nil
	}
	if err != nil {
		return fmt.Errorf("its alarms could not be read: %w", err)
	}
	return alarmsOf(s)
}

// alarmsOf returns an [alarmedError] if the status contains alarms, and nil otherwise. A status
// response has no field for alarms. Instead, the alarms appear in s.Errors, in protobuf's text format.
func alarmsOf(s *clientv3.StatusResponse) error {
	var alarms []*pb.AlarmMember
	for _, text := range s.Errors {
		a := new(pb.AlarmMember)
		if err := prototext.Unmarshal([]byte(text), a); err == nil {
			alarms = append(alarms, a)
		}
	}
	if len(alarms) == 0 {
		return nil
	}
	return &alarmedError{alarms: alarms, revision: s.Header.GetRevision()}
}
