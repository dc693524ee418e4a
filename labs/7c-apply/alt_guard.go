//go:build ignore

// This is an alternative solution to lab 7C, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package apply

func (g *guardedApplierV3) Apply(index uint64, r *pb.InternalRaftRequest) Result {
	if changesKeys(r) && g.alarms.Active(pb.AlarmType_CORRUPT) {
		return Result{Err: ErrCorrupt}
	}
	full := g.alarms.Active(pb.AlarmType_NOSPACE)
	if full && g.limit.NeedsSpace(r) {
		return Result{Err: ErrNoSpace}
	}
	if full || g.limit.AvailableAtApply(r) {
		return g.ApplierV3.Apply(index, r)
	}
	g.raise()
	if res := g.ApplierV3.Apply(index, r); res.Err != nil {
		return res
	}
	return Result{Err: ErrNoSpace}
}
