// This is your etcd. It does nothing yet. Run `go run ./labs next` to see what to implement first.
"use strict";

const node = require("./node.js");

class Server {
  /** Called with the first event, which holds the settings and the files. */
  constructor(start) {}

  /** Called with a request from a client. Respond to it now or later. */
  request(r) {
    node.log("no idea what to do with", r.op);
  }

  /** Called when a unit of time has passed. */
  tick() {}

  /** Called with a message from another node. */
  message(from, body) {}

  /** Called when the client is no longer waiting for the request with this ID. */
  cancel(id) {}

  /** Called when the sync with this ID has completed. */
  synced(id) {}

  /** Called after every event. From stage 2 on, it must return the Raft state as an object. */
  status() {}
}

node.run(Server);
