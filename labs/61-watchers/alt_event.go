//go:build ignore

// Another solution of lab 6.1. `go run ./labs verify` proves that it passes, too.
package v2store

func (e *Event) concerns(nodePath string, recursive bool) bool {
	if isBelow(nodePath, e.Node.Key) {
		return (e.Action == Expire || e.Action == Delete) && e.PrevNode != nil && e.PrevNode.Dir
	}
	return nodePath == e.Node.Key || recursive && isBelow(e.Node.Key, nodePath)
}
