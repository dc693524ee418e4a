package main

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch01-intro/support/testenv/loopback"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// Our etcdctl must print the same output as Debian's etcdctl while a NOSPACE alarm is active, and must be able to
// disarm the alarm. The member has two client URLs, so that some table cells span more than one line.
func TestAlarmOutputMatchesDebian(t *testing.T) {
	needDebian(t)
	ours := buildOurs(t)
	dir, client, second := t.TempDir(), loopback.Free(t), loopback.Free(t)
	urls := "http://" + client + ",http://" + second
	etcd := testenv.NewReference(t, t.TempDir(), "--quota-backend-bytes", "100000",
		"--listen-client-urls", urls, "--advertise-client-urls", urls)
	etcd.ClientAddr = client
	require.NoError(t, etcd.Start())
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{client}})
	require.NoError(t, err)
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	for err == nil {
		_, err = c.Put(ctx, "k", strings.Repeat("v", 10_000))
	}
	require.Equal(t, rpctypes.ErrNoSpace, err)
	// A snapshot commits the last puts. Otherwise the file could grow between two commands that print its size.
	snapshot, err := c.Snapshot(ctx)
	require.NoError(t, err)
	_, err = io.Copy(io.Discard, snapshot)
	require.NoError(t, errors.Join(err, snapshot.Close()))

	same := func(args string) {
		t.Helper()
		words := append([]string{"--endpoints", client}, strings.Fields(args)...)
		require.Equal(t, command(t, debianCtl, dir, words...), command(t, ours, dir, words...), args)
	}
	for _, args := range []string{
		"put k v", "alarm list", "alarm list -w json", "alarm list -w protobuf", "alarm list -w table",
		"endpoint status", "endpoint status -w json", "endpoint status -w fields", "endpoint status -w table",
		"member list", "member list -w table", "member list -w fields",
		"alarm disarm --bogus",
	} {
		same(args)
	}
	alarms := command(t, ours, dir, "--endpoints", client, "alarm", "list", "-w", "fields")
	require.Contains(t, alarms, `"AlarmType" : "NOSPACE"`)
	disarmed := command(t, ours, dir, "--endpoints", client, "alarm", "disarm")
	require.Regexp(t, `^memberID:\d+ alarm:NOSPACE \nexit status 0$`, disarmed)
	same("alarm list")
}
