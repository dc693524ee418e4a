package rafthttp

import (
	"log/slog"
	"sync"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/logbound"
	pb "insideetcd/ch03-etcdraft/raftpb"
)

// maxQueuedBytes limits the total size of the messages in one mailbox. It equals the amount of data that
// the etcd server lets raft have in flight to one member, which is 512 append messages of 512 KiB each.
const maxQueuedBytes = 256 << 20

// A mailbox is a queue that limits both the number of messages and their total size. An empty mailbox
// accepts a message of any size. Unlike a buffered channel, a mailbox allocates memory only when it is
// used, which matters because each peer has several mailboxes and most of them are usually empty.
//
// Invariant: whenever the queue holds a message, either the ready channel holds a token, or a goroutine
// has taken the token and is about to call the next method.
type mailbox struct {
	maxMessages int
	maxBytes    int64
	ready       chan struct{} // holds a token when there may be a message

	mu    sync.Mutex
	queue []pb.Message
	bytes int64 // the total size of the queued messages, as estimated by the weight function
}

func newMailbox(messages int) *mailbox {
	return &mailbox{maxMessages: messages, maxBytes: maxQueuedBytes, ready: make(chan struct{}, 1)}
}

// put adds m to the queue without blocking. It returns false if the mailbox is full.
func (b *mailbox) put(m pb.Message) bool {
	w := weight(&m)
	b.mu.Lock()
	defer b.mu.Unlock()

	waiting := len(b.queue)
	if waiting >= b.maxMessages || waiting > 0 && b.bytes+w > b.maxBytes {
		return false
	}

	b.queue = append(b.queue, m)
	b.bytes += w
	b.wake()
	return true
}

// next moves the oldest message into m, or returns false if the mailbox is empty. A goroutine that
// receives from b.ready must call this method afterward. Otherwise the queued messages could go unnoticed.
func (b *mailbox) next(m *pb.Message) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	if len(b.queue) == 0 {
		return false
	}
	*m = b.queue[0]
	b.queue[0] = pb.Message{} // otherwise the array would keep the message's data alive
	b.queue = b.queue[1:]
	b.bytes -= weight(m)
	if len(b.queue) > 0 {
		b.wake()
	}
	return true
}

// waiting returns the number of queued messages.
func (b *mailbox) waiting() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.queue)
}

func (b *mailbox) wake() {
	select {
	case b.ready <- struct{}{}:
	default:
	}
}

const (
	messageWeight = 256 // the approximate size of a pb.Message, without its data
	entryWeight   = 64  // the approximate size of a pb.Entry, without its data
)

// weight returns the approximate size of a message in memory.
func weight(m *pb.Message) int64 {
	n := messageWeight + len(m.Context) + len(m.Snapshot.Data)
	for i := range m.Entries {
		n += entryWeight + len(m.Entries[i].Data)
	}
	return int64(n)
}

// A dropLog logs that messages are being dropped because a queue is full. An unresponsive peer can cause
// thousands of drops per second, so a dropLog writes a line only when the dropping starts and when it ends.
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

// delivered is called after a message has been queued successfully. If a period of dropping messages has now
// ended, delivered logs how many were lost. The call is cheap unless messages have been dropped recently.
func (d *dropLog) delivered() {
	if count, lasted, over := d.incident.Ended(); over {
		d.lg.Info("no longer dropping messages: "+d.receiver+" has caught up",
			"peer", d.peer, "dropped", count, "for", lasted)
	}
}
