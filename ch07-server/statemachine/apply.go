package statemachine

import (
	"cmp"
	"fmt"
	"time"

	pb "insideetcd/ch01-intro/api/etcdserverpb"
	"insideetcd/ch01-intro/version"
	"insideetcd/ch03-etcdraft/raft"
	"insideetcd/ch03-etcdraft/raftpb"
	"insideetcd/ch07-server/apply"
)

// Outcome is the result of applying one entry.
type Outcome struct {
	Request uint64 // the caller waits for Result under this request ID
	Result  apply.Result
	Effects
}

// Effects are the actions that an entry requires outside the machine. Most
// entries have none.
type Effects struct {
	// ConfChange MUST be applied in raft BEFORE the next entry is applied here; SetConfState then
	// takes the ConfState that raft returns. A refused change has the node raft.None; any other one
	// must also be applied to the transport.
	ConfChange *raftpb.ConfChange
	// TermBegan says that this was the first entry of a leader.
	TermBegan bool
	// NoSpace says that the database exceeds its quota, and the alarm must be
	// raised.
	NoSpace bool
	// Hash MUST be called once, in another goroutine: it returns the hash of the data before a
	// compaction, while further entries are applied. ok is false if there was nothing to compact.
	Hash func() (h CompactionHash, ok bool)
}

// Apply executes the entry after the last one. The error of a wrong request is in the result; a
// returned error means that this member must stop. When Apply returns, the consistent index
// includes the entry.
func (m *Machine) Apply(e *raftpb.Entry) (Outcome, error) {
	if e.Index != m.applied.Index+1 {
		panic(fmt.Sprintf("statemachine: entry %d follows applied entry %d", e.Index, m.applied.Index))
	}
	if m.needsConfState {
		panic(fmt.Sprintf("statemachine: entry %d comes before the ConfState of entry %d", e.Index, m.applied.Index))
	}
	m.applying = e.Index
	m.effects = Effects{}
	var out Outcome
	var err error
	switch e.Type {
	case raftpb.EntryNormal:
		out.Request, out.Result, err = m.applyEntryNormal(e)
	case raftpb.EntryConfChange:
		out.Request, out.Result, err = m.applyConfChange(e)
	default:
		err = fmt.Errorf("%w: entry type %s", apply.ErrUnsupported, e.Type)
	}
	if err != nil {
		return Outcome{Request: out.Request}, err
	}
	if m.db.ConsistentIndex() < e.Index {
		m.kv.SetConsistentIndex(e.Index)
	}
	m.applied.Index, m.applied.Term = e.Index, e.Term
	out.Effects = m.effects
	return out, nil
}

// applyEntryNormal decodes the request in an entry, and passes it to the applier of its API.
func (m *Machine) applyEntryNormal(e *raftpb.Entry) (request uint64, res apply.Result, err error) {
	held := e.Index <= m.db.ConsistentIndex() // in the database already: only the tree still needs it
	switch {
	case len(e.Data) == 0:
		m.effects.TermBegan = true
		return 0, apply.Result{}, nil
	case held && !pb.MayBeV2(e.Data): // not decoded: no caller waits for it
		return 0, apply.Result{}, nil
	}
	start := time.Now()
	r, v2, err := pb.DecodeRaftEntry(e.Data)
	if err != nil {
		return 0, apply.Result{}, err
	}
	if v2 != nil { // also below the consistent index (invariant 2)
		res, err := apply.ApplyV2Request(m.applyV2, v2)
		observeApply("v2", v2.Method, start, cmp.Or(err, res.Err))
		return v2.ID, res, err
	}
	request = r.ID
	if request == 0 {
		request = r.GetHeader().GetID()
	}
	if held {
		return request, apply.Result{}, nil
	}
	if !apply.Supported(r) {
		return request, apply.Result{}, apply.ErrUnsupported
	}
	res = m.applyV3.Apply(e.Index, r)
	observeApply("v3", operation(r), start, res.Err)
	return request, res, nil
}

// applyConfChange executes a membership change. A refused one must still be
// applied in the raft library, as a change of node 0.
func (m *Machine) applyConfChange(e *raftpb.Entry) (uint64, apply.Result, error) {
	cc := new(raftpb.ConfChange)
	if err := cc.Unmarshal(e.Data); err != nil {
		return 0, apply.Result{}, err
	}
	m.effects.ConfChange = cc
	m.needsConfState = true
	if refused := m.cluster.ValidateConfigurationChange(*cc); refused != nil {
		cc.NodeID = raft.None
		return cc.ID, apply.Result{Err: refused}, nil
	}
	if err := m.cluster.Apply(*cc); err != nil {
		return cc.ID, apply.Result{}, err
	}
	return cc.ID, apply.Result{Resp: m.cluster.Members()}, nil
}

// SetConfState sets the ConfState that raft has returned for
// Effects.ConfChange.
func (m *Machine) SetConfState(cs raftpb.ConfState) {
	m.applied.ConfState = cs
	m.needsConfState = false
}

// newApplierV3 stacks the appliers: permissions are checked first, then alarms; last comes the
// execution.
func (m *Machine) newApplierV3() {
	m.applyV2 = apply.NewApplierV2(m.lg, m.tree, m.cluster, m.enableVersion)
	base := apply.NewApplierV3(m.kv, m.lessor, m.alarms, m.authStore)
	if m.cfg.HashCompactions {
		base = hashingCompactions{base, m}
	}
	raise := func() { m.effects.NoSpace = true }
	m.applyV3 = apply.Authorize(apply.Guard(base, m.alarms, m.quota, raise), m.authStore, m.lessor)
}

func (m *Machine) enableVersion(v version.Version) {
	m.lg.Info("enabled capabilities for version", "cluster-version", v.MajorMinor())
}

// CompactionHash is the hash of the history up to Revision, at which a compaction is about to
// remove a part of it. The previous compaction was at CompactRevision.
type CompactionHash struct {
	Sum                       uint32
	Revision, CompactRevision int64
}

// hashingCompactions hashes the history up to the revision of a compaction. The hash begins BEFORE
// the compaction, which removes nothing until it is done; entries are applied meanwhile.
type hashingCompactions struct {
	apply.ApplierV3
	m *Machine
}

func (h hashingCompactions) Apply(index uint64, r *pb.InternalRaftRequest) apply.Result {
	if r.Compaction == nil {
		return h.ApplierV3.Apply(index, r)
	}
	finish := h.m.kv.BeginHash(r.Compaction.Revision)
	res := h.ApplierV3.Apply(index, r)
	h.m.effects.Hash = func() (CompactionHash, bool) {
		sum, _, before, err := finish()
		hash := CompactionHash{Sum: sum, Revision: r.Compaction.Revision, CompactRevision: before}
		return hash, err == nil && res.Err == nil
	}
	return res
}
