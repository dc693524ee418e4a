package main

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"insideetcd/ch01-intro/support/testenv"
	"insideetcd/labs/internal/sandbox"
	"insideetcd/labs/internal/track"
	"insideetcd/labs/own/node"
)

// firstSteps holds, for each language, the edits to the starter code that pass the first check. To exercise
// the rest of the starter code, the node also echoes messages, and writes the file "log" back at startup.
var firstSteps = map[string]struct {
	main  string
	edits []string          // pairs of old and new text
	more  map[string]string // additional files
}{
	"go": {main: "main.go", edits: []string{
		`"log"`, ``,
		`type server struct{}`, `type server struct{}; var keys, revision = map[string][]node.KV{}, int64(1)`,
		`return &server{}`, `if data := start.Files["log"]; data != nil {
				node.Disk(node.FileOp{Op: "append", File: "log", Data: data})
			}
			return &server{}`,
		`RawMessage) {}`, `RawMessage) { node.Send(from, body) }`,
		`log.Printf("no idea what to do with %s", r.Op)`, `old := keys[r.Key]
			if r.Op == "put" {
				revision++
				kv := node.KV{Key: r.Key, Value: r.Value, Create: revision, Mod: revision, Version: 1}
				if old != nil { kv.Create, kv.Version = old[0].Create, old[0].Version+1 }
				keys[r.Key] = []node.KV{kv}
			}
			node.Respond(node.Response{ID: r.ID, Revision: revision, KVs: old, Count: int64(len(old))})`,
	}},
	"python": {main: "main.py", more: map[string]string{"store/state.py": "keys, revision = {}, 1"}, edits: []string{
		`import node`, `import node; from store import state`,
		`the files."""`, `the files."""
        if start["files"]: node.disk("append", "log", start["files"]["log"])`,
		`another node."""`, `another node."""; node.send(sender, body)`,
		`node.log("no idea what to do with", r["op"])`, `old = state.keys.get(r["key"], [])
        if r["op"] == "put":
            state.revision += 1
            kv = old[0] if old else dict(key=r["key"], create=state.revision, version=0)
            state.keys[r["key"]] = [dict(kv, value=r.get("value", ""), mod=state.revision, version=kv["version"] + 1)]
        node.respond(r["id"], revision=state.revision, kvs=old, count=len(old))`,
	}},
	"javascript": {main: "main.js", edits: []string{
		`constructor(start) {}`, `keys = {}; revision = 1;
			constructor({ files }) { if (files.log) node.disk("append", "log", { data: files.log }); }`,
		`body) {}`, `body) { node.send(from, body); }`,
		`node.log("no idea what to do with", r.op);`, `const old = this.keys[r.key] ?? [];
			if (r.op === "put") {
				const mod = ++this.revision, kv = old[0] ?? { key: r.key, create: mod, version: 0 };
				this.keys[r.key] = [{ ...kv, value: r.value, mod, version: kv.version + 1 }];
			}
			node.respond(r.id, { revision: this.revision, kvs: old, count: old.length });`,
	}},
	"java": {main: "Main.java", edits: []string{
		`java.util.Map`, `java.util.*`,
		`files) {}`, `files) {
				files.forEach((name, data) -> Node.disk("append", name, Json.object("data", Node.base64(data))));
			}
			Map<Json, List<Json>> keys = new HashMap<>(); long revision = 1;`,
		`body) {}`, `body) { Node.send(from, body); }`,
		`Node.log("no idea what to do with " + r.get("op").string());`, `var old = keys.getOrDefault(r.get("key"), List.of());
			if (r.get("op").string().equals("put")) {
				revision++;
				Json kv = old.isEmpty() ? Json.object("key", r.get("key"), "create", revision) : old.get(0);
				keys.put(r.get("key"), List.of(kv.with("value", r.get("value"), "mod", revision,
					"version", kv.get("version").number() + 1)));
			}
			Node.respond(r.get("id").number(), Json.object("revision", revision, "kvs", old, "count", old.size()));`,
	}},
	"rust": {main: "main.rs", edits: []string{
		`struct Server {}`, `struct Server { keys: std::collections::BTreeMap<String, Vec<Json>>, revision: i64 }`,
		`Server {}`, `for (name, data) in _files { node::disk("append", &name, object! {"data": node::base64(&data)}) }
			Server { keys: Default::default(), revision: 1 }`,
		`&Json) {}`, `&Json) { node::send(_from, _body.clone()) }`,
		`eprintln!("no idea what to do with {}", r["op"].string());`, `let kvs = self.keys.entry(r["key"].to_string()).or_default();
			let old = kvs.clone();
			if r["op"].string() == "put" {
				self.revision += 1;
				let kv = kvs.pop().unwrap_or(object! {"key": r["key"].string(), "create": self.revision, "version": 0});
				let version = kv["version"].number() + 1;
				kvs.push(kv.with("value", r["value"].string()).with("mod", self.revision).with("version", version));
			}
			node::respond(r["id"].number(),
				object! {"revision": self.revision, "count": old.len(), "kvs": old});`,
	}},
	"cpp": {main: "main.cpp", edits: []string{
		`files) {}`, `files) {
				for (auto [name, data] : files) node::disk("append", name, {{"data", node::base64(data)}});
			}
			std::map<std::string, Json::Array> keys; int revision = 1;`,
		`body) {}`, `body) { node::send(from, body); }`,
		`node::log("no idea what to do with " + r["op"].string);`, `auto old = keys[r["key"].string];
			if (r["op"] == "put") {
				revision++;
				Json kv = old.empty() ? Json::Object{{"create", revision}} : old[0];
				keys[r["key"].string] = {Json::Object{{"key", r["key"]}, {"value", r["value"]},
					{"create", kv["create"]}, {"mod", revision}, {"version", kv["version"].number + 1}}};
			}
			node::respond(r["id"].number, {{"revision", revision}, {"kvs", old}, {"count", old.size()}});`,
	}},
}

// TestEachLanguage follows a student from the starter code to the first check that passes in the sandbox.
func TestEachLanguage(t *testing.T) {
	testenv.Long(t)
	if err := sandbox.Full.Check(t.Context()); err != nil {
		t.Skip(err)
	}
	t.Setenv("LC_ALL", "en")
	labs := filepath.Join(t.TempDir(), "labs.exe")
	run(t, ".", "go", "build", "-buildvcs=false", "-o", labs)
	languages, err := track.ReadLanguages(clone)
	require.NoError(t, err)

	for name, step := range firstSteps {
		t.Run(name, func(t *testing.T) {
			if _, err := exec.LookPath(languages[name].Runtime[0]); err != nil {
				t.Skip(err)
			}
			workspace := filepath.Join(t.TempDir(), "my etcd")
			run(t, clone, labs, "start", "own", workspace, "-in", name)

			edited := strings.NewReplacer(step.edits...).Replace(read(t, workspace, step.main))
			write(t, workspace, map[string]string{step.main: edited})
			write(t, workspace, step.more)
			require.Contains(t, run(t, workspace, labs, "check", "own.1/put"), "✓")

			program, err := languages.Local(t.Context(), workspace)
			require.NoError(t, err)
			// Binary and large contents must pass through the starter code's decoders and encoders unchanged.
			for _, file := range []string{"\xff", "\x00\xfb", strings.Repeat("abc", 40000)} {
				requireEcho(t, program, []byte(file))
			}

			run(t, workspace, labs, "pack", "-student", "ada")
			submission := filepath.Join(workspace, "own-ada.zip")
			report := run(t, clone, labs, "grade", "-lab", "own.1", "-submission", submission)
			require.Regexp(t, `passed +own.1 +put:`, report)
		})
	}
}

// requireEcho checks that a file and a message pass through the node's decoders and encoders unchanged.
func requireEcho(t *testing.T, program track.Program, file []byte) {
	cmd, err := program.Launch(t.TempDir())
	require.NoError(t, err)
	process, err := node.Launch(cmd, node.Limits{Time: time.Minute, Bytes: 1 << 20, Effects: 10})
	require.NoError(t, err)
	defer process.Close()

	effects, mistake := process.Turn(node.Event{Start: &node.Start{
		Protocol: node.Version, ID: 1, Peers: []int{2}, Files: map[string][]byte{"log": file},
	}})
	require.Nil(t, mistake)
	require.Equal(t, []node.Effect{{Disk: &node.FileOp{Op: "append", File: "log", Data: file}}}, effects)

	const body = `{"a":[null,true,false,-9007199254740991,[],{},""],"\"":"\\\/\b\f\n\r\t\u0000\u00e9\u2028<鍵😀"}`
	effects, mistake = process.Turn(node.Event{Message: &node.Message{From: 2, Body: json.RawMessage(body)}})
	require.Nil(t, mistake)
	require.Len(t, effects, 1)
	require.JSONEq(t, body, string(effects[0].Send.Body))
}
