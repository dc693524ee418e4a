package main

import (
	"fmt"
	"strings"
	"time"

	client "go.etcd.io/etcd/client/v2"
)

func keys(s *env) {
	s.print("set")(s.keys.Set(s.ctx, "/keys/a", "1", nil))
	s.print("set again")(s.keys.Set(s.ctx, "/keys/a", "2", nil))
	s.print("update")(s.keys.Update(s.ctx, "/keys/a", "3"))
	s.print("create")(s.keys.Create(s.ctx, "/keys/b", ""))
	s.print("get")(s.keys.Get(s.ctx, "keys/a", nil))
	s.print("get with quorum")(s.keys.Get(s.ctx, "/keys/a/", &client.GetOptions{Quorum: true}))
	noValue := &client.SetOptions{NoValueOnSuccess: true}
	s.print("set with NoValueOnSuccess")(s.keys.Set(s.ctx, "/keys/a", "4", noValue))
	s.print("delete")(s.keys.Delete(s.ctx, "/keys/a", nil))

	needEscaping := []string{
		"空格 and space", "?x=1&y#z", "%2e%2f+;,:@$'\"<>\\^`{|}~[]*!", "\x00\x01\x7f", "new\nline\r\t",
	}
	for _, name := range needEscaping {
		s.print(fmt.Sprintf("set %q", name))(s.keys.Set(s.ctx, "/keys/odd/"+name, name, nil))
		s.print(fmt.Sprintf("get %q", name))(s.keys.Get(s.ctx, "/keys/odd/"+name, nil))
	}
	s.print("list")(s.keys.Get(s.ctx, "/keys/odd", &client.GetOptions{Sort: true}))

	big := strings.Repeat("0123456789abcdef", 1<<14)
	must(s.keys.Set(s.ctx, "/keys/big", big, nil))
	fmt.Println("256 KiB read back intact:", must(s.keys.Get(s.ctx, "/keys/big", nil)).Node.Value == big)
}

func directories(s *env) {
	for _, key := range []string{"x/1", "x/2", "x/deep/3", "y", "_hidden", "x/_hidden/4"} {
		must(s.keys.Set(s.ctx, "/directories/"+key, key, nil))
	}
	s.print("list")(s.keys.Get(s.ctx, "/directories", &client.GetOptions{Sort: true}))
	s.print("list all")(s.keys.Get(s.ctx, "/directories", &client.GetOptions{Sort: true, Recursive: true}))
	s.print("a hidden key by its name")(s.keys.Get(s.ctx, "/directories/_hidden", nil))
	expiringDir := &client.SetOptions{Dir: true, TTL: 100 * time.Second}
	s.print("make a directory")(s.keys.Set(s.ctx, "/directories/made", "ignored", expiringDir))

	r, err := s.keys.CreateInOrder(s.ctx, "/directories/queue", "first", nil)
	s.inOrder("queue", r, err)
	withTTL := &client.CreateInOrderOptions{TTL: 50 * time.Second}
	r, err = s.keys.CreateInOrder(s.ctx, "/directories/queue", "second", withTTL)
	s.inOrder("queue with a TTL", r, err)

	for _, options := range []client.DeleteOptions{{}, {Dir: true}, {Recursive: true}} {
		s.print(fmt.Sprintf("delete with %+v", options))(s.keys.Delete(s.ctx, "/directories/x", &options))
	}
	s.print("delete an empty one")(s.keys.Delete(s.ctx, "/directories/made", &client.DeleteOptions{Dir: true}))
}

// inOrder prints the result of CreateInOrder. The server names the new key after the key's creation
// index, which varies between runs, so inOrder replaces that index in the name with "INDEX".
func (s *env) inOrder(what string, r *client.Response, err error) {
	if err == nil {
		want := fmt.Sprintf("/directories/queue/%020d", r.Node.CreatedIndex)
		if r.Node.Key == want {
			r.Node.Key = "/directories/queue/INDEX"
		}
	}
	s.show(what, r, err)
}

func conditions(s *env) {
	set := func(options client.SetOptions) {
		what := fmt.Sprintf("set if %q %q", options.PrevValue, options.PrevExist)
		if options.PrevIndex > 0 {
			what += fmt.Sprintf(" at %d", options.PrevIndex-s.base)
		}
		s.print(what)(s.keys.Set(s.ctx, "/conditions/k", "new", &options))
	}

	set(client.SetOptions{PrevExist: client.PrevExist})
	set(client.SetOptions{PrevValue: "new"})
	set(client.SetOptions{PrevExist: client.PrevNoExist})
	set(client.SetOptions{PrevExist: client.PrevNoExist})
	set(client.SetOptions{PrevExist: client.PrevExist})
	set(client.SetOptions{PrevValue: "new"})
	set(client.SetOptions{PrevValue: "old"})

	index := must(s.keys.Get(s.ctx, "/conditions/k", nil)).Node.ModifiedIndex
	set(client.SetOptions{PrevIndex: index})
	set(client.SetOptions{PrevIndex: index})
	set(client.SetOptions{PrevIndex: index, PrevValue: "old"})
	set(client.SetOptions{PrevIndex: index, PrevValue: "new", PrevExist: client.PrevExist})

	for _, options := range []client.DeleteOptions{{PrevValue: "old"}, {PrevIndex: index}, {PrevValue: "new"}} {
		what := fmt.Sprintf("delete if %q, with an index: %t", options.PrevValue, options.PrevIndex > 0)
		s.print(what)(s.keys.Delete(s.ctx, "/conditions/k", &options))
	}
}

func refused(s *env) {
	must(s.keys.Set(s.ctx, "/refused/file", "v", nil))
	must(s.keys.Set(s.ctx, "/refused/dir/file", "v", nil))
	set := func(what, key, value string, options client.SetOptions) {
		s.print(what)(s.keys.Set(s.ctx, key, value, &options))
	}

	s.print("get a missing key")(s.keys.Get(s.ctx, "/refused/none/below", nil))
	s.print("delete a missing key")(s.keys.Delete(s.ctx, "/refused/none", nil))
	s.print("update a missing key")(s.keys.Update(s.ctx, "/refused/none", "v"))
	s.print("create an existing key")(s.keys.Create(s.ctx, "/refused/file", "v"))
	s.print("set a directory")(s.keys.Set(s.ctx, "/refused/dir", "v", nil))
	set("swap a directory", "/refused/dir", "v", client.SetOptions{PrevValue: "v"})
	s.print("set below a file")(s.keys.Set(s.ctx, "/refused/file/below", "v", nil))
	s.print("get below a file")(s.keys.Get(s.ctx, "/refused/file/below", nil))
	s.print("set the root")(s.keys.Set(s.ctx, "/", "v", nil))
	s.print("delete the root")(s.keys.Delete(s.ctx, "/", &client.DeleteOptions{Recursive: true}))
	s.print("queue in a file")(s.keys.CreateInOrder(s.ctx, "/refused/file", "v", nil))

	set("refresh without a TTL", "/refused/file", "", client.SetOptions{Refresh: true})
	set("refresh with a value", "/refused/file", "v", client.SetOptions{Refresh: true, TTL: time.Minute})
	set("refresh a missing key", "/refused/none", "",
		client.SetOptions{Refresh: true, TTL: time.Minute, PrevExist: client.PrevExist})
	set("an invalid value for PrevExist", "/refused/file", "v", client.SetOptions{PrevExist: "perhaps"})
}

func expiry(s *env) {
	s.print("set with a TTL")(s.keys.Set(s.ctx, "/expiry/k", "v", &client.SetOptions{TTL: 100 * time.Second}))
	refresh := &client.SetOptions{TTL: 200 * time.Second, Refresh: true, PrevExist: client.PrevExist}
	s.print("refresh")(s.keys.Set(s.ctx, "/expiry/k", "", refresh))
	s.print("update without a TTL")(s.keys.Update(s.ctx, "/expiry/k", "for ever"))

	after := must(s.keys.Set(s.ctx, "/expiry/d", "", &client.SetOptions{Dir: true, TTL: time.Second})).Index
	must(s.keys.Set(s.ctx, "/expiry/d/child", "v", nil))
	w := s.keys.Watcher("/expiry", &client.WatcherOptions{AfterIndex: after + 1, Recursive: true})
	r, err := w.Next(s.ctx)
	if err == nil && r.PrevNode != nil {
		// These values depend on timing.
		r.Index = s.base
		r.PrevNode.TTL = 0
	}
	s.show("a directory expires", r, err)
	s.print("and so do its contents")(s.keys.Get(s.ctx, "/expiry/d/child", nil))
}
