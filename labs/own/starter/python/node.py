"""The node's side of the protocol. PROTOCOL.md explains all fields.

Events and effects are plain dicts. A field of a request that is 0, empty or false is left out, so
read it with get. The contents of files are bytes.
"""

import binascii
import json
import sys

_encode = json.JSONEncoder(separators=(",", ":")).encode
_lines = []


def _emit(name, value):
    _lines.append(_encode({name: value}))


def send(to, body):
    """Sends any value that json can encode to a peer."""
    _emit("send", {"to": to, "body": body})


def respond(id, **fields):
    """Responds to a request: respond(7, revision=2, kvs=[])."""
    _emit("respond", {"id": id, **fields})


def disk(op, file, data=b"", **fields):
    """Asks something of the disk: disk("append", "log", b"..."), disk("sync", "log", id=1)."""
    text = binascii.b2a_base64(data, newline=False).decode()
    _emit("disk", {"op": op, "file": file, "data": text, **fields})


def log(*values):
    """Writes a line of your log. A failure shows it beside the event."""
    print(*values, file=sys.stderr, flush=True)


def run(make):
    """Calls make with the first event, and passes all others to the object that it returns."""
    server, reported = None, "null"
    for line in sys.stdin.buffer:
        ((kind, e),) = json.loads(line).items()
        if kind == "start":
            e["files"] = {name: binascii.a2b_base64(text) for name, text in e["files"].items()}
            server = make(e)
        elif kind == "tick":
            server.tick()
        elif kind == "message":
            server.message(e["from"], e["body"])
        elif kind == "request":
            server.request(e)
        elif kind == "cancel":
            server.cancel(e)
        elif kind == "synced":
            server.synced(e)
        status = _encode(server.status())
        if status != reported:
            reported = status
            _lines.append('{"status":%s}' % status)
        _lines.append('{"done":true}\n')
        sys.stdout.write("\n".join(_lines))
        sys.stdout.flush()
        _lines.clear()
