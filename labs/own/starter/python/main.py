"""This is your etcd. It does nothing yet: `./labs next` says what it is to do first."""

import node


class Server:
    def __init__(self, start):
        pass

    def request(self, r):
        node.log("no idea what to do with", r["op"])

    def tick(self):
        pass

    def message(self, sender, body):
        pass

    def cancel(self, id):
        """No client waits for this request any more."""

    def synced(self, id):
        """The sync with this ID has ended."""

    def status(self):
        """Called after each event. From stage 2 on it returns a dict."""


node.run(Server)
