package demo

import (
	"errors"
	"math/rand/v2"
	"slices"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/raft"
)

var (
	wrongConfigs = lang.Text{
		EN: "1. Three settings that keep a node from starting:",
		ZH: "1. 這三種設定讓節點無法啟動：",
	}
	timeouts = lang.Text{
		EN: "2. 100 nodes with ElectionTick 10 never hear from a leader:",
		ZH: "2. 100個節點的ElectionTick都是10，都收不到Leader的訊息：",
	}
	flood = lang.Text{
		EN: "3. A leader stops getting responses, and clients make 1000 proposals of 1 KiB:",
		ZH: "3. Leader再也收不到回覆，客戶端卻提議了1000次，每次1 KiB：",
	}
)

func playConfig(s lang.Story) error {
	s.Title(wrongConfigs)
	s.Show("ID 0: %v", refusal(func(c *raft.Config) { c.ID = 0 }))
	s.Show("ElectionTick 1: %v", refusal(func(c *raft.Config) { c.ElectionTick = 1 }))
	s.Show("lease reads: %v", refusal(func(c *raft.Config) { c.ReadOnlyOption = raft.ReadOnlyLeaseBased }))

	s.Title(timeouts)
	var ticks []int
	for seed := range uint64(100) {
		ticks = append(ticks, ticksUntilCampaign(seed))
	}
	s.Show("campaigns after %d to %d ticks", slices.Min(ticks), slices.Max(ticks))

	s.Title(flood)
	c := config(diskOfThree())
	c.MaxInflightMsgs = 4
	c.MaxUncommittedEntriesSize = 16 << 10
	n := leader(c)
	defer n.Stop()

	dropped := 0
	for range 1000 {
		if errors.Is(n.Propose(background, make([]byte, 1<<10)), raft.ErrProposalDropped) {
			dropped++
		}
	}

	rd := <-n.Ready()
	s.Show("MaxInflightMsgs %d: %d messages to S%d", c.MaxInflightMsgs, len(rd.Messages), rd.Messages[0].To)
	s.Show("MaxUncommittedEntriesSize %d: %d entries kept, %d dropped",
		c.MaxUncommittedEntriesSize, len(rd.Entries), dropped)
	return expect(dropped > 0, "the log of a leader without a majority is limited")
}

// refusal applies edit to a valid Config, and creates a node from the result. It returns the value that raft
// panics with, or nil if raft accepts the Config.
func refusal(edit func(*raft.Config)) (reason any) {
	defer func() { reason = recover() }()
	c := config(diskOfThree())
	edit(c)
	play.Get(raft.NewRawNode(c))
	return nil
}

// ticksUntilCampaign returns how many ticks a follower with the given random seed waits before it campaigns.
func ticksUntilCampaign(seed uint64) (ticks int) {
	c := config(diskOfThree())
	c.RandIntn = rand.New(rand.NewPCG(seed, 0)).IntN
	n := play.Get(raft.NewRawNode(c))
	for n.BasicStatus().RaftState == raft.StateFollower {
		n.Tick()
		ticks++
	}
	return ticks
}
