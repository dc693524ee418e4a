package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"insideetcd/ch08-client/clientv3"
)

// The map lists, for each expected error message, the console lines that must cause it. At the end, the key and
// the revision must be as they were before.
func TestBadInputIsRejectedAndChangesNothing(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1")
	page := c.page()
	before := send(t, page, "put -- k -5")

	const aboutSpaces = "Separate the words with ASCII spaces"
	for message, lines := range map[string][]string{
		"There is no request": {
			"PUT k 1", "--endpoints :2379 get k",
			" ", "ls", "lease", "lease keep-alive 1", "snapshot save x", "lock k ls", "kill m1", "member remove 1",
			"etcdctl --endpoints=example.com:2379 del k", `txn if ver("k") = "1" then ls`,
		},
		"a quote is not closed": {
			`put k "1 2`, `put k "1`, `put k '1`, `del "k`, `txn if ver("k") = "1" then put k "a else b`,
			`put k "1　2`, `put k '1　2`,
		},
		"a space may be missing": {
			`put k="hello world"`, `put k='hello world'`, `put "my key"=1`, `put "k"'1 2'`, `get "k"--prefix`,
			`txn if ver("k") = "1" then put k="1 2"`, `txn if ver("k") = "0" then get k else put "k"=1`,
		},
		"backslash": {`put "C:\dir"=1`},
		"a transaction has one condition": {
			"txn", `txn if ver("k") = "1"`, `txn if size("k") = "1" then del k`, `txn if ver("k") = "x" then del k`,
			`txn if ver("k") = "1"x then del k`, `txn if ver("k"x) = "1" then del k`,
			`txn if ver("k") = "1" and ver("j") = "1" then del k`, `txn if ver("k") = "1" then del k else watch k`,
		},
		"is not supported here": {
			"watch k -- ls", "watch -- ls", "watch -i", "put k 1 --endpoints=example.com:2379",
			"get k --cacert /etc/passwd",
			"put k 1 --prefix", "del k --rev=1", "del k --lease=1", "del k --from-key", "del k -h", "del k -test.v",
			"endpoint status --endpoints=example.com:2379",
		},
		"missing, extra or invalid": {
			"put k", "put k 1 2", "put k 1; ls", "put k 1\ndel k", "put k 1 --lease", "put k 1 --lease=xyz",
			"del --prefix", "del k z", "del k --prefix=maybe", "get k --rev=-1", "get k --rev=x",
			"get k --consistency=x",
			"watch", "lease grant", "lease grant soon", "lease revoke xyz", "lease timetolive 1 2",
		},
		"m1 rejected the request": {`put "" 1`, "put k 1 --lease=1", "get k --rev=99"},
		"in lower case":           {"PUT k 1", "Get k"},
		aboutSpaces: {
			"put\u3000k\u30001", "put k\u30001", "get\u00a0k", "lease grant\u300060",
			"get 配置/\u3000--prefix", "put k 1\u3000--lease=1", "del k\u00a0--prefix", "get k\u3000 --prefix",
			"put k \u3000--lease=1", "put \"k\"\u3000--lease=1", "put it's isn't\u3000--lease=1",
			"txn if ver(\"k\") = \"1\" then put k 1\u3000--lease=1",
			"PUT k 1\u30002", "put k 1\u00852", `put 城市　"New York"`, `put "姓名"　"张三"`, `put z　 1`, `put k 你好　世界`,
			`del k　 --prefix`, `put -- k　 1`,

			// Quotation marks from outside ASCII, and invisible characters.
			`put 城市 “北京”`, `put k ‘1’`, `put k 「1」`, `put k ＂1＂`, `put k it’s`, `del “k”`, `get «k»`,
			"put k\u200b 1", "put k \ufeff1", "del k\u00ad", `txn if ver(“k”) = “1” then del k`,
			`txn if ver("k") = "1" then put k “1”`, `txn if ver("k") = "0" then get k else put k “1”`,

			// These quotes are a part of a word.
			`put k “1　2”`, `put k a"1　2"`, `put k val("1　2")`, `put k's 1　2's`, `put "k\\" 1　2"`,

			`txn　if ver("k") = "1" then del k`, `txn if ver("k")　= "1" then del k`, `txn if ver("k") =　 "1" then del k`,
			`txn if ver("k") = "1" then put k　 1`, `txn if ver("k") = "1" then get k　else del k`,
			`txn if ver("k") = "0" then get k else put k val("1　2")`,
		},
	} {
		for _, line := range lines {
			code, text := call(t, page+"members/console", line)
			assert.Equal(t, http.StatusBadRequest, code, line)
			assert.Contains(t, text, message, line)
			if message != aboutSpaces {
				assert.NotRegexp(t, "ASCII spaces|spaces between", text, line)
			}
		}
	}
	_, text := call(t, page+"members/console?member=example.com:2379", "del k")
	assert.Contains(t, text, "is not running")
	// With an empty body, call sends a GET instead of a POST.
	code, _ := call(t, page+"members/console", "")
	assert.Equal(t, http.StatusNotFound, code, "a GET must be refused, because any site can cause one")

	after := send(t, page, `get "" --prefix`)
	assert.Equal(t, "k\n-5\n", after.Output)
	assert.Equal(t, before.Revision, after.Revision)
	c.quit()
}

func TestTheConsoleAcceptsTransactionsAndQuestionsAboutMembers(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1")
	page := c.page()

	const createOnce = `txn if create("k") = "0" then put k "a b" else get k`
	assert.Equal(t, "SUCCESS\n\nOK\n", send(t, page, createOnce).Output)
	assert.Equal(t, "FAILURE\n\nk\na b\n", send(t, page, "etcdctl "+createOnce).Output)
	assert.Contains(t, c.do(`etcdctl txn if val("k") = "a b" then del k`), "SUCCESS")

	assert.Contains(t, send(t, page, "member list").Output, ", started, m1, ")
	assert.Contains(t, send(t, page, "endpoint status").Output, ", true, false, ", "it leads, and is not a learner")
	assert.Contains(t, c.do("endpoint status"), emulatedVersion)
	assert.Contains(t, send(t, page, "help").Output, "lease grant SECONDS\n")
	c.quit()
}

func TestTheConsolesOutputIsBounded(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1")
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{c.endpoint()}})
	require.NoError(t, err)
	defer client.Close()
	for i := range maxResults + 1 {
		_, err := client.Put(t.Context(), fmt.Sprint("k", i), strings.Repeat("v", maxRequestBytes+1))
		require.NoError(t, err)
	}

	output := send(t, c.page(), "get k --prefix").Output
	assert.Contains(t, output, "first 200 of 201 keys")
	assert.Equal(t, maxResults, strings.Count(output, "v…"))

	_, events := call(t, c.page()+"members/console", "watch k --prefix --rev=1")
	assert.Equal(t, maxResults, strings.Count(events, "PUT"))
	assert.Contains(t, events, `{"error":"The watch was stopped after 200 events.`)
	c.quit()
}

// The command k1 kills m1 before any browser has asked for the live page. The page must still show the entries
// that were in m1's log.
func TestAMemberThatIsKilledBeforeAPageOpensKeepsItsLog(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1")
	c.insist("put a 1", "OK")
	c.do("k1")

	m := awaitView(t, c.page(), func(v view) bool { return v.Looked && v.Members[0].Role == down }).Members[0]
	require.NotNil(t, m.Inside)
	require.Contains(t, fmt.Sprint(m.Inside.Entries), "put a")
	c.quit()
}

func TestTheConsoleExplainsThatItCannotSignIn(t *testing.T) {
	t.Parallel()
	c := start(t, t.TempDir(), "-n", "1")
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{c.endpoint()}})
	require.NoError(t, err)
	defer client.Close()
	_, err = client.UserAdd(t.Context(), "root", "secret")
	require.NoError(t, err)
	_, err = client.UserGrantRole(t.Context(), "root", "root")
	require.NoError(t, err)
	_, err = client.AuthEnable(t.Context())
	require.NoError(t, err)

	for _, line := range []string{"put a 1", "get a", "del a", "watch a", "lease grant 60"} {
		assert.Contains(t, c.do(line), "Authentication is enabled", "%s in the terminal", line)
		_, text := call(t, c.page()+"members/console", line)
		assert.Contains(t, text, "etcdctl --user root auth disable", "%s on the page", line)
	}
	c.quit()
}
