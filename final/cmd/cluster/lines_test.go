package main

import (
	"context"
	"encoding/json"
	"flag"
	"io"
	"io/fs"
	"iter"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/course/upstream"
	"insideetcd/final/course/walk"
	"insideetcd/final/localcluster"
)

// A bookCluster is a running cluster of the book's etcd.
type bookCluster struct {
	*controller
	t *testing.T
}

func startBookCluster(t *testing.T, flags ...string) bookCluster {
	o, err := parse(flag.NewFlagSet("", flag.ContinueOnError), []string{"-use", useBook}, 0, io.Discard)
	require.NoError(t, err)
	o.flags = flags
	cluster, clean, err := startCluster(t.Context(), o, newScreen(io.Discard, o))
	require.NoError(t, err)
	t.Cleanup(clean)
	t.Cleanup(cluster.Close)

	c := bookCluster{&controller{cluster: cluster, past: new(history), lines: &lineRecorder{cluster: cluster}}, t}
	for _, m := range cluster.Members() {
		c.awaitCommit(m, 1)
	}
	return c
}

// awaitCommit waits until a member serves clients, and knows that the entry at index is committed. A health check
// would send a request through Raft, which would show up in the recording.
func (c bookCluster) awaitCommit(m *localcluster.Member, index uint64) {
	require.Eventually(c.t, func() bool {
		status, err := m.Status(c.t.Context())
		return err == nil && status.Commit >= index
	}, time.Minute, watchPoll)
}

// majority waits for a leader, and returns it followed by its followers.
func (c bookCluster) majority() (members []*localcluster.Member) {
	require.Eventually(c.t, func() bool {
		members = awaitMajority(c.t.Context(), c.cluster)
		return members != nil
	}, stepTimeout, watchPoll)
	return members
}

// record returns the lines that each member runs during an event, by the member's name.
func (c bookCluster) record(event func()) map[string]upstream.Lines {
	require.NoError(c.t, c.lines.start(c.t.Context()))
	event()
	return c.stopRecording()
}

func (c bookCluster) stopRecording() map[string]upstream.Lines {
	require.NoError(c.t, c.lines.stop(c.t.Context()))

	lines := map[string]upstream.Lines{}
	for _, r := range c.lines.recorded() {
		lines[r.Member] = r.Lines
	}
	return lines
}

func (c bookCluster) do(action string, m *localcluster.Member) {
	_, err := c.act(c.t.Context(), m.Name, action)
	require.NoError(c.t, err)
}

func (c bookCluster) check(_ any, err error) { require.NoError(c.t, err) }

func (c bookCluster) connect(m *localcluster.Member) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{m.ClientURL}})
	require.NoError(c.t, err)
	c.t.Cleanup(func() { client.Close() })
	c.check(client.Put(c.t.Context(), "hello", "world"))
	return client
}

// A recording lists the source lines of etcd that each member has run. The leader handles a put and is then
// killed. Its recording must contain the put handler, but not the handler of a delete that ran before the
// recording began.
func TestARecordingKeepsTheLinesOfAKilledMember(t *testing.T) {
	testenv.Long(t)
	const getHandler, putHandler, deleteHandler = 48, 62, 76 // the lines of their first statements
	const handlers = "etcdserver/api/v3rpc/key.go"

	c := startBookCluster(t)
	members := c.majority()
	leader, follower := members[0], members[1]
	client := c.connect(leader)
	c.check(client.Delete(t.Context(), "before the recording"))

	lines := c.record(func() {
		put := command{line: "put a 1", member: leader.Name, traced: true}
		require.NoError(t, c.run(t.Context(), put, func(reply) {}))
		statuses(t.Context(), c.cluster)
		c.do("kill", leader)
	})
	assert.Equal(t, []string{upstream.Leader}, upstream.Recording{Lines: lines[leader.Name]}.Roles())
	assert.Empty(t, lines[leader.Name]["raft/status.go"], "polling must be left out")
	assert.True(t, lines[leader.Name].Has(handlers, putHandler))
	assert.False(t, lines[leader.Name].Has(handlers, deleteHandler))
	// The console must not send a get of its own, which would add unrelated lines to the recording.
	assert.False(t, lines[leader.Name].Has(handlers, getHandler), "the console has sent a request of its own")
	assert.False(t, lines[follower.Name].Has(handlers, putHandler))
	assert.NotEmpty(t, lines[follower.Name]["raft/raft.go"])
	assert.Empty(t, lines[leader.Name]["raft/raftpb/raft.pb.go"], "generated code must be left out")

	lines = c.record(func() {})
	assert.Empty(t, lines[leader.Name], "the member has been down all along")
}

// The values "book" and "latest" of -use select a build of the real etcd. They are refused unless they apply to
// all members.
func TestTheRealEtcdRunsOnlyAsEveryMember(t *testing.T) {
	for _, args := range []string{"-use 2=book", "-use book -use 3=/usr/bin/etcd", "-use 1=latest"} {
		_, err := parse(flag.NewFlagSet("", flag.ContinueOnError), strings.Fields(args), 0, io.Discard)
		assert.ErrorContains(t, err, "cannot share a cluster", args)
	}
}

var recordEvents = flag.Bool("record", false, "write final/course/upstream/recordings.json instead of checking it")

// The file final/course/upstream/recordings.json lists the source lines that the book's etcd runs for events such as a
// put or an election. This test plays the events again and compares the results. Timing decides some of the lines,
// so for each event, only most of the saved statements that an idle member does not run have to run again.
//
// With -record, the test writes the file. The book's etcd never changes, so that is necessary only to add an event.
// Keep the saved rows of the other events, because walks, paths and tests refer to lines that only those rows have,
// such as the signatures of functions (see notAStatement). To add an event:
//
//  1. Play it in recordAllEvents, and run this test with -record.
//  2. Copy the event's two rows from the file, and undo the changes to the file with git restore.
//  3. Insert the two rows where they were. Every row but the last ends with a comma.
//  4. Add the event to eventTitles in final/course/companion, and to the table of
//     TestTheSavedRecordingsShowTheirEvents in final/course/upstream, with the line of a statement.
func TestTheSavedRecordingsCanBeRepeated(t *testing.T) {
	testenv.Long(t)
	recordings := recordAllEvents(t)
	if *recordEvents {
		var rows []string
		for _, r := range recordings {
			row, err := json.Marshal(r)
			require.NoError(t, err)
			rows = append(rows, string(row))
		}
		text := "[\n" + strings.Join(rows, ",\n") + "\n]\n"
		require.NoError(t, os.WriteFile("../../course/upstream/recordings.json", []byte(text), 0o644))
		return
	}

	saved := upstream.Saved()
	source := upstream.CachedOrSkip(t, os.DirFS("../../.."))
	require.Len(t, recordings, len(saved))
	require.Equal(t, upstream.IdleEvent, saved[0].Event)
	for i := 2; i < len(saved); i += 2 { // each event has the leader's recording, and then a follower's
		require.Equal(t, saved[i].Event, recordings[i].Event)
		var lines, repeated int
		for role := range 2 {
			for file, line := range eachStatement(t, source, saved[i+role].Lines) {
				if saved[role].Lines.Has(file, line) {
					continue
				}
				lines++
				if recordings[i+role].Lines.Has(file, line) {
					repeated++
				}
			}
		}
		t.Logf("%s: %d of %d lines", saved[i].Event, repeated, lines)
		assert.Greater(t, repeated, lines*3/4, "lines of the event %q that ran again", saved[i].Event)
	}
}

// notAStatement matches a line that is blank, or holds a comment, a closing brace, a signature or a case. The saved
// recordings come from an older Go, whose coverage counters included more of these lines. Comparing them too would
// make about a sixth of each event seem not to have run again.
var notAStatement = regexp.MustCompile(`^\s*($|//|}|func |case |default:)`)

// eachStatement yields the file and the number of every line in lines that holds a statement.
func eachStatement(t *testing.T, source fs.FS, lines upstream.Lines) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for file, ranges := range lines {
			content, err := fs.ReadFile(source, walk.BookTag+"/"+file)
			require.NoError(t, err)
			text := strings.Split(string(content), "\n")
			for _, r := range ranges {
				for line := r[0]; line <= r[1]; line++ {
					if !notAStatement.MatchString(text[line-1]) && !yield(file, line) {
						return
					}
				}
			}
		}
	}
}

// recordAllEvents plays every event on a cluster of the book's etcd, and returns the recordings.
func recordAllEvents(t *testing.T) (recordings []upstream.Recording) {
	ctx := t.Context()
	c := startBookCluster(t, "--snapshot-count=1000")
	members := c.majority()
	leader, follower := members[0], members[1]

	// The counters have been running since the members started, so they already hold the first recording.
	c.lines.isRecording.Store(true)
	sinceStart := c.stopRecording()
	bootstrap := []upstream.Recording{
		{Event: "bootstrap", Lines: sinceStart[leader.Name]},
		{Event: "bootstrap", Lines: sinceStart[follower.Name]},
	}
	client := c.connect(leader)

	// save records an event, and keeps the lines of the members that are leader and follower afterward.
	save := func(name string, event func()) {
		time.Sleep(time.Second) // lets the previous event finish
		lines := c.record(func() {
			event()
			time.Sleep(300 * time.Millisecond) // lets the followers apply, and the databases commit
		})
		for _, m := range []*localcluster.Member{leader, follower} {
			recordings = append(recordings, upstream.Recording{Event: name, Lines: lines[m.Name]})
		}
	}
	awaitEvent := func(options ...clientv3.OpOption) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		events := client.Watch(ctx, "a", options...)
		c.check(client.Put(ctx, "a", "3"))
		require.NotEmpty(t, (<-events).Events)
	}

	save(upstream.IdleEvent, func() { time.Sleep(65 * time.Second) }) // some timers fire only twice a minute
	save("put", func() { c.check(client.Put(ctx, "a", "1")) })
	save("get", func() { c.check(client.Get(ctx, "a")) })
	save("txn", func() {
		isOne := clientv3.Compare(clientv3.Value("a"), "=", "1")
		c.check(client.Txn(ctx).If(isOne).Then(clientv3.OpPut("a", "2")).Commit())
	})
	save("watch", func() { awaitEvent() })
	save("catch-up", func() { awaitEvent(clientv3.WithRev(2)) })
	save("lease", func() {
		lease, err := client.Grant(ctx, 2)
		require.NoError(t, err)
		c.check(client.Put(ctx, "leased", "1", clientv3.WithLease(lease.ID)))
		time.Sleep(4 * time.Second)
	})

	lease, err := client.Grant(ctx, 3600)
	require.NoError(t, err)
	viaFollower := c.connect(follower)
	save("renewal", func() { c.check(viaFollower.KeepAliveOnce(ctx, lease.ID)) })
	c.check(client.Revoke(ctx, lease.ID))
	require.NoError(t, viaFollower.Close())

	save("v2", func() {
		request, _ := http.NewRequest(http.MethodPut, leader.ClientURL+"/v2/keys/dir/a?value=1", nil)
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		response.Body.Close()
		require.Equal(t, http.StatusCreated, response.StatusCode)
	})
	save("compaction", func() { c.check(client.Compact(ctx, 6, clientv3.WithCompactPhysical())) })

	// The election is repeated if both members have campaigned, so that the recording shows the simple case.
	var oldLeader *localcluster.Member
	for {
		oldLeader = leader
		save("election", func() {
			time.Sleep(300 * time.Millisecond) // lets the followers receive a heartbeat
			c.do("kill", oldLeader)
			members = c.majority()
			leader, follower = members[0], members[1]
		})
		if !slices.Contains(recordings[len(recordings)-1].Roles(), upstream.Candidate) {
			break
		}
		recordings = recordings[:len(recordings)-2]
		c.do("restart", oldLeader)
		c.awaitCommit(oldLeader, 1)
	}
	client = c.connect(leader)
	follower = oldLeader
	save("restart", func() {
		c.do("restart", follower)
		c.awaitCommit(follower, 1)
	})
	recordings = append(recordings, bootstrap...)

	time.Sleep(6 * time.Second) // etcd adds a member only if the others have been connected for five seconds
	command, err := bookCommand(leader.Command[0], t.TempDir())
	require.NoError(t, err)
	lagging := follower
	follower, err = c.cluster.Prepare(command)
	require.NoError(t, err)
	save("member", func() {
		added, err := client.MemberAdd(ctx, []string{follower.PeerURL})
		require.NoError(t, err)
		require.NoError(t, c.cluster.Join(follower, ids.ID(added.Member.ID)))
		c.awaitCommit(follower, 1)
	})

	// The leader keeps 5,000 entries for slow followers, so this one has to miss more than that.
	follower = lagging
	save("snapshot", func() {
		require.NoError(t, follower.Pause())
		var writers sync.WaitGroup
		for range 10 {
			writers.Go(func() {
				for range 900 {
					_, err := client.Put(ctx, "a", "4")
					assert.NoError(t, err)
				}
			})
		}
		writers.Wait()
		require.NoError(t, follower.Resume())
		c.awaitCommit(follower, 9000)
		time.Sleep(3 * time.Second) // lets the follower replace its database
	})

	// A segment of the WAL is full at 64 MB.
	save("segment", func() {
		for range 66 {
			c.check(client.Put(ctx, "large", strings.Repeat("x", 1_000_000)))
		}
		time.Sleep(time.Second)
	})
	require.Equal(t, leader, c.majority()[0], "the leader has changed by accident")
	return recordings
}
