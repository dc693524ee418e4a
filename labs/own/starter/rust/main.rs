//! This is your etcd. It does nothing yet. Run `go run ./labs next` to see what to implement first.

#[macro_use]
pub mod json;
pub mod node;

use json::Json;

struct Server {}

impl Server {
    /// Called with the first event, which holds the settings, and with the contents of the files.
    fn new(_start: &Json, _files: node::Files) -> Server {
        Server {}
    }

    /// Called with a request from a client. Respond to it now or later.
    fn request(&mut self, r: &Json) {
        eprintln!("no idea what to do with {}", r["op"].string());
    }

    /// Called when a unit of time has passed.
    fn tick(&mut self) {}

    /// Called with a message from another node.
    fn message(&mut self, _from: i64, _body: &Json) {}

    /// Called when the client is no longer waiting for the request with this ID.
    fn cancel(&mut self, _id: i64) {}

    /// Called when the sync with this ID has completed.
    fn synced(&mut self, _id: i64) {}

    /// Called after every event. From stage 2 on, it must return the Raft state as an object.
    fn status(&self) -> Json {
        Json::Null
    }
}

fn main() {
    node::run();
}
