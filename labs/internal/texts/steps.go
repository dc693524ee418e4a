package texts

import "insideetcd/ch01-intro/support/lang"

// These texts describe the two steps that follow the tasks of every lab: the checkpoint, which is a
// randomized test of all the student's functions, and the test that the student writes.
var (
	Checkpoint     = lang.Text{EN: "Checkpoint", ZH: "綜合測試"}
	CheckpointText = lang.Text{
		EN: "There is nothing new to write in this step. It tests your functions together, in many randomly " +
			"generated situations. It also repeats some of the tasks' tests.",
		ZH: "這一步不用寫新的函式。測試會隨機生成大量場景，檢查你寫的各個函式能否正確配合。" +
			"它還會重跑各任務的部分測試。",
	}
	CheckpointHints = []lang.Text{
		{
			EN: "`go run ./labs trace` shows the events that led up to the failure. What is the first event that you did not expect, and which part of your code was running at that point?",
			ZH: "用`go run ./labs trace`查看失敗之前的執行軌跡。從哪一步開始和你預想的不一樣？那一步呼叫了你寫的哪段程式碼？",
		},
		{
			EN: "The checkpoint calls your functions many times on the same state. Reread the tasks in the README. Is there a requirement that your code meets only on the first call, or only for small numbers?",
			ZH: "綜合測試會反覆呼叫你的函式，狀態也會一直保留。對照README把各個任務再讀一遍：有沒有哪條要求，你的程式碼只在第一次呼叫時滿足，或者只在數值很小時滿足？",
		},
		{
			EN: "Print the arguments and results of the function that you suspect, and `go run ./labs check` will show the last lines of that output. If that does not help, `go run ./labs reveal` compares your code with the reference solution.",
			ZH: "懷疑哪個函式，就印出它的參數和傳回值，`go run ./labs check`會顯示最後幾行輸出。如果還是找不到原因，就用`go run ./labs reveal`對比你的程式碼和參考實作。",
		},
	}

	OwnTest      = lang.Text{EN: "Your own test", ZH: "自己寫測試"}
	OwnTestHints = []lang.Text{
		{
			EN: "The lab's README lists the mutants, which are the bugs that your test has to find. For each one, what is the simplest situation in which it behaves differently from the reference solution?",
			ZH: "實驗的README列出了你的測試要發現的缺陷。逐個想一想：有這個缺陷和沒有這個缺陷，在什麼場景下結果會不同？找出最簡單的一種。",
		},
		{
			EN: "Your test runs on the reference solution, not on your own code. It can use the helpers listed in the README, but it cannot call the lab's tests. A panic does not count as finding a mutant.",
			ZH: "被測的是參考實作，不是你寫的程式碼。你的測試可以使用README列出的輔助函式，但不能呼叫實驗自帶的測試。發現缺陷要靠斷言，panic不算。",
		},
		{
			EN: "Write a few lines for each mutant: set up the situation, take one step, and call `expect`. `go run ./labs check -run TestMutant` runs your test on the reference solution, and then on each mutant.",
			ZH: "針對每個缺陷寫幾行就夠了：構造場景，執行一步，再呼叫`expect`。`go run ./labs check -run TestMutant`會先確認沒有缺陷時測試能通過，再逐個植入缺陷，看測試能否發現。",
		},
	}
)
