package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"

	client "go.etcd.io/etcd/client/v2"
)

// An env holds the state of one scenario, and prints its results. To make the output the same in every
// run, it prints indexes relative to the start of the scenario, and omits expiration times and IDs.
type env struct {
	ctx      context.Context
	endpoint string
	client   client.Client
	keys     client.KeysAPI
	base     uint64 // the store's index when the scenario began
}

// aborted is the panic value that stops a scenario after an unexpected error.
type aborted struct{ error }

// must returns value, or aborts the scenario if err is not nil.
func must[T any](value T, err error) T {
	if err != nil {
		panic(aborted{err})
	}
	return value
}

// begin creates an empty directory for the scenario. Indexes are then printed relative to the index at
// which this directory was created.
func (s *env) begin(dir string) {
	_, _ = s.keys.Delete(s.ctx, dir, &client.DeleteOptions{Recursive: true})
	s.base = must(s.keys.Set(s.ctx, dir, "", &client.SetOptions{Dir: true})).Node.ModifiedIndex
}

// show prints the result of a call to the keys API, for example:
//
//	set  →  set "/a" = "1" (created 1, modified 1), index 1
func (s *env) show(what string, r *client.Response, err error) {
	if err != nil {
		fmt.Printf("%s  →  %s\n", what, s.failure(err))
		return
	}

	fmt.Printf("%s  →  %s %s", what, r.Action, s.node(r.Node))
	if r.PrevNode != nil {
		fmt.Printf(", before: %s", s.node(r.PrevNode))
	}
	fmt.Printf(", index %d\n", r.Index-s.base)
	if r.Node != nil {
		s.list(r.Node.Nodes, "    ")
	}
}

// print returns a function that prints a response or error with [env.show]. It lets a scenario pass both
// results of a call directly, as in s.print("get")(s.keys.Get(…)).
func (s *env) print(what string) func(*client.Response, error) {
	return func(r *client.Response, err error) { s.show(what, r, err) }
}

func (s *env) list(nodes client.Nodes, indent string) {
	for _, n := range nodes {
		fmt.Printf("%s%s\n", indent, s.node(n))
		s.list(n.Nodes, indent+"    ")
	}
}

func (s *env) node(n *client.Node) string {
	if n == nil {
		return "nothing"
	}
	text := fmt.Sprintf("%q = %q", n.Key, n.Value)
	if n.Dir {
		text = fmt.Sprintf("directory %q", n.Key)
	}
	text += fmt.Sprintf(" (created %d, modified %d", n.CreatedIndex-s.base, n.ModifiedIndex-s.base)
	if n.TTL != 0 {
		text += fmt.Sprintf(", %v left, expires %t", n.TTLDuration(), n.Expiration != nil)
	}
	return text + ")"
}

// indexes matches the store indexes in the Cause field of an error. For example, the cause of a failed
// comparison contains two indexes.
var indexes = regexp.MustCompile(`\b\d+\b`)

// failure formats an error, making any store indexes in it relative to the start of the scenario.
func (s *env) failure(err error) string {
	var refusal client.Error
	if !errors.As(err, &refusal) {
		return err.Error()
	}

	index := "0"
	if refusal.Index > 0 {
		index = fmt.Sprint(refusal.Index - s.base)
	}
	cause := indexes.ReplaceAllStringFunc(refusal.Cause, func(absolute string) string {
		n, _ := strconv.ParseUint(absolute, 10, 64)
		return fmt.Sprint(n - s.base)
	})

	text := fmt.Sprintf("%d %s: %s, index %s", refusal.Code, refusal.Message, cause, index)
	if client.IsKeyNotFound(err) {
		text += " (IsKeyNotFound)"
	}
	return text
}

// printResult prints value, or err if it is not nil. It is used for all APIs other than the keys API.
func printResult(what string, value any, err error) {
	if err != nil {
		value = err
	}
	fmt.Printf("%s  →  %v\n", what, value)
}
