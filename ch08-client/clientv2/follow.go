package clientv2

import "context"

// Follow returns a [Watcher] for programs that keep a copy of a key or a directory, such as a
// configuration or a list of services. The first call to Next returns the current state, as a Response
// whose Action is "get". Later calls return the changes made since then. If the watcher falls so far
// behind that it misses changes, Next returns the whole state again, and the program should replace its
// copy. If the key does not exist, the Node of the "get" response is nil.
//
//	for f := clientv2.Follow(keys, "/config", true); ; {
//		r, err := f.Next(ctx)
//		switch {
//		case err != nil:
//			return err // or wait a little and call Next again
//		case r.Action == "get":
//			config = replace(r.Node)
//		default:
//			config.apply(r)
//		}
//	}
func Follow(keys KeysAPI, key string, recursive bool) Watcher {
	return &follower{keys: keys, key: key, recursive: recursive}
}

type follower struct {
	keys      KeysAPI
	key       string
	recursive bool
	changes   Watcher // nil if Next has to read the whole state first
}

func (f *follower) Next(ctx context.Context) (*Response, error) {
	if f.changes != nil {
		change, err := f.changes.Next(ctx)
		if !IsEventIndexCleared(err) {
			return change, err
		}
		f.changes = nil
	}

	state, err := f.state(ctx)
	if err != nil {
		return nil, err
	}
	f.changes = f.keys.Watcher(f.key, &WatcherOptions{AfterIndex: state.Index, Recursive: f.recursive})
	return state, nil
}

// state reads the current contents of the key or directory. It uses a quorum read, because a lagging
// member could return contents that are older than the changes that Next has already reported.
func (f *follower) state(ctx context.Context) (*Response, error) {
	state, err := f.keys.Get(ctx, f.key, &GetOptions{Recursive: f.recursive, Sort: true, Quorum: true})
	if refusal, ok := err.(Error); ok && refusal.Code == ErrorCodeKeyNotFound {
		return &Response{Action: "get", Index: refusal.Index}, nil
	}
	return state, err
}
