package demo

import (
	"fmt"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/v2store"
)

var (
	nodeTree = lang.Text{
		EN: "Three files are written to an empty store. Then /app is listed:",
		ZH: "在空的儲存中寫入三個檔案，再列出/app的內容：",
	}
	nodeSwap = lang.Text{
		EN: "Clients A and B have both read /app/owner at index 2. Each tries to become the owner:",
		ZH: "客戶端A和B都讀到了索引2的/app/owner，都想成為擁有者：",
	}
	nodeTTL = lang.Text{
		EN: "A file expires at second 5. It is read three times:",
		ZH: "一個檔案在第5秒到期。讀取它三次：",
	}
)

// playNode demonstrates the v2 store's files and directories, compare-and-swap, and TTLs.
func playNode(story lang.Story) error {
	var now clock
	s := v2store.NewWithClock(now.now)
	p := newV2Picture(story, nodeFrames, 0)
	p.members = []v2Member{{store: s}}

	story.Title(nodeTree)
	p.show("host", "set /app/db/host", outcome(s.Set("/app/db/host", file, "h1", permanent)))
	p.show("owner", "set /app/owner", outcome(s.Set("/app/owner", file, "none", permanent)))
	p.show("note", "set /app/_note", outcome(s.Set("/app/_note", file, "hi", permanent)))
	listing, err := s.Get("/app", recursive)
	if err != nil {
		return err
	}
	p.Listed = showTree(story, listing.Node, "")
	p.draw("list", "get /app, recursive", "")
	p.show("get note", "get /app/_note", outcome(s.Get("/app/_note", exact)))
	p.Missing = "/app/owner/x"
	p.show("below", "get /app/owner/x", outcome(s.Get("/app/owner/x", exact)))

	story.Title(nodeSwap)
	for _, client := range []string{"A", "B"} {
		e, err := s.CompareAndSwap("/app/owner", "", 2, client, permanent)
		p.Client = v2Client{Name: client, Path: "/app/owner", Expected: 2, Won: err == nil}
		p.expect(client == "A" || err != nil, "/app/owner")
		p.show("swap "+client, client+": swap if index is 2", outcome(e, err))
	}

	story.Title(nodeTTL)
	if _, err := s.Set("/session", file, "A", until(5)); err != nil {
		return err
	}
	p.members[0].clock = &now
	for _, now = range []clock{0, 4.5, 7} {
		e, err := s.Get("/session", exact)
		if err != nil {
			return err
		}
		p.show(fmt.Sprint("session ", now), fmt.Sprintf("get /session at %vs", now), fmt.Sprint("ttl ", e.Node.TTL))
	}
	return nil
}

// showTree prints n and its descendants as an indented listing, and returns their paths.
func showTree(story lang.Story, n *v2store.NodeExtern, indent string) []string {
	story.Show("%s%s", indent, describe(n))
	paths := []string{n.Key}
	for _, child := range n.Nodes {
		paths = append(paths, showTree(story, child, indent+"  ")...)
	}
	return paths
}
