package v2client

import (
	"net/http"
	"slices"
	"testing"
)

func TestWhatIsSentAgain(t *testing.T) {
	for _, failure := range []answer{down, broken(4), unavailable} {
		c := connect(t)
		c.script(ruleRetry, failure, failure, node("get", 5, 5))
		expect(c, ruleRetry, "result", "get 5", c.get())

		c = connect(t)
		c.script(ruleRetry, failure, node("set", 5, 5))
		c.set()
		expect(c, ruleRetry, "the write is sent again", failure == down, len(c.requests) > 1)
	}
}

func TestWhereTheNextCallBegins(t *testing.T) {
	c := connect(t)
	c.script(ruleRetry, slices.Repeat([]answer{unavailable}, 4)...)
	for range 4 {
		c.set()
	}
	expect(c, rulePin, "endpoints of the requests", "[e1 e2 e3 e1]", c.hosts())

	c = connect(t)
	c.respond = func(*http.Request) answer {
		c.Tell("while this write waits at e1, there is another call")
		c.script(ruleRetry, down, down, node("get", 5, 5))
		c.get()
		return unavailable
	}
	c.set()
	c.script(ruleRetry, node("get", 5, 5))
	c.get()
	expect(c, rulePin, "endpoint of the last call", "[e3]", c.hosts())
}
