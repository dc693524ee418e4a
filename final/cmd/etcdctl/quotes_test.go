package main

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"insideetcd/ch08-client/v3rpc/v3rpctest"
)

// etcd splits each of these requests into two words, and so a del deletes a range.
func TestInputWithMisplacedQuotesChangesNothing(t *testing.T) {
	member := v3rpctest.Start(t)
	prints(t, exitSuccess, "--endpoints", member, "put", "/m", "kept")

	for _, words := range []string{`/cache/x="a b"`, `/cache/x='a b'`, `"/a/"z`, `'/a/'z`} {
		for _, input := range []string{"\ndel " + words + "\n\n\n", "\nput k v\n\nput " + words + "\n\n"} {
			typeIn(t, input)
			assert.Contains(t, warns(t, exitInvalidInput, "--endpoints", member, "txn"), "a space may be missing")
		}

		typeIn(t, "watch "+words+"\n")
		assert.Contains(t, warns(t, exitInvalidInput, "--endpoints", member, "watch", "-i"), "a space may be missing")
	}
	assert.Equal(t, "/m\nkept\n", prints(t, exitSuccess, "--endpoints", member, "get", "", "--prefix"))
}

// Unlike the cluster's console, txn accepts special characters, as etcd's does.
func TestATransactionStoresCurlyQuotes(t *testing.T) {
	member := v3rpctest.Start(t)
	typeIn(t, "\nput 城市 “北京”\n\n\n")
	prints(t, exitSuccess, "--endpoints", member, "txn")
	assert.Equal(t, "城市\n“北京”\n", prints(t, exitSuccess, "--endpoints", member, "get", "城市"))
}
