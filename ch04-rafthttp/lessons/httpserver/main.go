// This lesson shows the parts of http.Server that chapter 4 uses, in six steps on loopback (book
// §4.1.1):
//
//	go run ./ch04-rafthttp/lessons/httpserver
//
// Each step is a function in steps.go, with the sentence that it proves; the tests call the same
// functions.
package main

import (
	"insideetcd/ch01-intro/lang"
	"insideetcd/ch04-rafthttp/lessons"
)

func main() {
	lessons.Main(steps, lang.Text{
		EN: "In rafthttp: step 1 is Transport.Handler, 3 is streamHandler, 4 is pipelineHandler, 5 is Server.",
		ZH: "在rafthttp中：第1步是Transport.Handler，第3步是streamHandler，第4步是pipelineHandler，\n第5步是Server。",
	})
}
