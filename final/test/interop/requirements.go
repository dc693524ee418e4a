//go:build requirements

package interop

// The tests build programs with this project's v3 client, but must not link it themselves. This file
// is never compiled; it only makes "go mod tidy" keep the modules that the client needs.
import _ "insideetcd/ch08-client/clientv3"
