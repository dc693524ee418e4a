//go:build ignore

// This is an alternative solution to lab 7B, which `go run ./labs verify` uses to prove that the tests
// accept more than one correct answer.
package admission

// Read starts a read and returns its first step. This version assumes that the member must first catch
// up with the leader, and replaces that step if the read is not linearizable.
func (c *Control) Read(needs Freshness) (Read, Step) {
	r := Read{c: c, needs: needs}
	step := Step{Do: CatchUp}
	if needs != Linearizable {
		step = r.identify()
	}
	return r, step
}

// CaughtUp tells the read how the member's attempt to catch up with the leader ended, and returns the
// next step. This version handles the successful case first.
func (r *Read) CaughtUp(err error) Step {
	if err == nil {
		return r.identify()
	}
	return refuse(cmp.Or(r.refusal, err))
}

// Identified continues a read after the caller has been identified: it checks the caller's permission
// and performs the read. This version tracks a denied permission separately from an error in the read.
func (r *Read) Identified(who *auth.Info, err error, permitted func(*auth.Info) error, do func() error) Step {
	if err != nil {
		return refuse(err)
	}

	var refusal error
	if r.c.State.Accounts().Enabled() {
		refusal = permitted(who)
	}
	if refusal == nil {
		if r.hasRead {
			return refuse(r.outcome)
		}
		r.hasRead = true
		r.outcome = do()
	}

	if r.c.State.Accounts().Version() != r.accountsVersion {
		return r.identify()
	}
	if refusal == nil || r.needs != Serializable || r.refusal != nil || r.c.Member.Leader() == 0 {
		return refuse(cmp.Or(refusal, r.outcome))
	}
	r.refusal = refusal
	return Step{Do: CatchUp}
}
