package cli

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/labs/internal/journal"
	"insideetcd/labs/internal/lab"
	"insideetcd/labs/internal/module"
	"insideetcd/labs/internal/texts"
	"insideetcd/labs/internal/verify"
)

// runVerify implements the verify command, which checks that labs are sound (see package verify).
func runVerify(ctx context.Context, p *program, args []string) error {
	set := p.flags("verify")
	all := set.Bool("all", false, texts.FlagAll.In(p.in))
	by := set.String("by", "", texts.FlagLabBy.In(p.in))
	effort := set.String("effort", string(verify.Usual), texts.FlagEffort.In(p.in))
	only := set.Int("proof", 0, texts.FlagProof.In(p.in))
	if err := parse(set, args); err != nil {
		return err
	}

	clone, labs, err := p.labs()
	if err != nil {
		return err
	}
	if err := verify.Fields(os.DirFS(clone)); err != nil {
		return err
	}

	v := verify.Verifier{Root: clone, Effort: verify.Effort(*effort), Only: *only, In: p.in, Commands: commandNames()}
	switch {
	case !slices.Contains(verify.Efforts, v.Effort) || v.Only < 0 || v.Only > verify.Proofs:
		err = texts.Errorf(texts.VerifyUsage)
	case *all:
		var version string
		version, err = module.Digest(clone)
		v.Journal = journal.Open[string](p.cache("proofs.json"), version)
	case *by != "":
		i := choose(*by, len(labs))
		labs = labs[i : i+1]
	default:
		labs, err = namedLabs(clone, set.Args())
	}
	if err != nil {
		return err
	}

	proven := true
	for _, l := range labs {
		p.say(texts.Graded, l.ID, l.Title.In(p.in))
		v.Lab = l
		err := v.Run(ctx, func(proof verify.Proof) {
			p.showProof(proof)
			proven = proven && proof.Err == nil
		})
		if err != nil {
			return err
		}
	}
	if !proven {
		return errReported
	}
	return nil
}

// namedLabs returns the labs with the given IDs. It returns an error if ids is empty.
func namedLabs(clone string, ids []string) (labs []lab.Lab, err error) {
	if len(ids) == 0 {
		return nil, texts.Errorf(texts.VerifyUsage)
	}
	for _, id := range ids {
		l, err := lab.Find(clone, id)
		if err != nil {
			return nil, err
		}
		labs = append(labs, l)
	}
	return labs, nil
}

// choose deterministically maps a string, such as a commit hash, to a number in the range [0, n).
func choose(by string, n int) int {
	sum := sha256.Sum256([]byte(by))
	return int(binary.BigEndian.Uint64(sum[:]) % uint64(n))
}

func (p *program) showProof(proof verify.Proof) {
	took := proof.Took.Round(100 * time.Millisecond).String()
	if proof.Resumed {
		took = texts.Resumed.In(p.in)
	}

	mark, detail := "ok    ", fmt.Sprintf("%s (%s)", proof.Detail, took)
	if proof.Err != nil {
		mark, detail = "FAILED", proof.Err.Error()
	}

	p.show(fmt.Sprintf("%s %d  %s", mark, proof.Number, proof.Claim.In(p.in)))
	p.row(lang.Text{}, detail)
}
