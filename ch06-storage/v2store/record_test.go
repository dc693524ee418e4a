package v2store

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"

	"insideetcd/ch01-intro/support/testenv"
)

var record = flag.Bool("v2.record", false, "write the answers of the installed etcd to testdata, instead of comparing them")

// TestTheInstalledEtcdGivesTheRecordedResponses sends the requests in requests.jsonl to the installed
// etcd. Apart from times, its responses must be the recorded ones. With -v2.record, the test writes the
// responses to the file instead. To add a step, add a line without an answer and record again.
func TestTheInstalledEtcdGivesTheRecordedResponses(t *testing.T) {
	testenv.Long(t)
	testenv.Reference(t, "curl")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	etcd := testenv.StartReference(t, t.TempDir(), "--enable-v2", "--snapshot-count", "10")
	r := &recorder{T: t, ctx: ctx, client: "http://" + etcd.ClientAddr, snapDir: filepath.Join(etcd.Dir, "member", "snap"), watches: make(map[string]*json.Decoder)}
	steps := readConversation(t)
	for i := range steps {
		got := r.do(steps[i])
		if *record {
			steps[i].Answer = got
			continue
		}
		require.Equal(t, timeless(steps[i].Answer), timeless(got),
			"line %d of %s: %+v", i+1, conversationFile, steps[i])
	}
	if *record {
		writeConversation(t, steps)
		require.NoError(t, os.WriteFile(savedFile, r.saved, 0o644))
	}
	require.NotEmpty(t, r.saved, "the requests include a snapshot")
}

// timeless formats a response without the parts that differ between runs: expiry times, remaining TTLs,
// and the order of unsorted listings.
func timeless(a *answer) string {
	if a == nil {
		return "nothing"
	}
	body := regexp.MustCompile(`"expiration":"[^"]*"`).ReplaceAllString(sorted(a.Body), `"expiration":"a moment"`)
	body = regexp.MustCompile(`"ttl":-?\d+,`).ReplaceAllString(body, "")
	return fmt.Sprintf("%d index %d %s", a.Status, a.Index, body)
}

func writeConversation(t *testing.T, steps []step) {
	var out bytes.Buffer
	lines := json.NewEncoder(&out)
	lines.SetEscapeHTML(false)
	for _, s := range steps {
		require.NoError(t, lines.Encode(s))
	}
	require.NoError(t, os.WriteFile(conversationFile, out.Bytes(), 0o644))
}

// recorder sends requests to etcd with curl.
type recorder struct {
	*testing.T
	ctx     context.Context
	client  string // its URL
	snapDir string
	watches map[string]*json.Decoder // response bodies of the open watches
	index   uint64                   // the highest index in any response
	saved   []byte
}

func (r *recorder) do(s step) *answer {
	switch {
	case s.Do == "SNAPSHOT":
		r.snapshot()
		return nil
	case s.Do != "":
		return r.request(s)
	case s.End != "":
		require.False(r, r.watches[s.End].More(), "%s does not end", s.End)
		return nil
	}
	var body json.RawMessage
	require.NoError(r, r.watches[s.Hear].Decode(&body), "%+v", s)
	return &answer{Body: body}
}

// request sends a request with curl. For a watch, it returns only the response's header.
func (r *recorder) request(s step) *answer {
	args := []string{"-sN", "--raw", "-D", "-", "-X", s.Do}
	if s.Do == http.MethodGet || s.Do == http.MethodDelete {
		args = append(args, "-G")
	}
	for name, value := range s.Form {
		args = append(args, "--data-urlencode", name+"="+value)
	}
	target := r.client + "/v2/keys" + s.Key
	if s.Times > 0 {
		target += fmt.Sprintf("?time=[1-%d]", s.Times) // curl repeats it
	}
	curl := exec.CommandContext(r.ctx, "curl", append(args, target)...)
	out, err := curl.StdoutPipe()
	require.NoError(r, err)
	require.NoError(r, curl.Start())
	r.Cleanup(func() { _ = curl.Wait() })
	in := bufio.NewReader(out)
	var a *answer
	for range max(1, s.Times) {
		response, err := http.ReadResponse(in, &http.Request{Method: s.Do})
		require.NoError(r, err, "%+v", s)
		a = &answer{Status: response.StatusCode}
		a.Index, err = strconv.ParseUint(response.Header.Get("X-Etcd-Index"), 10, 64)
		require.NoError(r, err, "%+v", s)
		r.index = max(r.index, a.Index)
		if s.As != "" {
			r.watches[s.As] = json.NewDecoder(response.Body)
			return a
		}
		a.Body, err = io.ReadAll(response.Body)
		require.NoError(r, err)
		a.Body = bytes.TrimSpace(a.Body)
	}
	return a
}

// snapshot makes etcd take a snapshot by sending quorum reads, which add log entries but change
// nothing. It waits until a snapshot has the newest index.
func (r *recorder) snapshot() {
	var saved struct{ CurrentIndex uint64 }
	require.Eventually(r, func() bool {
		r.request(step{Do: "GET", Key: "/", Form: map[string]string{"quorum": "true"}, Times: 12})
		files, err := filepath.Glob(filepath.Join(r.snapDir, "*.snap"))
		if err != nil || len(files) == 0 {
			return false
		}
		slices.Sort(files)
		file, err := os.ReadFile(files[len(files)-1])
		if err != nil {
			return false
		}
		// A .snap file is a message with the checksum and, in field 2, a Raft snapshot, whose
		// field 1 is the saved store.
		r.saved = field(field(file, 2), 1)
		return json.Unmarshal(r.saved, &saved) == nil && saved.CurrentIndex == r.index
	}, 20*time.Second, 50*time.Millisecond, "a snapshot of the newest index")
}

// field returns the bytes of a field in a protobuf message, or nil if the field is missing.
func field(message []byte, wanted protowire.Number) []byte {
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			return nil
		}
		message = message[n:]
		if number == wanted && kind == protowire.BytesType {
			content, _ := protowire.ConsumeBytes(message)
			return content
		}
		n = protowire.ConsumeFieldValue(number, kind, message)
		if n < 0 {
			return nil
		}
		message = message[n:]
	}
	return nil
}
