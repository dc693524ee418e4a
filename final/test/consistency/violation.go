package consistency

import "insideetcd/ch01-intro/support/lang"

// These are the values of Violation.Rule. The rule numbers refer to the list in the package comment.
const (
	Linearizable = "linearizable" // rules 1 and 2, and a write that did not create the revision it claims (rule 3)
	Once         = "once"         // a revision without a cause (rule 3)
	Lease        = "lease"        // rule 4
	Watch        = "watch"        // rule 5
)

// A Violation is a breach of one of the rules in the package comment.
type Violation struct {
	Rule     string
	Revision int64
	Source   any // the Source of the operation or batch that is wrong; may be nil
	Witness  any // the Source of another operation that proves the violation; may be nil

	// Text describes the violation. It is a format string, whose arguments are Args.
	Text lang.Text
	Args []any
}

// report fills in v's message from text and args, and adds v to the violations that Advance will return.
func (c *Checker) report(v Violation, text lang.Text, args ...any) {
	v.Text = text
	for _, arg := range args {
		v.Args = append(v.Args, c.Show(arg))
	}
	c.found = append(c.found, v)
}

// blame returns a Violation stating that op broke the given rule. The witness is the Source of another
// operation that proves the violation, or nil.
func (op Operation) blame(rule string, witness any) Violation {
	return Violation{Rule: rule, Revision: op.Revision, Source: op.Source, Witness: witness}
}

// WrongResponse is the format string for reporting a response that differs from the model's. The format's
// arguments are the request, the expected response, the actual response, the keys in the store, and the
// store's revision.
var WrongResponse = lang.Text{
	EN: "A response is wrong.\n request   %v\n expected  %v\n got       %v\n keys      %v (at revision %d)",
	ZH: "回覆不正確。\n 請求  %v\n 預期  %v\n 實際  %v\n 鍵    %v（revision %d）",
}

var (
	stale = lang.Text{
		EN: "A response reflects an old state.\n request   %v\n response  %v\nA client saw revision %d at %v, and this request was sent afterward, at %v.",
		ZH: "回覆來自過時的狀態。\n 請求  %v\n 回覆  %v\n有客戶端已經看到revision %d（%v），而這個請求在%v才送出。",
	}
	claimedTwice = lang.Text{
		EN: "Two writes were both told that they created revision %d.\n %v\n %v",
		ZH: "兩次寫入都被告知自己產生了revision %d。\n %v\n %v",
	}
	lostWrite = lang.Text{
		EN: "A write was lost or had the wrong effect. It was told that it created revision %d, but a watch reported different events for that revision.\n request   %v\n expected  %v\n got       %v",
		ZH: "有一次寫入遺失了，或是效果不正確。它被告知自己產生了revision %d，但是watch在這個revision收到的是別的事件。\n 請求  %v\n 預期  %v\n 實際  %v",
	}
	unexplained = lang.Text{
		EN: "Revision %d existed at %v, but no write was told that it created that revision. Was a write executed twice?",
		ZH: "revision %d在%v已經存在，卻沒有任何寫入被告知自己產生了它。是不是有寫入執行了兩次？",
	}
	unexplainedEvents = lang.Text{
		EN: "Revision %d existed at %v, but no request explains it. Was a write executed twice?\n events  %v",
		ZH: "revision %d在%v已經存在，卻沒有任何請求能解釋它。是不是有寫入執行了兩次？\n 事件  %v",
	}
	endedEarly = lang.Text{
		EN: "Lease %d ended at revision %d, no later than %v. It was promised until %v.",
		ZH: "租約%d在revision %d結束，時間不晚於%v。但是它被保證存活到%v。",
	}
	keyRemains = lang.Text{
		EN: "The response to %v is %v, but at that revision the key %q still has this lease.",
		ZH: "%v得到的回覆是%v，但是在那個revision，鍵%q還屬於這個租約。",
	}
	wrongEvents = lang.Text{
		EN: "A watch received the wrong events. It needed revision %d next, and the response goes up to revision %d.\n watch     %v\n expected  %v\n got       %v",
		ZH: "watch收到錯誤的事件。它接下來需要revision %d，而這個回覆涵蓋到revision %d。\n watch  %v\n 預期   %v\n 實際   %v",
	}
)
