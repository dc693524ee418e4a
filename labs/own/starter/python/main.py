"""This is your etcd. It does nothing yet. Run `go run ./labs next` to see what to implement first."""

import node


class Server:
    def __init__(self, start):
        """Called with the first event, which holds the settings and the files."""

    def request(self, r):
        """Called with a request from a client. Respond to it now or later."""
        node.log("no idea what to do with", r["op"])

    def tick(self):
        """Called when a unit of time has passed."""

    def message(self, sender, body):
        """Called with a message from another node."""

    def cancel(self, id):
        """Called when the client is no longer waiting for the request with this ID."""

    def synced(self, id):
        """Called when the sync with this ID has completed."""

    def status(self):
        """Called after every event. From stage 2 on, it must return the Raft state as a dict."""


node.run(Server)
