package demo

import "insideetcd/ch01-intro/support/lang"

// historyPicture draws a store's history on an axis, and below it the part that each watch request covers.
// Its exported fields are the state of a frame. For a v2 store, the revisions are indexes.
type historyPicture struct {
	Changes  map[int64]string `json:"changes"` // indexed by revision
	Oldest   int64            `json:"oldest"`  // the history before this revision is gone
	Bands    []*band          `json:"bands,omitempty"`
	Exchange *exchange        `json:"exchange,omitempty"` // drawn in place of the bands

	story lang.Story
}

// A band is one watch request, which covers the history starting at revision From.
type band struct {
	Kind   string `json:"kind"` // "stream", "watch" or "request"
	Option string `json:"option"`
	Header string `json:"header,omitempty"`
	From   int64  `json:"from"`
	Next   int64  `json:"next"` // the first revision that the caller still needs
	Broken bool   `json:"broken"`

	// Fates says what became of each revision's event. The values are keys of historyWords.
	Fates map[int64]string `json:"fates"`
}

func newHistoryPicture(story lang.Story) historyPicture {
	story.Drawing("history", historyWords)
	return historyPicture{story: story, Changes: map[int64]string{}}
}

func (p *historyPicture) draw(name string, sentence lang.Text) { p.story.Draw(name, p, sentence) }

// open adds a band and returns it.
func (p *historyPicture) open(kind, option string, from int64) *band {
	b := &band{Kind: kind, Option: option, From: from, Next: from, Fates: map[int64]string{}}
	p.Bands = append(p.Bands, b)
	return b
}

// deliver records that the caller has received the event of a revision.
func (b *band) deliver(revision int64) {
	b.Fates[revision] = "delivered"
	b.Next = revision + 1
}

var historyWords = map[string]lang.Text{
	"hint":      {EN: "The store's changes are at the top, numbered by revision (v3) or index (v2).", ZH: "最上方是修改歷史，數字是revision（v3）或索引（v2）。"},
	"history":   historyRow,
	"stream":    {EN: "Stream {}", ZH: "stream {}"},
	"watch":     {EN: "Watch {}", ZH: "watch {}"},
	"request":   {EN: "Request {}", ZH: "請求{}"},
	"needs":     {EN: "needs {} next", ZH: "接下來需要{}"},
	"delivered": {EN: "delivered", ZH: "已送達"},
	"quiet":     {EN: "notified: no events here", ZH: "進度通知：這一段沒有事件"},
	"lost":      {EN: "lost", ZH: "遺失"},
	"twice":     {EN: "delivered again", ZH: "重複送達"},
	"missed":    {EN: "missed", ZH: "漏掉了"},
	"refused":   {EN: "ErrCompacted", ZH: "已被壓縮"},
	"compacted": {EN: "compacted", ZH: "已壓縮"},
}
