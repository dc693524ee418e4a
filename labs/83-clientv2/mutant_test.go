package v2client

import (
	"testing"

	"insideetcd/ch08-client/clientv2"
)

// TestMutant is yours. It must pass on the reference, and fail by an assertion on each mutant that
// README.md lists. The README also names the helpers that it can use.
func TestMutant(t *testing.T) {
	c := connect(t, "https://e1", "https://e2")
	c.script(ruleRetry, redirect("http://e1"), unavailable)
	c.set()
	_, _, sent := c.requests[1].BasicAuth()
	expect(c, rulePassword, "the target gets the password", false, sent)

	f := clientv2.Follow(c.keys, "/k", false)
	c.script(ruleState, refusal(clientv2.ErrorCodeKeyNotFound, 5), broken(9), node("set", 9, 7))
	c.next(f)
	c.next(f)
	expect(c, ruleStart, "waitIndex of the requests", "[6 6]", c.waitIndexes())
}
