package companion

import (
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"

	"insideetcd/ch01-intro/support/lang"
	"insideetcd/ch02-raft/paper"
	"insideetcd/final/course/walk"
)

const paperFolder = "ch02-raft/paper"

// A rulePlace is the place in package paper that implements one of the rules in the Raft paper.
type rulePlace struct {
	paper.RuleText
	First, Last int // the line numbers to highlight
	function    walk.Declaration
}

// A ruleCode holds one rule of the Raft paper and the code that implements it, ready to be shown on a page.
type ruleCode struct {
	rulePlace
	Says   string // the text of the rule
	Source string // where the rule comes from, such as "Raft paper §5.2"
	Code   *code
}

// findRules locates the rules of the Raft paper in the source code of package paper. Each rule has a constant, and
// the code mentions that constant where it applies the rule. findRules therefore looks for the first method of Server
// that mentions the constant. It omits any rule that it cannot find.
func findRules(project fs.FS) (places []rulePlace) {
	if project == nil {
		return nil
	}
	declared, _ := walk.Declarations(project, paperFolder)
	methods := slices.DeleteFunc(slices.Sorted(maps.Keys(declared)), func(symbol string) bool {
		return !strings.HasPrefix(symbol, "Server.") || strings.HasSuffix(declared[symbol].File, "_test.go")
	})

	for _, rule := range paper.Rules() {
		// The table ruleTexts links the name of each rule to the name of its constant.
		tableRow := regexp.MustCompile(`(Rule\w+): +\{"` + rule.Name + `"`)
		m := tableRow.FindStringSubmatch(declared["ruleTexts"].Source)
		if m == nil {
			continue
		}

		constant := regexp.MustCompile(m[1] + `\b`)
		for _, symbol := range methods {
			d := declared[symbol]
			lines := strings.Split(d.Source, "\n")
			if at := slices.IndexFunc(lines, constant.MatchString); at > 0 {
				first, last := around(lines, at)
				places = append(places, rulePlace{rule, d.FirstLine + first, d.FirstLine + last, d})
				break
			}
		}
	}
	return places
}

// around returns the range of lines to highlight for a Raft rule that is mentioned in lines[at]. That line
// says little on its own, so the range also includes the condition before it and the action after it.
func around(lines []string, at int) (first, last int) {
	first, last = at, at
	before := lines[at-1]
	opensBlock := strings.HasSuffix(before, "{") && !strings.HasPrefix(before, "func ")
	isCase := strings.HasSuffix(before, ":")
	if opensBlock || isCase {
		first--
	}

	// A rule in an else branch refuses a request. Highlight the two lines before the if, which compute the reasons.
	if strings.Contains(lines[first], "} else") {
		for !strings.HasPrefix(strings.TrimSpace(lines[first]), "if ") {
			first--
		}
		return first - 2, first - 1
	}

	if at+1 < len(lines) && !strings.ContainsAny(lines[at+1], "{}") {
		last++
	}
	return first, last
}

// ruleCodes returns the rules of the Raft paper in p's language, each with the code that implements it.
func (c *companion) ruleCodes(p *page) (codes []ruleCode) {
	for _, place := range c.rules() {
		source := strings.ReplaceAll(place.Section, "d. ", inDissertation.In(p.In))
		if strings.HasPrefix(source, "§") {
			source = inPaper.In(p.In) + source
		}
		codes = append(codes, ruleCode{
			rulePlace: place,
			Says:      lang.Text{EN: place.Text, ZH: chineseRules[place.Name]}.In(p.In),
			Source:    source,
			Code:      c.declaredCode(p, place.function, nil),
		})
	}
	return codes
}

var (
	inPaper        = lang.Text{EN: "Raft paper ", ZH: "Raft論文"}
	inDissertation = lang.Text{EN: "dissertation ", ZH: "博士論文"}
)

// chineseRules holds the Chinese text of each rule in paper.Rules, by name.
var chineseRules = map[string]string{
	"AppendEntries receiver 1":       "拒絕舊任期的Leader，並告訴它目前的任期",
	"AppendEntries receiver 2":       "拒絕：日誌裡沒有新條目的前一個條目",
	"AppendEntries receiver 3":       "刪除與新條目衝突的條目，以及它之後的所有條目",
	"AppendEntries receiver 4":       "加入日誌裡還沒有的條目",
	"AppendEntries receiver 5":       "commitIndex跟上Leader，但不超過已知相同的部分",
	"RequestVote receiver 1":         "拒絕舊任期的Candidate，並告訴它目前的任期",
	"RequestVote receiver 2":         "這個任期還沒投過票，而且Candidate的日誌不比自己舊：投票給它",
	"RequestVote receiver 2 voted":   "拒絕：這個任期已經投過票，或是剛收到Leader的訊息",
	"RequestVote receiver 2 old log": "拒絕：Candidate的日誌比自己的舊",
	"All servers 1":                  "依照日誌的順序，套用已提交的條目",
	"All servers 2":                  "收到任期較大的訊息：成為那個任期的Follower",
	"Followers 2":                    "一個選舉逾時之內沒有收到Leader的訊息，也沒有投票：開始選舉",
	"Candidates 1":                   "進入新任期，投票給自己，重設計時器，向其他節點送出RequestVote",
	"Candidates 2":                   "得到多數選票：成為Leader",
	"Candidates 3":                   "這個任期已經有Leader：成為Follower",
	"Candidates 4":                   "時間到了還沒有節點當選：重新選舉",
	"Leaders 1":                      "當選之後向所有節點送出心跳，並在它們逾時之前再送",
	"Leaders 2":                      "把客戶端的命令加入Leader的日誌",
	"Leaders 3":                      "送出從nextIndex開始的條目",
	"Leaders 3 success":              "Follower已有這些條目：增加nextIndex與matchIndex",
	"Leaders 3 conflict":             "Follower的日誌不一致：減少nextIndex",
	"Leaders 4":                      "多數節點已有目前任期的條目：增加commitIndex",
	"Leaders 4 old term":             "多數節點已有這個條目，但它屬於較早的任期：不提交",

	"InstallSnapshot receiver 1": "拒絕舊任期的Leader",
	"InstallSnapshot receiver 6": "日誌已有快照的最後一個條目：保留日誌，並提交到那裡",
	"InstallSnapshot receiver 8": "用快照取代日誌與狀態",
	"Leaders snapshot":           "Follower需要的條目已經被快照取代：改送快照",

	"PreVote 1":          "選舉之前，先詢問其他節點會不會投票給自己",
	"PreVote 2":          "同意：沒有收到Leader的訊息，而且對方的日誌不比自己舊",
	"PreVote 2 refused":  "拒絕：剛收到Leader的訊息，或是對方的日誌比自己的舊",
	"PreVote 3":          "多數節點同意：開始選舉",
	"Disruptive servers": "剛收到Leader的訊息：忽略這個Candidate和它的任期",
	"CheckQuorum":        "一個選舉逾時之內沒有多數節點回覆：Leader退位",
	"ReadIndex 2":        "讀取等待在它之後開始的一輪心跳",
	"ReadIndex 3":        "多數節點回覆了這一輪：它仍是Leader，可以回覆讀取",
	"Lease":              "多數節點在租約期間內回覆過：還不可能有其他Leader",
	"Transfer 1":         "不再接受新命令，先讓選定的節點趕上",
	"Transfer 2":         "選定的節點已有完整的日誌：送出TimeoutNow",
	"Transfer 3":         "收到TimeoutNow：立刻開始選舉",
}
