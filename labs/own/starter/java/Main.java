import java.io.IOException;
import java.util.Map;

/** This is your etcd. It does nothing yet. Run `go run ./labs next` to see what to implement first. */
public class Main {
    /** Called with the first event, which holds the settings, and with the contents of the files. */
    Main(Json start, Map<String, byte[]> files) {}

    /** Called with a request from a client. Respond to it now or later. */
    void request(Json r) {
        Node.log("no idea what to do with " + r.get("op").string());
    }

    /** Called when a unit of time has passed. */
    void tick() {}

    /** Called with a message from another node. */
    void message(long from, Json body) {}

    /** Called when the client is no longer waiting for the request with this ID. */
    void cancel(long id) {}

    /** Called when the sync with this ID has completed. */
    void synced(long id) {}

    /** Called after every event. From stage 2 on, it must return the Raft state as an object. */
    Json status() {
        return Json.NULL;
    }

    public static void main(String[] args) throws IOException {
        Node.run();
    }
}
