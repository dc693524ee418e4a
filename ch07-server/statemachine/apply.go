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

// An Outcome is the result of applying one entry.
type Outcome struct {
	Request uint64 // ID of the request, used to find the caller that is waiting for Result
	Result  apply.Result
	Effects
}

// Effects lists what the owner of the machine has to do after an entry has been applied. Most entries
// have no effects.
type Effects struct {
	// ConfChange must be applied to Raft, and the resulting ConfState passed to SetConfState, before
	// the next entry is applied. If the change was rejected, its NodeID is raft.None. Otherwise it
	// must also be applied to the transport.
	ConfChange *raftpb.ConfChange

	// TermBegan is set for the empty entry that a new leader appends at the start of its term. It
	// can be set again later in that term, because Raft also leaves an empty entry in place of a
	// membership change that it drops.
	TermBegan bool

	// NoSpace is set if the database has exceeded its quota, so that the alarm must be raised.
	NoSpace bool

	// Hash, if not nil, must be called exactly once, in another goroutine. It computes the hash of
	// the history that a compaction is about to shorten, and further entries can be applied meanwhile.
	// The ok result is false if the compaction or the hash failed.
	Hash func() (h CompactionHash, ok bool)
}

// Apply executes e, which must directly follow the last applied entry, and advances the database's
// consistent index to e.Index. If Apply returns an error, this member must stop. A request that
// merely fails reports its error in the Outcome instead.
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

// applyEntryNormal decodes the request in an entry, and passes it to the v2 or the v3 applier.
func (m *Machine) applyEntryNormal(e *raftpb.Entry) (request uint64, res apply.Result, err error) {
	// During a replay, the database may already hold this entry's changes, but the v2 tree never does.
	held := e.Index <= m.db.ConsistentIndex()
	switch {
	case len(e.Data) == 0:
		m.effects.TermBegan = true
		return 0, apply.Result{}, nil
	case held && !pb.MayBeV2(e.Data): // nobody is waiting for it, so there is no need to decode it
		return 0, apply.Result{}, nil
	}

	start := time.Now()
	r, v2, err := pb.DecodeRaftEntry(e.Data)
	if err != nil {
		return 0, apply.Result{}, err
	}
	if v2 != nil { // applied even if the database is already past this entry (invariant 2)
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

// applyConfChange executes a membership change. Raft has to be told even about a rejected change, so
// that change is turned into a no-op by setting its node ID to raft.None.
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

// SetConfState stores cs, the ConfState that Raft returned when it applied [Effects.ConfChange].
func (m *Machine) SetConfState(cs raftpb.ConfState) {
	m.applied.ConfState = cs
	m.needsConfState = false
}

// newApplierV3 creates the appliers. The v3 applier is a chain that first checks permissions, then
// checks alarms and the quota, and finally executes the request.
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

// A CompactionHash is the hash of the history up to Revision, taken just before that revision was
// compacted. CompactRevision is the revision of the previous compaction.
type CompactionHash struct {
	Sum                       uint32
	Revision, CompactRevision int64
}

// hashingCompactions is an applier that hashes the history whenever it is compacted. The hash is
// started before the compaction, which then removes nothing until the hash is complete. Further
// entries can be applied in the meantime.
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
