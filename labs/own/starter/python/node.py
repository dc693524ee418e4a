"""The node's side of the protocol. PROTOCOL.md explains all the fields.

Events and effects are plain dicts. A request leaves out any field that is 0, empty or false, so
read its fields with dict.get. The contents of files are bytes.
"""

import binascii
import json
import sys

_encode = json.JSONEncoder(separators=(",", ":")).encode
_lines = []  # the effects of the current event


def _emit(name, value):
    _lines.append(_encode({name: value}))


def send(to, body):
    """Sends a message to another node. The body may be any value that json can encode."""
    _emit("send", {"to": to, "body": body})


def respond(id, **fields):
    """Responds to a request, for example respond(7, revision=2, kvs=[])."""
    _emit("respond", {"id": id, **fields})


def disk(op, file, data=b"", **fields):
    """Requests an operation on one of the node's files.

    For example, disk("append", "log", b"...") or disk("sync", "log", id=1).
    """
    text = binascii.b2a_base64(data, newline=False).decode()
    _emit("disk", {"op": op, "file": file, "data": text, **fields})


def log(*values):
    """Writes a line to your log. The report of a failure shows it next to its event."""
    print(*values, file=sys.stderr, flush=True)


def _flush():
    sys.stdout.write("\n".join(_lines) + "\n")
    sys.stdout.flush()
    _lines.clear()


def run(make_server):
    """Runs a node until its input ends.

    Calls make_server with the first event, and passes all later events to the object that it returns.
    """
    server = None
    reported = _encode(None)
    for line in sys.stdin.buffer:
        kind, event = json.loads(line).popitem()  # each line has exactly one field
        if kind == "start":
            files = event["files"]
            event["files"] = {name: binascii.a2b_base64(files[name]) for name in files}
            server = make_server(event)
        elif kind == "tick":
            server.tick()
        elif kind == "message":
            server.message(event["from"], event["body"])
        elif kind == "request":
            server.request(event)
        elif kind == "cancel":
            server.cancel(event)
        elif kind == "synced":
            server.synced(event)

        # Compare the status as JSON, because the server may return the same dict every time.
        status = _encode(server.status())
        if status != reported:
            reported = status
            _lines.append('{"status":%s}' % status)
        _lines.append('{"done":true}')
        _flush()
