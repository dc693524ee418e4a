package demo

import (
	"fmt"

	"insideetcd/ch01-intro/demo/board"
	"insideetcd/ch01-intro/model"
	"insideetcd/ch01-intro/support/lang"
)

// undelete reads a price that the shop of lesson 9 has lost. The history still has it.
func undelete(story lang.Story) error {
	const tea = "prices/tea"
	store := model.New()
	picture := board.New(story, "shop", colleagueAndYou, historyOf("etcd", store))

	do(store, put(tea, "88.00"), put(tea, "98.00"), put("orders/501", "tea"))
	picture.Draw(shopIsOpen)
	before := store.Rev()
	do(store, del(tea))
	picture.Draw(priceIsDeleted, call{Request: "del " + tea})

	price := string(get(store, tea, before).Value)
	request := fmt.Sprintf("get %s\n--rev=%d", tea, before)
	story.Show("get %s --rev=%d: %s", tea, before, price)
	picture.Draw(priceIsFound, call{Client: 1, Request: request, Response: price, ReadAt: before})
	check(price == "98.00", "the history has the latest price")
	return nil
}

var (
	aboutUndelete   = lang.Text{EN: "reading a key that has been deleted", ZH: "讀出已經刪除的鍵"}
	colleagueAndYou = []lang.Text{{EN: "Your colleague", ZH: "同事"}, {EN: "You", ZH: "你"}}

	shopIsOpen     = lang.Text{EN: "The shop has raised a price, and taken an order.", ZH: "網店調了一次價，又接了一張訂單。"}
	priceIsDeleted = lang.Text{EN: "The deletion adds a tombstone.", ZH: "刪除只是追加了一個墓碑。"}
	priceIsFound   = lang.Text{EN: "The revision before it still has the price.", ZH: "在它的前一個revision，價格還在。"}
)
