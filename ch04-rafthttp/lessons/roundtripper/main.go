// This lesson shows the parts of http.Transport that chapter 4 uses, in six steps on loopback (book
// §4.1.2):
//
//	go run ./ch04-rafthttp/lessons/roundtripper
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
		EN: "In rafthttp: Transport.streamRt and pipelineRt are RoundTrippers. With step 3 its tests use a\n" +
			"network in memory; step 5 is streamReader; step 6 is why the pipeline delivers no message twice.",
		ZH: "在rafthttp中：Transport.streamRt和pipelineRt都是RoundTripper。測試用第3步換成記憶體中的網路；\n" +
			"第5步是streamReader；第6步說明pipeline為什麼不會重複送達訊息。",
	})
}
