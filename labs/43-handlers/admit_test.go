package handlers

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"insideetcd/ch01-intro/ids"
	"insideetcd/ch01-intro/support/lang"
	pb "insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/labs/internal/explain"
	"insideetcd/labs/internal/members"

	"github.com/stretchr/testify/require"
)

// Task 4.3.3: accepting or refusing a message. The tests ask its handler.

func TestAMessageReachesRaft(t *testing.T) {
	play(t, func(s *story) {
		m := s.start(local)
		for _, msg := range []pb.Message{vote(remote, local, 1), reversed(appendAfter(10, 2, 3, 2, 7)), vote(remote, local, 2)} {
			s.Tell(lang.Text{EN: "POST /raft: %s", ZH: "POST /raft：%s"}, show(msg))
			m.expectStatus(ruleAdmitted, 204, m.post(remote, body(msg), nil))
			m.expectReceived(ruleAdmitted, msg)
		}
		s.Tell(lang.Text{EN: "raft returns an error for the next message", ZH: "raft處理下一個訊息時傳回錯誤"})
		m.Refuse(errors.New("stopped"))
		answer := m.post(remote, body(vote(remote, local, 3)), nil)
		expect(s, ruleAnswer, lang.Text{EN: "answer", ZH: "回覆"}, "error processing raft message", strings.TrimSpace(answer.Body.String()))
	})
}

func TestAMessageThatIsNotForUsIsRefused(t *testing.T) {
	play(t, func(s *story) {
		m := s.start(local)
		for _, to := range []ids.ID{0xc, remote, 0} {
			s.Tell(lang.Text{EN: "POST /raft: %s", ZH: "POST /raft：%s"}, show(vote(remote, to, 1)))
			answer := m.post(remote, body(vote(remote, to, 1)), nil)
			m.expectStatus(ruleRefused, 412, answer)
			expect(s, ruleAnswer, lang.Text{EN: "answer", ZH: "回覆"}, "to field mismatch", strings.TrimSpace(answer.Body.String()))
			m.expectReceived(ruleRefused)
		}
	})
}

func TestARemovedMemberIsRefused(t *testing.T) {
	play(t, func(s *story) {
		m := s.start(local)
		m.Remove(0xdead)
		s.Tell(lang.Text{EN: "member dead has been removed; it sends %s", ZH: "成員dead已被移除；它送出%s"}, show(vote(0xdead, local, 1)))
		answer := m.post(0xdead, body(vote(0xdead, local, 1)), nil)
		m.expectStatus(ruleRefused, 403, answer)
		expect(s, ruleAnswer, lang.Text{EN: "answer", ZH: "回覆"}, `{"message":"cannot process message from removed member"}`, answer.Body.String())
		expect(s, ruleAnswer, "Content-Type", "application/json", answer.Result().Header.Get("Content-Type"))
		m.expectReceived(ruleRefused)
	})
}

// broken is a body that does not come to its end.
type broken struct{ io.Reader }

func (b broken) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	if err == io.EOF {
		err = errors.New("the connection is gone")
	}
	return n, err
}

func TestWhatCannotBeReadIsRefused(t *testing.T) {
	header := func(name, value string) func(*http.Request) {
		return func(r *http.Request) { r.Header.Set(name, value) }
	}
	for _, c := range []struct {
		reason lang.Text
		body   io.Reader
		change func(*http.Request)
		code   int
		answer string
	}{
		{lang.Text{EN: "no protobuf", ZH: "內容不是protobuf"}, strings.NewReader("\xff\xff"), nil, 400, "error unmarshalling raft message"},
		{lang.Text{EN: "a body that breaks off", ZH: "內容在中途斷掉"}, broken{body(vote(remote, local, 1))}, nil, 400, "error reading raft message"},
		{lang.Text{EN: "a local message", ZH: "僅供節點內部使用的訊息"}, body(pb.Message{Type: pb.MsgHup, From: uint64(remote), To: uint64(local)}), nil, 400, "wrong raft message type"},
		{lang.Text{EN: "another cluster", ZH: "來自其他叢集"}, body(vote(remote, local, 1)), header("X-Etcd-Cluster-ID", "c2"), 412, "cluster ID mismatch"},
		{lang.Text{EN: "a version too old", ZH: "版本太舊"}, body(vote(remote, local, 1)), header("X-Server-Version", "2.3.8"), 412, "incompatible version"},
		{lang.Text{EN: "another method", ZH: "方法不是POST"}, strings.NewReader(""), func(r *http.Request) { r.Method = http.MethodGet }, 405, "Method Not Allowed"},
	} {
		t.Run(c.reason.EN, func(t *testing.T) {
			play(t, func(s *story) {
				m := s.start(local)
				s.Tell(lang.Text{EN: "a request to /raft: %s", ZH: "送到/raft的請求：%s"}, explain.Phrase(c.reason))
				answer := m.post(remote, c.body, c.change)
				m.expectStatus(ruleRefused, c.code, answer)
				expect(s, ruleAnswer, lang.Text{EN: "answer", ZH: "回覆"}, c.answer, strings.TrimSpace(answer.Body.String()))
				m.expectReceived(ruleRefused)
			})
		})
	}
}

func TestAnUnknownSenderIsRemembered(t *testing.T) {
	play(t, func(s *story) {
		m, unknown := s.start(local), s.listen(0xe)
		s.Tell(lang.Text{EN: "member e, which is not known, is at %s and asks for a vote", ZH: "不認識的成員e位於%s，它要求投票"}, members.URL(0xe))
		m.expectStatus(ruleUnknown, 204, m.post(0xe, body(vote(0xe, local, 1)), nil))
		reply := vote(local, 0xe, 2)
		reply.Type = pb.MsgVoteResp
		m.send(reply)
		text, err := reply.Marshal()
		require.NoError(t, err)
		posts := unknown.posts()
		expect(s, ruleUnknown, lang.Text{EN: "requests that reach it", ZH: "它收到的請求數"}, 1, len(posts))
		expect(s, ruleUnknown, lang.Text{EN: "the request holds the reply", ZH: "請求的內容是投票的回覆"}, string(text), string(posts[0]))
	})
}
