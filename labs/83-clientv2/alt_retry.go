//go:build ignore

// Another solution of lab 8.3. `go run ./labs verify` proves that it passes, too.
package clientv2

import "errors"

func mayTryNext(failure error) bool {
	if e, ok := errors.AsType[*ServerError](failure); ok {
		return isReadOnly(e.Method)
	}
	e, sent := errors.AsType[*UnansweredError](failure)
	return !sent || isReadOnly(e.Method)
}
