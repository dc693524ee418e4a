package raft_test

import (
	"context"
	"fmt"
	"log"

	"insideetcd/ch03-etcdraft/raft"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// This example runs a cluster with a single member, and shows how to handle a Ready: save, send, apply,
// advance. A real application also writes to disk and calls Tick from a timer; see package raftexample.
func Example() {
	ctx := context.Background()
	storage := raft.NewMemoryStorage()
	config := &raft.Config{
		ID:              1,
		ElectionTick:    10,
		HeartbeatTick:   1,
		Storage:         storage,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 256,
		Logger:          raft.DiscardLogger(),
	}
	node := raft.StartNode(config, []raft.Peer{{ID: 1}})
	defer node.Stop()

	handleReady := func() {
		rd := <-node.Ready()
		check(storage.Save(rd))
		// With more members, rd.Messages are sent here.
		for _, e := range rd.CommittedEntries {
			fmt.Println("apply", raft.DescribeEntry(e))
			if e.Type == pb.EntryConfChange {
				var cc pb.ConfChange
				check(cc.Unmarshal(e.Data))
				node.ApplyConfChange(cc)
			}
		}
		node.Advance()
	}

	handleReady() // the first entry makes node 1 a voter
	check(node.Campaign(ctx))
	handleReady() // a new leader appends an empty entry
	check(node.Propose(ctx, []byte("hello")))
	handleReady()

	// Output:
	// apply 1/t1 EntryConfChange v1
	// apply 2/t2 EntryNormal ""
	// apply 3/t2 EntryNormal "hello"
}

// exampleConfig returns the configuration that the examples use for the member with the given ID.
func exampleConfig(id uint64, storage raft.Storage) *raft.Config {
	return &raft.Config{
		ID:              id,
		ElectionTick:    10,
		HeartbeatTick:   1,
		Storage:         storage,
		MaxSizePerMsg:   1 << 20,
		MaxInflightMsgs: 256,
		Logger:          raft.DiscardLogger(),
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// This example runs three members on one goroutine, and delivers their messages by calling Step. It
// proposes a value on one follower, and then starts a linearizable read on the other.
func ExampleRawNode() {
	peers := []raft.Peer{{ID: 1}, {ID: 2}, {ID: 3}}
	nodes := map[uint64]*raft.RawNode{}
	storages := map[uint64]*raft.MemoryStorage{}
	for _, peer := range peers {
		storages[peer.ID] = raft.NewMemoryStorage()
		node, err := raft.NewRawNode(exampleConfig(peer.ID, storages[peer.ID]))
		check(err)
		check(node.Bootstrap(peers))
		nodes[peer.ID] = node
	}

	handleReady := func(id uint64) {
		node := nodes[id]
		rd := node.Ready()
		check(storages[id].Save(rd))

		for _, m := range rd.Messages {
			check(nodes[m.To].Step(m))
		}

		for _, e := range rd.CommittedEntries {
			if e.Type == pb.EntryConfChange {
				var cc pb.ConfChange
				check(cc.Unmarshal(e.Data))
				node.ApplyConfChange(cc)
			} else if len(e.Data) > 0 {
				fmt.Printf("member %d applies %q at index %d\n", id, e.Data, e.Index)
			}
		}
		for _, read := range rd.ReadStates {
			fmt.Printf("member %d may serve %q once it has applied index %d\n", id, read.RequestCtx, read.Index)
		}
		node.Advance(rd)
	}

	runUntilIdle := func() {
		for busy := true; busy; {
			busy = false
			for _, peer := range peers {
				if nodes[peer.ID].HasReady() {
					handleReady(peer.ID)
					busy = true
				}
			}
		}
	}

	runUntilIdle()
	check(nodes[1].Campaign())
	runUntilIdle()
	fmt.Println("the leader is member", nodes[2].BasicStatus().Lead)

	check(nodes[2].Propose([]byte("x=1")))
	runUntilIdle()

	nodes[3].ReadIndex([]byte("read 1"))
	runUntilIdle()

	// Output:
	// the leader is member 1
	// member 1 applies "x=1" at index 5
	// member 2 applies "x=1" at index 5
	// member 3 applies "x=1" at index 5
	// member 3 may serve "read 1" once it has applied index 5
}

// This example restarts a member from a snapshot and the entries that follow it. The node delivers the
// committed entries again, so that the application can rebuild its state.
func ExampleRestartNode() {
	// A real application reads these three values from its disk.
	snapshot := pb.Snapshot{
		Data:     []byte("x=1"),
		Metadata: pb.SnapshotMetadata{Index: 10, Term: 2, ConfState: pb.ConfState{Voters: []uint64{1, 2, 3}}},
	}
	entries := []pb.Entry{
		{Index: 11, Term: 2, Data: []byte("x=2")},
		{Index: 12, Term: 2, Data: []byte("x=3")}, // saved, but not known to be committed
	}
	hardState := pb.HardState{Term: 2, Vote: 1, Commit: 11}

	storage := raft.NewMemoryStorage()
	check(storage.ApplySnapshot(snapshot))
	check(storage.Append(entries))
	check(storage.SetHardState(hardState))
	fmt.Printf("restore %s\n", snapshot.Data)

	node := raft.RestartNode(exampleConfig(1, storage))
	defer node.Stop()

	rd := <-node.Ready()
	for _, e := range rd.CommittedEntries {
		fmt.Printf("apply %s\n", e.Data)
	}
	node.Advance()

	// Output:
	// restore x=1
	// apply x=2
}

// This example takes a snapshot and then discards most of the entries that it covers. Keeping a few of
// them lets a follower that is slightly behind catch up without being sent the whole snapshot.
func ExampleMemoryStorage_Compact() {
	storage := raft.NewMemoryStorage()
	for i := uint64(1); i <= 100; i++ {
		check(storage.Append([]pb.Entry{{Index: i, Term: 1}}))
	}

	const applied, keep = 90, 10
	members := &pb.ConfState{Voters: []uint64{1, 2, 3}} // the last result of ApplyConfChange
	snapshot, err := storage.CreateSnapshot(applied, members, []byte("the state after entry 90"))
	check(err)
	// A real application saves the snapshot to disk here.
	check(storage.Compact(applied - keep))

	first, err := storage.FirstIndex()
	check(err)
	fmt.Println("the snapshot ends at index", snapshot.Metadata.Index)
	fmt.Println("the log starts at index", first)

	// Output:
	// the snapshot ends at index 90
	// the log starts at index 81
}
