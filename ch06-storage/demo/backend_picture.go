package demo

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"insideetcd/ch01-intro/api/mvccpb"
	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch06-storage/backend"
	"insideetcd/ch06-storage/mvcc"
)

// A batchFrame is one frame of the "batch" picture. It shows each place where a record can be: the
// buffer that readers use, the open write transaction (the batch), and the file.
type batchFrame struct {
	Step   lang.Text    `json:"step"`
	Read   batchRecords `json:"read"`            // what a reader gets
	Older  bool         `json:"older,omitempty"` // whether that reader began before the last put
	Buffer batchRecords `json:"buffer"`
	Batch  batchPlace   `json:"batch"` // the changes that have not been committed yet
	File   batchPlace   `json:"file"`
	Copy   batchPlace   `json:"copy,omitzero"` // the leftover of an interrupted defragmentation
	Gone   batchRecords `json:"gone"`          // records that were removed in an earlier step
}

// batchRecords maps revisions to labels such as "a=1". If the map describes changes, an empty label
// means that the record is removed.
type batchRecords map[int64]string

// A batchPlace describes the contents of a database file or of the uncommitted write transaction.
type batchPlace struct {
	Records batchRecords `json:"records"`
	Index   uint64       `json:"index"` // the index of the last applied log entry
}

// A batchPicture draws the frames for the demo in [playBackend].
type batchPicture struct {
	story lang.Story
	s     *storage
	keys  map[int64][]byte // the backend key of every record seen so far, by revision
	gone  batchRecords     // the records that have been removed so far
}

func newBatchPicture(story lang.Story, s *storage) *batchPicture {
	story.Drawing("batch", batchWords)
	return &batchPicture{story: story, s: s, keys: map[int64][]byte{}, gone: batchRecords{}}
}

// draw adds a frame that shows the storage's current state, together with the result of a read.
func (p *batchPicture) draw(name string, read mvcc.RangeResult, sentence lang.Text) {
	if p.story.Picture == nil {
		return
	}

	f := batchFrame{
		Step:  cmp.Or(batchSteps[name], lang.Text{EN: name, ZH: name}),
		Read:  batchRecords{},
		Older: read.Rev < p.s.Rev(),
		File:  p.file("db"),
		Gone:  maps.Clone(p.gone),
	}
	for _, kv := range read.KVs {
		f.Read[kv.ModRevision()] = batchText(kv)
	}
	if _, err := os.Stat(filepath.Join(p.s.dir, backendLeftover)); err == nil {
		f.Copy = p.file(backendLeftover)
	}
	f.Buffer = p.buffer()
	f.Batch = p.batch(f.File.Records)

	// Records never change, so a record that is in both the file and the batch is being removed. If
	// it reappears later, one of the labs' deliberate bugs has brought it back.
	for rev, saved := range f.File.Records {
		if _, isRemoved := f.Batch.Records[rev]; isRemoved {
			p.gone[rev] = saved
		} else if p.gone[rev] != "" {
			sentence = batchIsBack.With(pairsOf(read))
		}
	}

	// Each frame needs a name of its own.
	if slices.ContainsFunc(p.story.Picture.Frames, func(drawn lang.Frame) bool { return drawn.Name == name }) {
		name += " again"
	}
	p.story.Draw(name, f, sentence)
}

// file returns the records and the consistent index that a member would find if it started from the
// named database file.
func (p *batchPicture) file(name string) batchPlace {
	crashed := p.s.openCopy(name)
	defer crashed.remove()
	tx := crashed.backend.ConcurrentReadTx()
	defer tx.Unlock()
	return batchPlace{Records: p.records(tx), Index: crashed.ConsistentIndex()}
}

// buffer returns the changes that a new reader would find in the write buffer.
func (p *batchPicture) buffer() batchRecords {
	tx := p.s.backend.ConcurrentReadTx()
	defer tx.Unlock()

	seen := p.records(tx)
	changes := batchRecords{}
	for rev, key := range p.keys {
		if backend.IsBuffered(tx, backend.BucketKey, key) {
			changes[rev] = seen[rev]
		}
	}
	return changes
}

// batch returns the differences between the open write transaction and the records in the file.
func (p *batchPicture) batch(file batchRecords) batchPlace {
	tx := p.s.backend.BatchTx()
	tx.Lock()
	defer tx.Unlock()

	seen := p.records(tx)
	changes := batchRecords{}
	for rev := range p.keys {
		if seen[rev] != file[rev] {
			changes[rev] = seen[rev]
		}
	}
	return batchPlace{Records: changes, Index: p.s.backend.ConsistentIndex()}
}

// records returns the records that tx sees, and adds their keys to p.keys.
func (p *batchPicture) records(tx backend.ReadTx) batchRecords {
	records := batchRecords{}
	must(tx.UnsafeForEach(backend.BucketKey, func(k, v []byte) error {
		rev, err := mvcc.ParseRevision(k)
		records[rev.Main] = batchText(v)
		p.keys[rev.Main] = slices.Clone(k)
		return err
	}))
	return records
}

// batchText returns the label for a record, which is "a=1" for a put and "a †" for a tombstone.
func batchText(kv mvccpb.RawKeyValue) string {
	if kv.Version() == 0 {
		return fmt.Sprintf("%s †", kv.Key())
	}
	return fmt.Sprintf("%s=%s", kv.Key(), kv.Value())
}

var (
	batchFirstPut = lang.Text{
		EN: "a=1 can be read immediately, but is not in the file yet.",
		ZH: "a=1立刻就能讀到，但還不在檔案裡。",
	}
	batchSecondPut = lang.Text{EN: "The next put joins the same batch.", ZH: "下一個put加入同一筆批次交易。"}
	batchCommits   = lang.Text{
		EN: "One commit writes both puts to the file, and empties the buffer.",
		ZH: "一次提交把兩個put寫入檔案，並清空緩衝區。",
	}
	batchMerges = lang.Text{
		EN: "A reader finds c in the buffer, and a and b in the file.",
		ZH: "讀取時，c在緩衝區中找到，a和b來自檔案。",
	}
	batchOlder = lang.Text{
		EN: "A reader that began before the put does not see c.",
		ZH: "在put之前開始的讀取看不到c。",
	}
	batchCaughtUp = lang.Text{
		EN: "After a commit, the file has everything that readers see.",
		ZH: "提交之後，讀得到的資料都在檔案裡。",
	}
	batchDeletes = lang.Text{
		EN: "An interrupted defragmentation has left a copy. Then a is deleted.",
		ZH: "中斷的碎片整理留下了副本。之後a被刪除。",
	}
	batchCompacts = lang.Text{
		EN: "A compaction commits first. Its three removals wait in the next batch.",
		ZH: "壓縮先做一次提交，它的三個刪除則留在下一筆批次交易中。",
	}
	batchDefrags = lang.Text{
		EN: "A defragmentation commits, and copies the records into a new file.",
		ZH: "碎片整理先提交，再把記錄複製到新的檔案。",
	}
	batchRestarts = lang.Text{
		EN: "The next start removes the old copy. a stays deleted.",
		ZH: "下一次啟動時刪除舊副本。a沒有再出現。",
	}
	batchIsBack = lang.Text{
		EN: "Removed records are back in the file. A reader gets %s.",
		ZH: "已刪除的記錄又回到檔案裡。讀到的是%s。",
	}
)

var batchSteps = map[string]lang.Text{
	"commit":           {EN: "commit", ZH: "提交"},
	"older reader":     {EN: "older reader", ZH: "較早的讀取"},
	"put b=4, compact": {EN: "put b=4, compact", ZH: "put b=4，壓縮"},
	"defragment":       {EN: "defragment", ZH: "碎片整理"},
	"restart":          {EN: "restart", ZH: "重新啟動"},
}

var batchWords = map[string]lang.Text{
	"hint": {
		EN: "Drag the handle through puts, commits and a defragmentation. Dashed items are only in memory.",
		ZH: "拖動把手，查看put、提交與碎片整理。虛線表示只在記憶體中。",
	},
	"step":        {EN: "Step", ZH: "步驟"},
	"read":        {EN: "Reader", ZH: "讀取"},
	"read note":   {EN: "begins now", ZH: "現在開始"},
	"older":       {EN: "began before the put", ZH: "在put之前開始"},
	"buffer":      {EN: "Buffer", ZH: "緩衝區"},
	"buffer note": {EN: "is read first", ZH: "讀取時先查這裡"},
	"batch":       {EN: "Batch", ZH: "批次交易"},
	"batch note":  {EN: "for the next commit", ZH: "等待下一次提交"},
	"file":        {EN: "File", ZH: "檔案"},
	"file note":   {EN: "survives a crash", ZH: "當機後還在"},
	"copy":        {EN: "Old copy", ZH: "舊副本"},
	"copy note":   {EN: backendLeftover, ZH: backendLeftover},
	"key":         {EN: "in bucket key, a record for each revision", ZH: "在bucket key中，每個revision一筆記錄"},
	"meta":        {EN: "in bucket meta", ZH: "在bucket meta中"},
	"remove":      {EN: "remove", ZH: "刪除"},
	"missing":     {EN: "not yet", ZH: "還沒有"},
}
