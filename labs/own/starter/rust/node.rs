//! This is the node's side of the protocol. PROTOCOL.md explains all the fields.
//!
//! Write your log with `eprintln!`. Prefer `BTreeMap` to `HashMap`, whose order differs from run to run.

use crate::{json::Json, Server};
use std::{collections::BTreeMap, sync::Mutex};

/// Maps the name of each file to its contents.
pub type Files = BTreeMap<String, Vec<u8>>;

static EFFECTS: Mutex<String> = Mutex::new(String::new()); // the output for the current event

fn emit(name: &str, value: Json) {
    *EFFECTS.lock().unwrap() += &format!("{{\"{name}\":{value}}}\n");
}

/// Sends a message to another node.
pub fn send(to: i64, body: Json) {
    emit("send", object! {"to": to, "body": body});
}

/// Responds to a request, for example `respond(7, object! {"revision": 2})`.
pub fn respond(id: i64, fields: Json) {
    emit("respond", fields.with("id", id));
}

/// Requests a file operation, such as `disk("append", "log", object! {"data": base64(bytes)})`.
pub fn disk(op: &str, file: &str, fields: Json) {
    emit("disk", fields.with("op", op).with("file", file));
}

/// Creates a `Server` from the first event, and passes it all later events until the input ends.
pub fn run() {
    let mut server = None;
    let mut reported = Json::Null;
    for line in std::io::stdin().lines() {
        let line = Json::parse(&line.unwrap()).expect("an event must be valid JSON");
        let (kind, event) = line.fields().next().unwrap(); // each line has exactly one field
        let server = server.get_or_insert_with(|| Server::new(event, decode_files(&event["files"])));
        match kind.as_str() {
            "tick" => server.tick(),
            "message" => server.message(event["from"].number(), &event["body"]),
            "request" => server.request(event),
            "cancel" => server.cancel(event.number()),
            "synced" => server.synced(event.number()),
            _ => {}
        }

        let status = server.status();
        if status != reported {
            reported = status.clone();
            emit("status", status);
        }
        emit("done", true.into());
        let mut effects = EFFECTS.lock().unwrap();
        print!("{effects}"); // the final newline flushes the output
        effects.clear();
    }
}

const DIGITS: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/// Encodes the data of a file operation.
pub fn base64(data: &[u8]) -> String {
    let mut text = String::new();
    for chunk in data.chunks(3) {
        let byte = |i| *chunk.get(i).unwrap_or(&0) as usize;
        let bits = byte(0) << 16 | byte(1) << 8 | byte(2);
        for i in 0..4 {
            let digit = DIGITS[(bits >> (18 - 6 * i)) & 63];
            text.push(if i <= chunk.len() { digit as char } else { '=' });
        }
    }
    text
}

fn decode_base64(text: &str) -> Vec<u8> {
    let mut data = Vec::new();
    let (mut bits, mut count) = (0, 0);
    for c in text.trim_end_matches('=').bytes() {
        bits = bits << 6 | DIGITS.iter().position(|&digit| digit == c).unwrap();
        count += 6;
        if count >= 8 {
            count -= 8;
            data.push((bits >> count) as u8);
        }
    }
    data
}

fn decode_files(files: &Json) -> Files {
    files.fields().map(|(name, text)| (name.clone(), decode_base64(text.string()))).collect()
}
