//go:build ignore

// Another solution of lab 8.3. `go run ./labs verify` proves that it passes, too.
package clientv2

import "context"

func (f *follower) Next(ctx context.Context) (*Response, error) {
	if f.changes == nil {
		state, err := f.state(ctx)
		if err == nil {
			f.changes = f.keys.Watcher(f.key, &WatcherOptions{Recursive: f.recursive, AfterIndex: state.Index})
		}
		return state, err
	}
	change, err := f.changes.Next(ctx)
	if IsEventIndexCleared(err) {
		f.changes = nil
		return f.Next(ctx)
	}
	return change, err
}

func (f *follower) state(ctx context.Context) (*Response, error) {
	state, err := f.keys.Get(ctx, f.key, &GetOptions{Quorum: true, Sort: true, Recursive: f.recursive})
	if refusal, _ := err.(Error); IsKeyNotFound(refusal) {
		state, err = &Response{Action: "get", Index: refusal.Index}, nil
	}
	return state, err
}
