package rafthttp

import (
	"log/slog"
	"sync"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/logbound"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// maxQueuedBytes limits the bytes in one mailbox: as many as raft has in flight to one member at
// most (512 appends of 512 KiB).
const maxQueuedBytes = 256 << 20

// mailbox is a queue of messages with a limit of messages and of bytes. A message that is larger
// than the limit is accepted if the queue is empty. Unlike a channel of that length, an empty
// mailbox needs no memory: a peer has several, and most are usually empty.
//
//  1. While there is a message, ready has a token, or a goroutine has received the token and not
//     called next yet.
//  2. queue[:head] has no messages.
type mailbox struct {
	maxMessages int
	maxBytes    int64
	ready       chan struct{} // has a token when there may be a message

	mu    sync.Mutex
	queue []pb.Message
	head  int   // of queue: the oldest message
	bytes int64 // of the messages, by weight
}

func newMailbox(messages int) *mailbox {
	return &mailbox{maxMessages: messages, maxBytes: maxQueuedBytes, ready: make(chan struct{}, 1)}
}

// put never waits. It returns false if the mailbox is full.
func (b *mailbox) put(m pb.Message) bool {
	w := weight(&m)
	b.mu.Lock()
	defer b.mu.Unlock()
	waiting := len(b.queue) - b.head
	if waiting >= b.maxMessages || waiting > 0 && b.bytes+w > b.maxBytes {
		return false
	}
	if len(b.queue) == cap(b.queue) && b.head > len(b.queue)/2 { // rather than grow
		n := copy(b.queue, b.queue[b.head:])
		clear(b.queue[n:])
		b.queue, b.head = b.queue[:n], 0
	}
	b.queue = append(b.queue, m)
	b.bytes += w
	b.wake()
	return true
}

// next removes the oldest message, if there is one. It MUST be called after a receive from ready,
// and may also be called without one.
func (b *mailbox) next(m *pb.Message) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.head == len(b.queue) {
		return false
	}
	*m = b.queue[b.head]
	b.queue[b.head] = pb.Message{}
	b.bytes -= weight(m)
	b.head++
	if b.head < len(b.queue) {
		b.wake()
		return true
	}
	b.queue, b.head = b.queue[:0], 0
	if cap(b.queue) > keptMessages {
		b.queue = nil
	}
	return true
}

// waiting returns how many messages there are.
func (b *mailbox) waiting() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.queue) - b.head
}

func (b *mailbox) wake() {
	select {
	case b.ready <- struct{}{}:
	default:
	}
}

const (
	keptMessages  = 1024 // the array of an empty queue is released if it is larger
	messageWeight = 256  // approximate size of the struct
	entryWeight   = 64
)

// weight returns the approximate size of a message in memory.
func weight(m *pb.Message) int64 {
	n := messageWeight + len(m.Context) + len(m.Snapshot.Data)
	for i := range m.Entries {
		n += entryWeight + len(m.Entries[i].Data)
	}
	return int64(n)
}

// dropLog logs messages that are dropped because a queue is full. While a peer does not answer
// there may be thousands in a second, so it logs only the first and the end.
type dropLog struct {
	lg       *slog.Logger
	receiver string // who is too slow, such as "the peer" or "raft"
	peer     ids.ID
	incident logbound.Incident
}

func (d *dropLog) dropped(m *pb.Message) {
	if d.incident.Occurred() {
		d.lg.Warn("dropping messages: "+d.receiver+" is not keeping up", "peer", d.peer, "type", m.Type)
	}
}

// delivered is called for each delivered message. It costs nothing unless messages were dropped.
func (d *dropLog) delivered() {
	if count, lasted, over := d.incident.Ended(); over {
		d.lg.Info("no longer dropping messages: "+d.receiver+" has caught up",
			"peer", d.peer, "dropped", count, "for", lasted)
	}
}
