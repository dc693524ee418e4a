package rafthttp

import (
	"io"
	"time"

	pb "insideetcd/ch03-etcdraft/raftpb"
)

// streamType identifies one of the two streams that run in each direction between two members.
type streamType string

const (
	streamTypeMessage  streamType = "message"  // carries any type of message; see codec.go
	streamTypeMsgAppV2 streamType = "msgappv2" // carries only MsgApp; see msgappv2_codec.go
)

// The paths of the peer protocol, relative to a member's peer URL.
const (
	RaftPrefix         = "/raft"
	RaftStreamPrefix   = RaftPrefix + "/stream"
	RaftSnapshotPrefix = RaftPrefix + "/snapshot"
	ProbingPrefix      = RaftPrefix + "/probing"
)

// endpoint returns the URL path for this type of stream. The member that requests the stream appends its
// own ID to the path.
func (t streamType) endpoint() string {
	if t == streamTypeMsgAppV2 {
		return RaftStreamPrefix + "/msgapp"
	}
	return RaftStreamPrefix + "/message"
}

const (
	// ConnReadTimeout limits how long a single read may take on a connection between members.
	ConnReadTimeout = 5 * time.Second

	// ConnWriteTimeout limits how long a single write may take on a connection between members.
	ConnWriteTimeout = 5 * time.Second

	// heartbeatInterval is the time between the keepalive messages on a stream (see linkHeartbeat). It
	// is short enough that the receiver's read does not time out even if one keepalive is late.
	heartbeatInterval = ConnReadTimeout / 3

	// These are the capacities of each peer's queues, in messages.
	streamBufferMessages   = 4096 // outgoing messages waiting to be written to a stream
	receiveBufferMessages  = 4096 // incoming messages waiting for raft
	proposalBufferMessages = 4096 // incoming proposals waiting for raft
)

// An outgoingConn is the sending end of a stream. It wraps the HTTP response to the peer's request,
// which streamHandler hands over to a streamWriter.
type outgoingConn struct {
	t streamType
	io.Writer
	flusher
	io.Closer        // lets the handler return, after which no writes are allowed
	interrupt func() // makes a blocked Write fail; may be nil
}

// A flusher sends buffered data. Unlike http.Flusher, it returns an error, so that a streamWriter notices
// a broken stream immediately.
type flusher interface{ Flush() error }

func isMsgApp(m *pb.Message) bool { return m.Type == pb.MsgApp }

func isMsgSnap(m *pb.Message) bool { return m.Type == pb.MsgSnap }

func (t streamType) encoder(w io.Writer) encoder {
	if t == streamTypeMsgAppV2 {
		return newMsgAppV2Encoder(w)
	}
	return newMessageEncoder(w)
}

func (t streamType) decoder(r io.Reader, local, remote uint64) decoder {
	if t == streamTypeMsgAppV2 {
		return newMsgAppV2Decoder(r, local, remote)
	}
	return newMessageDecoder(r)
}
