package main

import "insideetcd/ch01-intro/support/lang"

// These are the messages that the cluster program prints. Names, addresses and commands are the same in every
// language. Texts that are printed without wrapping must fit in 80 columns.
var (
	starting = lang.Text{EN: "Starting %d members. Their data is in %s", ZH: "正在啟動%d個成員。資料存放在%s"}
	stopping = lang.Text{EN: "Stopping the members.", ZH: "正在停止所有成員。"}

	welcome = lang.Text{
		EN: `
The cluster is up. See it, break it and read its code in a browser:

  %[3]s

Or type a command here and press Enter:

%[1]s

In another terminal, with this etcdctl or any other:

  %[4]s ./final/cmd/etcdctl --endpoints %[2]s put hello world

In scripts (on Windows, write curl.exe):

  curl --noproxy 127.0.0.1 -X POST %[3]smembers/m1/kill
`,
		ZH: `
叢集已經啟動。用瀏覽器觀察它、製造故障、閱讀程式碼：

  %[3]s

也可以在這裡輸入命令，再按Enter：

%[1]s

在另一個終端機使用這個etcdctl，或任何其他的etcdctl：

  %[4]s ./final/cmd/etcdctl --endpoints %[2]s put hello world

在腳本中使用（Windows上要寫成curl.exe）：

  curl --noproxy 127.0.0.1 -X POST %[3]smembers/m1/kill
`,
	}
	help = lang.Text{
		EN: `  put a 1    write the value 1 to the key a; also get a, del a
  watch a    show every change of a from now on, until you type unwatch
  lease ...  lease grant 60, lease timetolive ID, lease revoke ID
  txn ...    txn if val("a") = "1" then put a 2 else get a
  m2 get a   send a request to member 2 instead of the leader
  k          kill the leader, as in a crash; k1 kills member 1
  s, s1      shut down the leader, or member 1, cleanly (Windows kills it)
  r, r1      restart a stopped member, or member 1
  p, p1      disconnect the leader, or member 1, from the other members
  h, h1      reconnect a disconnected member, or member 1
  status     show the state of each member; also member list, endpoint status
  log m1     show the end of member 1's log; log m1 50 shows 50 lines
  trace ...  show every step of a request: trace put a 1, trace m2 get a
  help       this list
  quit       stop all members`,
		ZH: `  put a 1    把鍵a的值寫成1；get a讀取，del a刪除
  watch a    從現在起顯示a的每一次變更，輸入unwatch停止
  lease ...  租約：lease grant 60、lease timetolive ID、lease revoke ID
  txn ...    交易：txn if val("a") = "1" then put a 2 else get a
  m2 get a   把請求送給成員2，而不是Leader
  k          強制結束Leader，就像當機一樣；k1強制結束成員1
  s, s1      正常停止Leader；s1停止成員1（在Windows上是強制結束）
  r, r1      重新啟動已停止的成員；r1指定成員1
  p, p1      斷開Leader與其他成員的連線；p1指定成員1
  h, h1      恢復已斷線成員的連線；h1指定成員1
  status     每個成員的狀態；也可以用member list和endpoint status
  log m1     成員1最後輸出的幾行；log m1 50顯示50行
  trace ...  顯示請求的每一步：trace put a 1、trace m2 get a
  help       顯示這份清單
  quit       停止所有成員`,
	}
	emulating = lang.Text{
		EN: "This project's members implement etcd 3.4. They report version %s to clients " +
			"(--emulated-etcd-version), because some clients reject anything older.",
		ZH: "本專案的成員實作的是etcd 3.4。有些客戶端不接受舊版本，所以成員對客戶端宣稱的版本是%s（--emulated-etcd-version）。",
	}
	noSources = lang.Text{
		EN: "The project's files were not found, so the browser shows only the cluster. Use -root to specify their folder.",
		ZH: "找不到本專案的檔案，所以瀏覽器只顯示叢集。可以用-root指定專案的資料夾。",
	}
	hint = lang.Text{
		EN: "k kill the leader  r restart  put a 1  get a  status  help",
		ZH: "k 強制結束Leader  r 重新啟動  put a 1  get a  status  help",
	}
	portIsTaken = lang.Text{
		EN: "%w\nAnother cluster may be running. To start this one next to it, use -port %d. " +
			"If later commands name port %d, change it there too",
		ZH: "%w\n可能已經有一個叢集在執行。想再啟動一個，就加上-port %d，之後命令中的%d也要跟著改",
	}
	killedInstead = lang.Text{
		EN: "%s was killed, because Windows has no signal for a clean shutdown. To see one, run the cluster in WSL.",
		ZH: "Windows沒有讓行程正常停止的信號，所以%s被強制結束了。想觀察正常停止，可以在WSL中執行叢集。",
	}
	noDefault = lang.Text{
		EN: "There is no member that %q applies to right now. Type status, or add a member's number.",
		ZH: "現在沒有適用%q的成員。請輸入status查看，或加上成員的編號。",
	}
	unknown = lang.Text{
		EN: "There is no command %q. Type help for a list.",
		ZH: "沒有%q這個命令。輸入help可以看到所有命令。",
	}

	firstLeader = lang.Text{EN: "%s is the leader (term %d).", ZH: "%s是Leader（任期%d）。"}
	newLeader   = lang.Text{
		EN: "%s is the new leader (term %d), after at most %.1f s without one.",
		ZH: "%s成為新的Leader（任期%d），之前最多有%.1f秒沒有Leader。",
	}
	noLeader = lang.Text{
		EN: "There is no leader, so nothing can be written. At least %d of %d members must be running and connected.",
		ZH: "現在沒有Leader，無法寫入。至少要有%d個成員（共%d個）在執行，而且互相連線。",
	}
	endedItself = lang.Text{EN: "%s exited unexpectedly. Its log ends with:", ZH: "%s意外結束。它最後輸出的幾行："}
	isBack      = lang.Text{EN: "%s is back in the cluster.", ZH: "%s回到叢集了。"}
	notRunning  = lang.Text{EN: "%s is not running.", ZH: "%s沒有在執行。"}
	notCut      = lang.Text{EN: "%s is not disconnected.", ZH: "%s沒有斷線。"}
	hasNoPeers  = lang.Text{EN: "%s has no other members to be disconnected from.", ZH: "%s沒有可以斷開的連線：叢集只有一個成員。"}

	wasRemoved = lang.Text{
		EN: "%s was removed from the cluster, and no longer counts toward the majority. To get it back, start a new cluster.",
		ZH: "%s已從叢集中移除，計算多數時不再包含它。要恢復這個成員，請啟動一個新的叢集。",
	}
	needsUser = lang.Text{
		EN: "Authentication is enabled, and this console cannot sign in. Use etcdctl with --user, " +
			"or turn authentication off: etcdctl --user root auth disable",
		ZH: "叢集已啟用認證，而這個控制台無法登入。請改用etcdctl並加上--user，或關閉認證：etcdctl --user root auth disable",
	}

	noRequest = lang.Text{
		EN: "There is no request %q. A line begins with the request, in lower case. Type help for a list.",
		ZH: "無法識別%q。每行要以請求的名稱開頭，而且要小寫。輸入help可以看到所有請求。",
	}
	specialCharacter = lang.Text{
		EN: "Not sent: there is a curly quote, a full-width space, or a similar or invisible character outside " +
			`ASCII quotes. Separate the words with ASCII spaces, and use ASCII quotes (" or '). ` +
			`To store such a character, quote the whole key or value: put k "“hello”"`,
		ZH: `請求沒有送出：英文引號之外有中文引號、全形空格或不可見字元。各個詞之間要用半形空格，引號要用英文引號（"或'）。` +
			`如果確實要寫入這類字元，就給整個鍵或值加上英文引號，例如put k "“你好”"。`,
	}
	misplacedQuote = lang.Text{
		EN: "Not sent: a quote is in the middle of a word, so a space may be missing before an opening quote or " +
			`after a closing one. Write put k "a b". If the quotes belong to a key or value, ` +
			`enclose all of it in the other kind: put k 'a="b c"'`,
		ZH: `請求沒有送出：引號和旁邊的字元連在一起，可能漏了空格。鍵和值要用空格隔開，例如put k "a b"。` +
			`如果引號本身也是內容，就在整個鍵或值外面加上另一種引號，例如put k 'a="b c"'。`,
	}
	badFlag = lang.Text{
		EN: "Not sent: %q is not supported here. Usage: %s %s",
		ZH: "請求沒有送出：不支援%q。用法：%s %s",
	}
	badArguments = lang.Text{
		EN: `Not sent: an argument is missing, extra or invalid. Put ASCII quotes (") around text with spaces. ` +
			"Usage: %s %s",
		ZH: `請求沒有送出：參數的數量或格式不對。含空格的文字要加英文引號（"）。用法：%s %s`,
	}
	badTxn = lang.Text{
		EN: "Not sent: a transaction has one condition here (mod, create, ver, val or lease), " +
			`with two texts in ASCII double quotes, in which a backslash is written \\. ` +
			"Each request is a put, get or del. Usage: txn %s",
		ZH: "請求沒有送出：控制台的交易只能有一個條件（mod、create、ver、val或lease），其中的鍵和值要加英文雙引號，反斜線要寫成\\\\；請求只能是put、get或del。用法：txn %s",
	}
	openQuote = lang.Text{EN: "Not sent: a quote is not closed.", ZH: "請求沒有送出：引號沒有成對。"}
	badEscape = lang.Text{
		EN: `Not sent: within double quotes, a backslash begins an escape such as \n. Write \\, or use single quotes.`,
		ZH: `請求沒有送出：雙引號裡的反斜線是轉義字元，例如\n。要輸入反斜線，請寫成\\，或者改用單引號。`,
	}
	notSent = lang.Text{
		EN: "Not sent: there is no leader. Reads and writes need %d of %d members to be running and connected. Restart or reconnect any that are not.",
		ZH: "請求沒有送出：現在沒有Leader。讀寫需要%d個成員（共%d個）在執行，而且互相連線。如果有成員停止或斷線，先恢復它們。",
	}
	timedOut = lang.Text{
		EN: "%s did not respond within %.0f seconds. If the request was a write, it may still take effect.",
		ZH: "%s在%.0f秒內沒有回應。如果是寫入請求，它仍然可能生效。",
	}
	refused = lang.Text{EN: "%s rejected the request: %v", ZH: "%s拒絕了請求：%v"}
	failed  = lang.Text{
		EN: "The request to %s failed: %v. If it was a write, it may still take effect.",
		ZH: "送給%s的請求失敗：%v。如果是寫入，它仍然可能生效。",
	}
	noKeys   = lang.Text{EN: "No key was found.", ZH: "沒有找到任何鍵。"}
	moreKeys = lang.Text{EN: "Only the first %d of %d keys are shown.\n", ZH: "只顯示前%d個鍵（共%d個）。\n"}

	appliedTerm = lang.Text{
		EN: "Term %d: etcd reports the term of the last entry that a member has applied.\nIts current term can be higher.\n",
		ZH: "任期%d：etcd報告的是成員最後套用的條目的任期，成員當前的任期可能更高。\n",
	}

	watchBegins    = lang.Text{EN: "Watching for changes, starting at revision %d.", ZH: "從revision %d開始watch。"}
	watchEnded     = lang.Text{EN: "The watch has ended: %v", ZH: "watch已經結束：%v"}
	unwatched      = lang.Text{EN: "This terminal's watches have stopped.", ZH: "這個終端機的watch已全部停止。"}
	tooManyWatches = lang.Text{
		EN: "Not sent: %d watches are already running. Stop one on its page, or type unwatch in the terminal.",
		ZH: "請求沒有送出：最多只能同時執行%d個watch。請在頁面上停止一個，或在終端機輸入unwatch。",
	}
	tooManyEvents = lang.Text{
		EN: "The watch was stopped after %d events. Use etcdctl to see more.",
		ZH: "watch已顯示%d個事件，因此自動停止。要看更多事件，請用etcdctl。",
	}

	traceHeading = lang.Text{
		EN: "The path of one request (%s). Each time is measured from the previous line:",
		ZH: "一個請求（%s）在叢集中的每一步。時間是與前一步的間隔：",
	}
	notTraced = lang.Text{EN: "%s did not report its steps.", ZH: "%s沒有上報它的步驟。"}
	noTrace   = lang.Text{
		EN: "The request was not traced. Only this project's members report steps, for one request at a time, " +
			"and not for member list or endpoint status.",
		ZH: "沒有追蹤這個請求。只有本專案的成員會上報步驟，一次只能追蹤一個請求，而且不包括member list和endpoint status。",
	}
)

// done holds the message that confirms each action.
var done = map[string]lang.Text{
	"kill":      {EN: "%s was killed.", ZH: "%s已強制結束。"},
	"stop":      {EN: "%s has stopped.", ZH: "%s已停止。"},
	"restart":   {EN: "%s is starting.", ZH: "%s正在啟動。"},
	"partition": {EN: "%s is disconnected from the other members.", ZH: "%s與其他成員的連線已中斷。"},
	"heal":      {EN: "%s is connected again.", ZH: "%s已恢復連線。"},
}
