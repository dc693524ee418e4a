package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"insideetcd/ch01-intro/support/trace"
)

// The registers type is the default [Application]. Each server has a [Store], whose keys the clients
// write, compare-and-swap and read.
type registers struct {
	machines []*replica
	truth    Store             // the expected state, which reflects every entry that any server has applied
	applied  uint64            // index of the last entry in truth
	placed   map[uint64]uint64 // maps the ID of each committed request to its log index
}

// A replica is the state machine of one server in the default application.
type replica struct {
	all     *registers
	server  Server
	store   Store
	applied uint64
	kept    image
}

// An image is the durable copy of a state machine, as of the entry at index.
type image struct {
	index uint64
	store Store
}

func newApplication(engine Engine, plan Case) (Application, error) {
	if h, ok := engine.(ApplicationEngine); ok {
		plan.Actions = nil
		return h.NewApplication(plan)
	}
	return &registers{placed: map[uint64]uint64{}}, nil
}

func (r *registers) NewMachine(s Server) (Machine, error) {
	m := &replica{all: r, server: s}
	r.machines = append(r.machines, m)
	return m, nil
}

func (r *registers) CompleteRequest(op *Op, history []Op) {
	if op.Kind == CAS {
		op.Old = lastSeen(history, op.Key)
	}
}

// lastSeen returns the value that key had according to the latest response to any client.
func lastSeen(history []Op, key string) (value string) {
	newest := int64(0)
	for i := range history {
		op := &history[i]
		if op.Key != key || op.Outcome != Answered || op.Return < newest {
			continue
		}
		newest, value = op.Return, op.Seen
		if op.Kind == "put" || op.Kind == "cas" && op.Seen == op.Old {
			value = op.New
		}
	}
	return value
}

// CheckHistory checks that the servers' final states reflect all committed entries (the second half of
// invariant 7), and that the history is linearizable (invariant 10).
func (r *registers) CheckHistory(history []Op) error {
	want := string(r.truth.Marshal())
	for _, m := range r.machines {
		if m.applied != r.applied || m.server.Node() == nil {
			continue // the server is still applying entries after the test write, or has been removed
		}
		if got := string(m.store.Marshal()); got != want {
			return &Violation{
				Invariant: NothingAcknowledgedLost,
				Node:      m.server.ID(),
				Message: fmt.Sprintf("after entry %d its state machine holds %q; the committed entries make %q",
					m.applied, got, want),
			}
		}
	}
	return Linearizable(history)
}

func (r *registers) Close() {}

// take applies an entry to the expected state, r.truth. It is called the first time that any server
// applies the entry. If the entry's request has already been committed at another index, take returns a
// *Violation.
func (r *registers) take(e *Entry) error {
	r.applied = e.Index
	if e.Config != 0 {
		return nil
	}
	command, _, ok := r.truth.Apply(e.Data)
	if !ok {
		return nil
	}

	if other := r.placed[command.ID]; other != 0 {
		return &Violation{
			Invariant: EngineContract,
			Message: fmt.Sprintf("request #%d was proposed once and is committed twice, as entries %d and %d",
				command.ID, other, e.Index),
		}
	}
	r.placed[command.ID] = e.Index
	return nil
}

// Start loads the machine's own durable state or the log's snapshot, whichever is newer.
func (m *replica) Start(found Stored) (applied uint64, err error) {
	m.store, m.applied = m.kept.store.clone(), m.kept.index
	if found.Snapshot.Index > m.applied {
		m.applied = found.Snapshot.Index
		m.store, err = UnmarshalStore(found.Snapshot.State)
	}
	return m.applied, err
}

func (m *replica) Crash() error {
	m.store = Store{}
	return nil
}

func (m *replica) Request(op *Op) error {
	if op.Kind == Get {
		return m.server.Node().Read(op.ID)
	}
	command := Command{ID: op.ID, Op: op.Kind, Key: op.Key, Old: op.Old, New: op.New}
	return m.server.Node().Propose(command.Encode())
}

func (m *replica) Apply(e *Entry) error {
	m.applied = e.Index
	if e.Index > m.all.applied {
		if err := m.all.take(e); err != nil {
			return err
		}
	}
	if e.Config != 0 {
		return nil
	}
	if command, before, ok := m.store.Apply(e.Data); ok {
		m.server.Answer(command.ID, before, e.Index)
	}
	return nil
}

func (m *replica) Read(r ReadState) error {
	if op := m.server.Waiting(r.ID); op != nil {
		m.server.Answer(r.ID, m.store.Get(op.Key), r.Index)
	}
	return nil
}

func (m *replica) Tick() error { return nil }

func (m *replica) Snapshot() ([]byte, error) { return m.store.Marshal(), nil }

func (m *replica) Install(s *Snapshot) (err error) {
	m.applied = s.Index
	if m.store, err = UnmarshalStore(s.State); err != nil {
		return err
	}
	return m.Keep()
}

func (m *replica) Keep() error {
	m.kept = image{index: m.applied, store: m.store.clone()}
	return nil
}

func (m *replica) Hash() (sum uint64, ok bool) { return m.store.hash(), true }

func (m *replica) Lines() []string { return strings.Fields(string(m.store.Marshal())) }

// A Command is a write to the cluster's [Store]. It is encoded as text to keep the logs readable:
//
//	#17 put a 17      sets a to 17
//	#18 cas a 17 18   sets a to 18 if it is 17
//
// A value of "-" stands for a key that does not exist.
type Command struct {
	ID       uint64 // unique ID of the request
	Op       string // put or cas
	Key      string
	Old, New string // Old is used only by cas
}

// Encode returns the form in which the command is stored in a log entry.
func (c Command) Encode() []byte {
	b := make([]byte, 0, 24)
	b = append(b, '#')
	b = strconv.AppendUint(b, c.ID, 10)
	b = appendWord(b, c.Op)
	b = appendWord(b, c.Key)
	if c.Op == "cas" {
		b = appendWord(b, dash(c.Old))
	}
	return appendWord(b, dash(c.New))
}

func appendWord(b []byte, word string) []byte { return append(append(b, ' '), word...) }

// ParseCommand is the inverse of [Command.Encode]. It returns false if data is not a command.
func ParseCommand(data []byte) (c Command, ok bool) {
	var words [5]string
	n := 0
	for rest := string(data); rest != ""; n++ {
		if n == len(words) {
			return c, false
		}
		words[n], rest, _ = strings.Cut(rest, " ")
	}
	if n < 4 || words[0] == "" || words[0][0] != '#' {
		return c, false
	}

	id, err := strconv.ParseUint(words[0][1:], 10, 64)
	c = Command{ID: id, Op: words[1], Key: words[2], New: undash(words[n-1])}
	if c.Op == "cas" {
		c.Old = undash(words[3])
	}
	return c, err == nil && (c.Op == "put" && n == 4 || c.Op == "cas" && n == 5)
}

func dash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

func undash(s string) string {
	if s == "-" {
		return ""
	}
	return s
}

// A Store is the replicated state machine, a small key-value store kept as a sorted list.
type Store struct {
	pairs []pair
}

type pair struct{ key, value string }

// Get returns the value of key, or "" if the key does not exist.
func (s *Store) Get(key string) string {
	for i := range s.pairs {
		if s.pairs[i].key == key {
			return s.pairs[i].value
		}
	}
	return ""
}

func (s *Store) put(key, value string) {
	at, found := slices.BinarySearchFunc(s.pairs, key, func(p pair, k string) int { return strings.Compare(p.key, k) })
	if found {
		s.pairs[at].value = value
		return
	}
	s.pairs = slices.Insert(s.pairs, at, pair{key, value})
}

// Apply executes the command in an entry's data, and returns the command along with the previous value
// of the command's key. If there is no command, as in a new leader's empty entry, Apply does nothing and
// returns false.
func (s *Store) Apply(data []byte) (c Command, before string, ok bool) {
	if c, ok = ParseCommand(data); !ok {
		return c, "", false
	}
	before = s.Get(c.Key)
	if c.Op == "put" || before == c.Old {
		s.put(c.Key, c.New)
	}
	return c, before, true
}

// Marshal encodes the store in a form such as "a=17\nb=5\n". Equal stores have equal encodings.
func (s *Store) Marshal() []byte {
	var b bytes.Buffer
	for _, p := range s.pairs {
		fmt.Fprintf(&b, "%s=%s\n", p.key, p.value)
	}
	return b.Bytes()
}

// UnmarshalStore is the inverse of Marshal.
func UnmarshalStore(state []byte) (Store, error) {
	var s Store
	for line := range strings.Lines(string(state)) {
		key, value, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		if !ok {
			return s, fmt.Errorf("sim: stored state contains %q, which is not a key=value pair", line)
		}
		s.put(key, value)
	}
	return s, nil
}

// hash returns a hash of the store's contents.
func (s *Store) hash() (sum uint64) {
	for _, p := range s.pairs {
		sum = trace.Mix(trace.Mix(sum, hashOf(p.key)), hashOf(p.value))
	}
	return sum
}

func (s *Store) clone() Store { return Store{pairs: slices.Clone(s.pairs)} }
