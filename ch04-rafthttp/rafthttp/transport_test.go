package rafthttp

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/memnet"
	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// While both streams are open, each type of message takes the channel in the table. The test then closes the
// streams one by one: appends must fall back to the message stream, and finally everything to the pipeline.
func TestEachMessageTypeHasItsChannel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		for _, c := range []struct {
			typ     pb.MessageType
			channel string
		}{
			{pb.MsgApp, ChannelMsgApp},
			{pb.MsgHeartbeat, ChannelMessage},
			{pb.MsgAppResp, ChannelMessage},
			{pb.MsgVote, ChannelMessage},
			{pb.MsgProp, ChannelMessage},
			{pb.MsgSnap, ChannelPipeline},
		} {
			a.send(b, pb.Message{Type: c.typ, Term: 1})
			require.Equal(t, []string{c.channel}, a.traced(), "channel of %s while streams are there", c.typ)
			synctest.Wait()
			got := b.received()
			require.Len(t, got, 1, "%s arrives", c.typ)
			require.Equal(t, c.typ, got[0].Type)
		}

		p := a.tr.peer(b.id)
		p.msgAppV2Writer.stop()
		a.send(b, pb.Message{Type: pb.MsgApp, Term: 1})
		require.Equal(t, []string{ChannelMessage}, a.traced(), "channel of MsgApp without a msgapp stream")
		synctest.Wait()
		p.writer.stop()
		a.send(b, pb.Message{Type: pb.MsgApp, Term: 1})
		a.send(b, pb.Message{Type: pb.MsgHeartbeat, Term: 1})
		require.Equal(t, []string{ChannelPipeline, ChannelPipeline}, a.traced(), "channel without any stream")
		synctest.Wait()
		require.Len(t, b.received(), 3)
	})
}

func TestMessagesOfAStreamKeepTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		const n = 3000
		for i := range uint64(n) {
			a.send(b, pb.Message{Type: pb.MsgApp, Term: 2, LogTerm: 2, Index: i, Entries: entries(i+1, 2, 1, 100)})
			a.send(b, pb.Message{Type: pb.MsgHeartbeat, Term: 2, Commit: i})
			if i%500 == 0 {
				synctest.Wait() // messages that do not fit into the queue would be dropped
			}
		}
		synctest.Wait()
		var appends, beats uint64
		for _, m := range b.received() {
			if m.Type == pb.MsgApp {
				require.Equal(t, appends, m.Index, "messages of one stream keep their order")
				require.Equal(t, uint64(a.id), m.From)
				require.Equal(t, appends+1, m.Entries[0].Index)
				appends++
				continue
			}
			require.Equal(t, beats, m.Commit, "messages of one stream keep their order")
			beats++
		}
		require.EqualValues(t, n, appends)
		require.EqualValues(t, n, beats)
	})
}

// No message is sent for an hour. Reads time out after five seconds, so only link heartbeats keep the
// streams open. The number of dials shows that the streams were never reopened.
func TestAnIdleStreamStaysOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		since, dials := a.tr.ActiveSince(b.id), a.dialsOf("/raft/stream/msgapp/b")+a.dialsOf("/raft/stream/message/b")
		time.Sleep(time.Hour)
		after := a.dialsOf("/raft/stream/msgapp/b") + a.dialsOf("/raft/stream/message/b")
		require.Equal(t, dials, after, "idle streams stay open: there are no new dials")
		require.Equal(t, since, a.tr.ActiveSince(b.id), "the peer was active all the time")
		require.Empty(t, b.received(), "raft sees no link heartbeats")
	})
}

// While the link is cut, the peer must count as inactive, and each lost message must be reported to raft with
// ReportUnreachable. After the link heals, the streams must reopen and deliver messages again.
func TestStreamsReconnectAfterACutLinkHeals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, a, b := pair(t)
		defer stopAll(a, b)
		n.Cut(a.host(), b.host())
		time.Sleep(20 * time.Second)
		require.Zero(t, a.tr.ActivePeers(), "a silent peer is not active")

		n.Reset(a.host(), b.host()) // TCP eventually gives up on the streams that a is writing to
		time.Sleep(5 * time.Second)
		for range 3 {
			a.send(b, pb.Message{Type: pb.MsgHeartbeat, Term: 1})
		}
		time.Sleep(20 * time.Second)
		unreachable, _ := a.reports(b.id)
		require.GreaterOrEqual(t, unreachable, 3, "ReportUnreachable must be called if messages are lost")

		n.Heal(a.host(), b.host())
		time.Sleep(5 * time.Second)
		require.True(t, a.streaming(b) && b.streaming(a), "streams are opened again")
		require.Equal(t, 1, a.tr.ActivePeers())
		b.received()
		a.send(b, pb.Message{Type: pb.MsgHeartbeat, Term: 7})
		synctest.Wait()
		require.Len(t, b.received(), 1)
	})
}

// A stream is dialed by its receiver, so member A has no stream to B until B adds it as a peer. Until then,
// member A uses the pipeline: its first vote request fails because B is not listening yet, and its second one
// arrives. Once both members know each other, the streams open in both directions.
func TestAPeerThatStartsLaterIsReachedByPipelineThenByStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a, b := start(t, n, 0xa), start(t, n, 0xb)
		defer stopAll(a, b)
		b.halt()
		a.tr.AddPeer(b.id, []string{b.url()})
		a.send(b, pb.Message{Type: pb.MsgVote, Term: 1})
		synctest.Wait()
		unreachable, _ := a.reports(b.id)
		require.Equal(t, 1, unreachable, "ReportUnreachable must be called if there is no listener")

		b.serve()
		a.send(b, pb.Message{Type: pb.MsgVote, Term: 2})
		synctest.Wait()
		require.Equal(t, []string{ChannelPipeline, ChannelPipeline}, a.traced())
		require.Len(t, b.received(), 1, "the pipeline needs no stream")

		b.tr.AddPeer(a.id, []string{a.url()})
		synctest.Wait()
		require.True(t, a.streaming(b), "b opens the streams from a")
		time.Sleep(time.Second)
		require.True(t, b.streaming(a), "and a opens those from b within a second")
	})
}

var reconnects = flag.Int("rafthttp.reconnects", 100, "how often connections are broken")

// Each round resets all connections, and the streams must reopen. In the end there must be as many connections
// as before, and no more goroutines.
func TestReconnectsLeaveNothingBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, a, b := pair(t)
		defer stopAll(a, b)
		time.Sleep(10 * time.Second)
		before, goroutines := n.Open(), countGoroutines(t)
		for i := range *reconnects {
			n.Reset(a.host(), b.host())
			time.Sleep(time.Second)
			require.True(t, a.streaming(b) && b.streaming(a), "streams are opened again after reset %d", i)
		}
		synctest.Sleep(10 * time.Second)
		require.Equal(t, before, n.Open(), "reconnecting leaks no connections")
		require.LessOrEqual(t, countGoroutines(t), goroutines, "reconnecting leaks no goroutines")
	})
}

// CutPeer pauses the traffic with a peer, and MendPeer resumes it. Only member a calls them, but the messages
// of both members are affected.
func TestPauseDropsMessagesInBothDirections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		a.tr.CutPeer(b.id)
		a.send(b, pb.Message{Type: pb.MsgHeartbeat, Term: 1})
		b.send(a, pb.Message{Type: pb.MsgHeartbeat, Term: 1})
		synctest.Wait()
		require.Empty(t, a.received())
		require.Empty(t, b.received())
		a.tr.MendPeer(b.id)
		a.send(b, pb.Message{Type: pb.MsgHeartbeat, Term: 2})
		b.send(a, pb.Message{Type: pb.MsgHeartbeat, Term: 2})
		synctest.Wait()
		require.Len(t, a.received(), 1)
		require.Len(t, b.received(), 1)
	})
}

// The stream must still be read while raft is not accepting proposals. A proposal may have to wait for a
// leader, but a heartbeat that follows it must not.
func TestAWaitingProposalDelaysNothingElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		b.process = func(ctx context.Context, m pb.Message) error {
			if m.Type == pb.MsgProp {
				<-ctx.Done()
				return ctx.Err()
			}
			b.mu.Lock()
			defer b.mu.Unlock()
			b.got = append(b.got, m)
			return nil
		}
		for range 5000 {
			a.send(b, pb.Message{Type: pb.MsgProp, Entries: entries(0, 0, 1, 10)})
			synctest.Wait()
		}
		a.send(b, pb.Message{Type: pb.MsgHeartbeat, Term: 1})
		synctest.Wait()
		require.Len(t, b.received(), 1, "the heartbeat passes waiting proposals")
		require.True(t, a.streaming(b))
	})
}

// A peer that opens a stream and never reads it ties up only a bounded queue, and is disconnected after
// five seconds.
func TestAPeerThatNeverReadsIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a := start(t, n, 0xa)
		defer a.stop()
		a.tr.AddPeer(0xdead, []string{"http://unreachable:1"})
		c, err := n.Host("mute").DialContext(t.Context(), "tcp", a.addr())
		require.NoError(t, err)
		defer c.Close()
		_, err = fmt.Fprintf(c, "GET /raft/stream/message/dead HTTP/1.1\r\nHost: a\r\nX-Raft-To: a\r\n"+
			"X-Etcd-Cluster-ID: c1\r\nX-Server-Version: 3.4.23\r\nX-Min-Cluster-Version: 3.0.0\r\n\r\n")
		require.NoError(t, err)
		synctest.Wait()
		w := a.tr.peer(0xdead).writer
		require.Equal(t, accepted, w.put(pb.Message{Type: pb.MsgHeartbeat}), "the stream is open")

		for range 3 * streamBufferMessages {
			a.tr.Send([]pb.Message{{Type: pb.MsgProp, To: 0xdead, From: 0xa, Entries: entries(1, 1, 1, 1000)}})
		}
		synctest.Wait()
		traced := a.traced()
		require.Contains(t, traced, ChannelNone) // ChannelNone means that a message was dropped.
		require.NotContains(t, traced, ChannelPipeline,
			"a full stream is not bypassed: messages would overtake each other")
		unreachable, _ := a.reports(0xdead)
		require.Positive(t, unreachable, "ReportUnreachable must be called if messages do not fit")
		w.mu.Lock()
		queue := w.msgc
		w.mu.Unlock()
		require.LessOrEqual(t, queue.waiting(), streamBufferMessages, "the queue is limited")
		time.Sleep(2 * ConnWriteTimeout)
		require.Equal(t, disconnected, w.put(pb.Message{}), "a peer that does not read is disconnected")
	})
}

// Member a knows that b has been removed from the cluster. It responds with status 410 when b dials a stream,
// and with 403 when b posts a message. Either way, the transport of b must report ErrMemberRemoved.
func TestRemovedMembersAreInformed(t *testing.T) {
	t.Run("by the stream", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			n, a, b := pair(t)
			defer stopAll(a, b)
			a.mu.Lock()
			a.removed[uint64(b.id)] = true
			a.mu.Unlock()
			a.tr.RemovePeer(b.id)
			n.Reset(a.host(), b.host())
			require.ErrorIs(t, <-b.tr.ErrorC, ErrMemberRemoved, "410 stops the member that has dialed")
		})
	})
	t.Run("by the pipeline", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			n := memnet.New()
			a, b := start(t, n, 0xa), start(t, n, 0xb)
			defer stopAll(a, b)
			a.removed[uint64(b.id)] = true
			b.tr.AddRemote(a.id, []string{a.url()})
			b.send(a, pb.Message{Type: pb.MsgVote, Term: 1})
			require.ErrorIs(t, <-b.tr.ErrorC, ErrMemberRemoved, "403 stops the member that has posted")
			require.Empty(t, a.received(), "raft never sees a message of a removed member")

			// A member whose disk is stuck cannot stop, and keeps sending.
			b.send(a, pb.Message{Type: pb.MsgVote, Term: 2})
			synctest.Wait()
			require.Equal(t, 1, strings.Count(b.log.String(), "has to stop"))
		})
	})
}

// Regression M3: a member that has taken over the address of a former member receives messages meant for
// that member. It must refuse them on every channel, and the sender must keep running.
func TestRegression_M3_MessagesForAnotherMemberAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		p := a.tr.peer(b.id)
		for _, ch := range p.allChannels {
			wrong := pb.Message{Type: pb.MsgApp, From: uint64(a.id), To: 0xbad, Term: 1}
			require.Equal(t, accepted, ch.put(wrong))
			synctest.Wait()
			require.Empty(t, b.received(), "M3: a message for another member is refused, on the channel %s", ch.name())
		}
		require.Empty(t, a.tr.ErrorC, "M3: the sender was not removed")
	})
}

// A Prometheus metric counts the refused messages by reason. A message for the wrong member must be counted
// under only one reason, whichever channel it arrives on.
func TestARefusedMessageIsCountedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		for _, ch := range a.tr.peer(b.id).allChannels {
			refused.Reset()
			ch.put(pb.Message{Type: pb.MsgApp, From: uint64(a.id), To: 0xbad, Term: 1})
			synctest.Wait()

			// The metric has one counter for each reason that has occurred.
			counters := make(chan prometheus.Metric, 10)
			refused.Collect(counters)
			require.Len(t, counters, 1, "on the channel %s", ch.name())
		}
	})
}

// A new member gets requests from members that it does not know yet, and must respond to them. It learns the
// sender's URL from the request, and keeps it as a "remote" until the sender is added as a peer.
func TestAnUnknownSenderCanBeAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a, b := start(t, n, 0xa), start(t, n, 0xb)
		defer stopAll(a, b)
		a.tr.AddPeer(b.id, []string{b.url()})
		a.send(b, pb.Message{Type: pb.MsgVote, Term: 1})
		synctest.Wait()
		require.Len(t, b.received(), 1)
		b.send(a, pb.Message{Type: pb.MsgVoteResp, Term: 1})
		synctest.Wait()
		require.Len(t, a.received(), 1, "the answer arrives")

		b.tr.AddPeer(a.id, []string{a.url()})
		synctest.Wait()
		require.Empty(t, b.tr.remotes, "a remote that becomes a peer is no longer a remote")
	})
}

// A transport remembers the address of an unknown sender as a "remote", so that it can respond. Of the 100
// senders here, only the latest maxLearned may be kept. A remote that was added with AddRemote is never
// evicted.
func TestOnlyTheLatestSendersAreRemembered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := start(t, memnet.New(), 0xa)
		defer a.stop()
		a.tr.AddRemote(1, []string{"http://x:1"})
		for id := ids.ID(100); id < 200; id++ {
			a.tr.addRemote(id, []string{"http://x:1"}, true) // true means that the URL was learned from a request.
		}
		require.Len(t, a.tr.remotes, 1+maxLearned, "the number of remotes from requests is limited")
		require.NotNil(t, a.tr.remotes[1], "a remote from AddRemote stays")
		require.NotNil(t, a.tr.remotes[199], "the latest one is there")
	})
}

// RemovePeer may be called from raft's goroutine while Process waits for that goroutine, so it must return
// without waiting for Process. Afterward, the peer must be gone from the statistics, and a snapshot for that
// peer must be reported as failed.
func TestRemovePeerDoesNotWaitForRaft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		b.process = func(ctx context.Context, m pb.Message) error { <-ctx.Done(); return ctx.Err() }
		a.send(b, pb.Message{Type: pb.MsgHeartbeat, Term: 1})
		synctest.Wait()
		start := time.Now()
		b.tr.RemovePeer(a.id)
		require.Zero(t, time.Since(start))
		require.Zero(t, b.tr.ActivePeers())
		require.NotContains(t, string(b.tr.LeaderStats.JSON()), `"a":`, "a removed peer is dropped from the statistics")
		b.send(a, pb.Message{Type: pb.MsgHeartbeat})
		b.tr.SendSnapshot(NewSnapshotMessage(pb.Message{Type: pb.MsgSnap, To: uint64(a.id)}, database("x", nil), 1))
		_, snapshots := b.reports(a.id)
		require.Equal(t, []raft.SnapshotStatus{raft.SnapshotFailure}, snapshots,
			"a snapshot to a removed peer has failed")
	})
}

// A member skips a peer's unusable URLs and dials the one that works. After UpdatePeer, it must dial only the
// new URLs. Streams are dialed by their receiver, so b.streaming(a) shows whether member A has reached B.
func TestTheNextURLIsTriedAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a, b := start(t, n, 0xa), start(t, n, 0xb)
		defer stopAll(a, b)
		b.tr.AddPeer(a.id, []string{a.url()})
		a.tr.AddPeer(b.id, []string{"http://gone:1", "no url at all", b.url()})
		time.Sleep(time.Second)
		require.True(t, b.streaming(a), "a dials the URL that works")
		a.tr.UpdatePeer(b.id, []string{"http://gone:2"})
		n.Reset(a.host(), b.host())
		time.Sleep(time.Minute)
		require.False(t, b.streaming(a), "the old URLs are not used any more")
		a.tr.UpdatePeer(b.id, []string{b.url()})
		time.Sleep(time.Second)
		require.True(t, b.streaming(a))
	})
}

// In virtual time, both the round trip and the clock skew of a healthy peer are zero. The peer must become
// unhealthy when its server stops, and an unknown member (0x77) has no status at all.
func TestProbesMeasureRoundTripAndClockSkew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		synctest.Sleep(probeInterval)
		stream, pipeline := a.tr.streamProber.statusOf(b.id), a.tr.pipelineProber.statusOf(b.id)
		require.Equal(t, probeStatus{Healthy: true}, stream, "no time passes, and clocks are the same")
		require.True(t, pipeline.Healthy)
		b.halt()
		synctest.Sleep(probeInterval)
		stream = a.tr.streamProber.statusOf(b.id)
		require.False(t, stream.Healthy)
		require.Error(t, stream.Err)
		stream = a.tr.streamProber.statusOf(0x77)
		require.Equal(t, probeStatus{}, stream)
	})
}

func TestStartNeedsAnIDAndARaft(t *testing.T) {
	require.Error(t, (&Transport{Raft: &member{}}).Start())
	require.Error(t, (&Transport{ID: 1}).Start())
}

var errDisk = errors.New("disk full")

// Every message that is not delivered must be reported to raft with ReportUnreachable, and a failed snapshot
// also with ReportSnapshot. The expected numbers are running totals of the ReportUnreachable calls.
func TestUndeliveredMessagesAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a, b := start(t, n, 0xa), start(t, n, 0xb)
		defer stopAll(a, b)
		reported := func() int { u, _ := a.reports(b.id); return u }
		a.tr.AddPeer(b.id, []string{b.url()})

		b.process = func(context.Context, pb.Message) error { return errors.New("stopped") }
		a.send(b, pb.Message{Type: pb.MsgVote, Term: 1})
		synctest.Wait()
		require.Equal(t, 1, reported(), "ReportUnreachable must be called if the peer's raft refuses the message")

		b.halt()
		a.send(b, pb.Message{Type: pb.MsgSnap, Term: 1})
		synctest.Wait()
		require.Equal(t, 2, reported(), "ReportUnreachable must be called if there is no listener")
		_, snapshots := a.reports(b.id)
		require.Equal(t, []raft.SnapshotStatus{raft.SnapshotFailure}, snapshots)

		n.Cut(a.host(), b.host())
		b.serve()
		// Send enough messages to occupy every connection and fill the queue, and then one more.
		for range connPerPipeline + pipelineBufferMessages + 1 {
			a.send(b, pb.Message{Type: pb.MsgVote, Term: 1})
			synctest.Wait()
		}
		require.Equal(t, 3, reported(), "ReportUnreachable must be called if the queue is full")
		time.Sleep(postTimeout * pipelineBufferMessages)
		require.Equal(t, 3+connPerPipeline+pipelineBufferMessages, reported(),
			"ReportUnreachable must be called for each message without a response")
		n.Heal(a.host(), b.host())
	})
}

// Send drops messages for an unknown member, and for a peer that has been paused with CutPeer. In both cases,
// it must report the snapshot as failed, and must not make such a report for the heartbeat.
func TestSendReportsASnapshotThatItDrops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b := pair(t)
		defer stopAll(a, b)
		const unknown ids.ID = 0xc
		a.tr.CutPeer(b.id)

		for _, to := range []ids.ID{unknown, b.id} {
			a.tr.Send([]pb.Message{{Type: pb.MsgHeartbeat, To: uint64(to)}, {Type: pb.MsgSnap, To: uint64(to)}})
			_, snapshots := a.reports(to)
			require.Equal(t, []raft.SnapshotStatus{raft.SnapshotFailure}, snapshots, "member %s", to)
		}
	})
}
