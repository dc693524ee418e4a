package demo

import (
	"context"
	"fmt"
	"regexp"
	"time"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch03-etcdraft/demo/sequence"
	"insideetcd/ch08-client/clientv3"
)

var (
	tokenTitle   = lang.Text{EN: "1. A user who may read only the key a signs in:", ZH: "1. 只能讀取鍵a的使用者登入："}
	noTokenTitle = lang.Text{EN: "2. Calls without a token:", ZH: "2. 不帶token的呼叫："}
	slowTitle    = lang.Text{EN: "1. m3 takes 10 s to apply an entry:", ZH: "1. m3套用一個條目需要10秒："}
	aloneTitle   = lang.Text{EN: "2. m3 is cut off from the other members:", ZH: "2. m3與其他成員之間的網路中斷："}
	turnsTitle   = lang.Text{EN: "One client with three endpoints reads nine times:", ZH: "一個客戶端有三個endpoint，連續讀取九次："}

	putTimesOut = lang.Text{EN: "The client sends a put to member m3, and it times out.", ZH: "客戶端把put發給成員m3，結果逾時了。"}
	readsLeader = lang.Text{EN: "The client reads the key from the leader, m1.", ZH: "客戶端從Leader m1讀取這個鍵。"}
)

// playAuth enables authentication, and shows which calls succeed with a restricted token and with none.
func playAuth(c *cluster) {
	anonymous := c.client("anonymous", "m1")
	first := c.put(anonymous, "a", "1")
	last := c.put(anonymous, "b", "secret")
	for _, name := range []string{"root", "reader"} {
		play.Get(anonymous.RoleAdd(c.ctx, name))
		play.Get(anonymous.UserAdd(c.ctx, name, "password"))
		play.Get(anonymous.UserGrantRole(c.ctx, name, name))
	}
	play.Get(anonymous.RoleGrantPermission(c.ctx, "reader", "a", "", clientv3.PermissionType(clientv3.PermRead)))
	play.Get(anonymous.AuthEnable(c.ctx))

	c.Title(tokenTitle)
	token := play.Get(anonymous.Authenticate(c.ctx, "reader", "password")).Token
	c.expect("token:", regexp.MustCompile("[A-Za-z]").ReplaceAllString(token, "x"), ".")
	reader := c.clientWithToken(token, "reader", "m1")
	c.expect("get a:", c.get(reader, "a"), "a=1")
	c.expect("get b:", c.get(reader, "b"), "denied")
	c.expect("watch a:", report(reader.Watch(c.ctx, "a", clientv3.WithRev(first))), "a=1")
	watched := report(reader.Watch(c.ctx, "a", clientv3.WithFromKey(), clientv3.WithRev(last)))
	c.expect("watch all keys from a:", regexp.MustCompile(".* desc = ").ReplaceAllString(watched, ""), "denied")
	time.Sleep(6 * time.Minute)
	c.expect("get a, 6 minutes later:", c.get(reader, "a"), "invalid auth token")

	c.Title(noTokenTitle)
	c.expect("put:", errorOf(anonymous.Put(c.ctx, "a", "2")), "empty")
	c.Show("%-29s %s", "grant a lease:", errorOf(anonymous.Grant(c.ctx, 60)))
	c.expect("compact:", errorOf(anonymous.Compact(c.ctx, last)), "empty")
}

// playTimeout shows two puts that fail with the same timeout, although only one of them is lost.
func playTimeout(c *cluster) {
	m1, m3 := c.client("client", "m1"), c.client("client", "m3")
	d := sequence.New(c.Story, watchHint, c.history(m1), lane("m3"), aClient, lane("m1"))
	draw := func(member, request string, reply any, sentence lang.Text) {
		d.Draw(request, sequence.Call{From: aClient, To: lane(member), Ask: request, Reply: reply}, sentence)
	}
	put := func(key string) {
		start := time.Now()
		result := errorOf(m3.Put(c.ctx, key, "1"))
		c.expect(fmt.Sprintf("m3  put %s=1, after %d s:", key, time.Since(start)/time.Second), result, "timed out")
		draw("m3", "put "+key+"=1", timeoutReply, putTimesOut)
	}

	c.Title(slowTitle)
	c.slowM3.Store(true)
	put("a")
	c.expect("m1  get a:", c.get(m1, "a"), "a=1")
	draw("m1", "get a", "a=1", readsLeader)

	c.Title(aloneTitle)
	c.Cut("m3")
	note := lang.Text{EN: "cut off from m1 and m2", ZH: "與其他成員斷開"}
	d.Draw("cut", sequence.Call{From: lane("m3"), Note: note, Lost: "party"}, m3IsCut)
	time.Sleep(10 * time.Second)
	put("b")
	c.Heal("m3")
	time.Sleep(10 * time.Second)
	c.expect("m1  get b, after m3 is back:", c.get(m1, "b"), "not found")
	draw("m1", "get b", "not found", readsLeader)
}

// playEndpoints shows how a client spreads its calls over the members, and avoids a member that stops
// responding.
func playEndpoints(c *cluster) {
	client := c.client("client", "m1", "m2", "m3")
	c.put(client, "a", "1")
	time.Sleep(time.Second) // let the client connect to all three

	readNine := func() map[string]int {
		counts := map[string]int{}
		for range 9 {
			ctx, cancel := context.WithTimeout(c.ctx, 2*time.Second)
			if response, err := client.Get(ctx, "a"); err == nil {
				counts[c.names[response.Header.MemberId]]++
			} else {
				counts[noResponse]++
			}
			cancel()
		}
		return counts
	}

	c.Title(turnsTitle)
	n := readNine()
	c.expect("all members respond:", fmt.Sprintf("m1 %d, m2 %d, m3 %d", n["m1"], n["m2"], n["m3"]), "m1 3, m2 3, m3 3")

	c.Network().Cut("client", "m3")
	n = readNine()
	counts := fmt.Sprintf("m1 and m2 %d, timed out %d", n["m1"]+n["m2"], n[noResponse])
	c.expect("m3 is connected, but silent:", counts, "out 1")
}
