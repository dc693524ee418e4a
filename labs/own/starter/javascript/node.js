// This is the node's side of the protocol. PROTOCOL.md explains all the fields.
//
// Events and effects are plain objects. A request leaves out any field that is 0, empty or false,
// so give its fields a default, as in `r.value ?? ""`. The contents of files are Buffers.
"use strict";

// All I/O is synchronous, because loading Node.js's stream modules would make this program slower
// to start.
const fs = require("fs");
const util = require("util");

let effects = ""; // the output for the current event

function emit(effect) {
  effects += JSON.stringify(effect) + "\n";
}

/** Sends a message to another node. The body may be any value that JSON can represent. */
function send(to, body) {
  emit({ send: { to, body } });
}

/** Responds to a request, for example respond(7, { revision: 2 }). */
function respond(id, fields) {
  emit({ respond: { id, ...fields } });
}

/** Requests a file operation, such as disk("append", "log", { data }). The data is a Buffer. */
function disk(op, file, { data = "", ...fields } = {}) {
  emit({ disk: { op, file, data: Buffer.from(data).toString("base64"), ...fields } });
}

/** Writes a line to your log. The report of a failure shows it next to its event. */
function log(...values) {
  fs.writeFileSync(2, util.format(...values) + "\n");
}

/** Yields the lines of standard input. */
function* lines() {
  const chunk = Buffer.alloc(65536);
  let pending = Buffer.alloc(0);
  for (;;) {
    const end = pending.indexOf("\n");
    if (end >= 0) {
      yield pending.toString("utf8", 0, end);
      pending = pending.subarray(end + 1);
      continue;
    }

    const size = fs.readSync(0, chunk);
    if (size === 0) return;
    pending = Buffer.concat([pending, chunk.subarray(0, size)]);
  }
}

/** Creates a Server from the first event, and passes it all later events until the input ends. */
function run(Server) {
  let server;
  let reported;
  for (const line of lines()) {
    const [kind, event] = Object.entries(JSON.parse(line))[0]; // each line has exactly one field
    if (kind === "start") {
      for (const name in event.files) {
        event.files[name] = Buffer.from(event.files[name], "base64");
      }
      server = new Server(event);
    } else if (kind === "message") {
      server.message(event.from, event.body);
    } else {
      server[kind](event);
    }

    // Compare the status as JSON, because the server may return the same object every time.
    const status = JSON.stringify(server.status());
    if (status !== reported) {
      reported = status;
      effects += `{"status":${status}}\n`;
    }
    emit({ done: true });
    fs.writeFileSync(1, effects);
    effects = "";
  }
}

module.exports = { send, respond, disk, log, run };
