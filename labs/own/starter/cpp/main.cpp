// This is your etcd. It does nothing yet. Run `go run ./labs next` to see what to implement first.

#include "node.h"

class Server {
public:
    // Called with the first event, which holds the settings, and with the contents of the files.
    Server(const Json& start, const node::Files& files) {}

    // Called with a request from a client. Respond to it now or later.
    void request(const Json& r) {
        node::log("no idea what to do with " + r["op"].string);
    }

    // Called when a unit of time has passed.
    void tick() {}

    // Called with a message from another node.
    void message(int64_t from, const Json& body) {}

    // Called when the client is no longer waiting for the request with this ID.
    void cancel(int64_t id) {}

    // Called when the sync with this ID has completed.
    void synced(int64_t id) {}

    // Called after every event. From stage 2 on, it must return the Raft state as an object.
    Json status() { return Json(); }
};

int main() {
    node::run<Server>();
}
