package demo

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"insideetcd/ch01-intro/demo/board"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch01-intro/support/play"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/ch08-client/v3rpc/rpctypes"
)

// changes lets a picture show the puts that client can still read from its member. The reads are
// serializable, so they also work on a member that is cut off.
func (c *cluster) changes(client *clientv3.Client) board.Source {
	return func() board.Store {
		store := board.Store{Kind: "etcd"}
		for rev := int64(2); ; rev++ {
			r, err := client.Get(c.ctx, "", clientv3.WithPrefix(), clientv3.WithRev(rev), clientv3.WithSerializable())
			switch {
			case errors.Is(err, rpctypes.ErrFutureRev):
				return store
			case errors.Is(err, rpctypes.ErrCompacted):
				store.Oldest = rev + 1
				continue
			}

			store.Revision = rev
			for _, change := range board.Changes(play.Get(r, err).Kvs...) {
				if !slices.Contains(store.Changes, change) {
					store.Changes = append(store.Changes, change)
				}
			}
		}
	}
}

// drawUpdate draws a conditional update, and the status that an API server would give its controller.
func drawUpdate(picture *board.Board, server int, request string, succeeded bool) {
	status := "409 Conflict"
	if succeeded {
		status = "200 OK"
	}
	picture.Draw(updatesPod.With(status), board.Call{
		Client: server, Request: request, Response: fmt.Sprint("succeeded: ", succeeded),
		Refused: !succeeded, Note: reportsStatus.With(status),
	})
}

// drawResult draws a read or a watch with its result. The sentence applies only if the call succeeded.
func drawResult(picture *board.Board, sentence lang.Text, result string, call board.Call) {
	call.Response, call.Refused = strings.CutPrefix(result, "etcdserver: mvcc: ")
	if call.Refused {
		sentence, call.Note = needsHistory, reportsStatus.With("410 Gone")
	}
	picture.Draw(sentence, call)
}

var (
	apiServers = []lang.Text{{EN: "API server 1", ZH: "1號API server"}, {EN: "API server 2", ZH: "2號API server"}}

	serves        = lang.Text{EN: "serves controller %d", ZH: "為%d號控制器服務"}
	reportsStatus = lang.Text{EN: "reports %s", ZH: "回覆%s"}
	threePods     = lang.Text{EN: "Each pod is one key in etcd.", ZH: "每個pod是etcd中的一個鍵。"}
	updatesPod    = lang.Text{
		EN: "A controller updates pod a with resourceVersion 2, and gets %s.",
		ZH: "控制器帶著resourceVersion 2更新pod a，得到%s。",
	}
	firstPage = lang.Text{
		EN: "The first page fixes the revision of the list.",
		ZH: "第1頁確定了整個list的revision。",
	}
	podChanges = lang.Text{EN: "Pod c changes between the pages.", ZH: "兩頁之間，pod c被修改了。"}
	secondPage = lang.Text{
		EN: "The second page is read at the same revision.",
		ZH: "第2頁仍按同一個revision讀取。",
	}
	watchesRest = lang.Text{
		EN: "The watch begins where the list ends.",
		ZH: "watch正好從list結束的地方開始。",
	}
	needsHistory = lang.Text{
		EN: "The request needs a revision that has been compacted.",
		ZH: "請求所需的revision已經被壓縮了。",
	}
)
