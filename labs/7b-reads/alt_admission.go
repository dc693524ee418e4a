//go:build ignore

// Another solution of lab 7B. `go run ./labs verify` proves that it passes, too.
package admission

// Read chooses the step first.
func (c *Control) Read(needs Freshness) (Read, Step) {
	r := Read{c: c, needs: needs}
	step := Step{Do: CatchUp}
	if needs != Linearizable {
		step = r.identify()
	}
	return r, step
}

// CaughtUp begins with the success.
func (r *Read) CaughtUp(err error) Step {
	if err == nil {
		return r.identify()
	}
	return refuse(cmp.Or(r.refusal, err))
}

// Identified keeps the refusal apart from the error of the read.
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
