import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;

/** This is the node's side of the protocol. PROTOCOL.md explains all the fields. */
final class Node {
    private static final StringBuilder effects = new StringBuilder(); // the output for the current event

    /** Sends a message to another node. */
    static void send(long to, Json body) {
        emit("send", Json.object("to", to, "body", body));
    }

    /** Responds to a request, for example respond(7, Json.object("revision", 2)). */
    static void respond(long id, Json fields) {
        emit("respond", fields.with("id", id));
    }

    /** Requests a file operation, such as disk("append", "log", Json.object("data", base64(bytes))). */
    static void disk(String op, String file, Json fields) {
        emit("disk", fields.with("op", op, "file", file));
    }

    /** Encodes the data of a file operation. */
    static String base64(byte[] data) {
        return Base64.getEncoder().encodeToString(data);
    }

    /** Writes a line to your log. The report of a failure shows it next to its event. */
    static void log(Object line) {
        System.err.writeBytes((line + "\n").getBytes(UTF_8));
    }

    /** Creates a Main from the first event, and passes it all later events until the input ends. */
    static void run() throws IOException {
        var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        Main server = null;
        Json reported = Json.NULL;
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            var field = Json.parse(line).fields().entrySet().iterator().next(); // each line has exactly one
            Json event = field.getValue();
            switch (field.getKey()) {
                case "start" -> server = new Main(event, decodeFiles(event.get("files")));
                case "tick" -> server.tick();
                case "message" -> server.message(event.get("from").number(), event.get("body"));
                case "request" -> server.request(event);
                case "cancel" -> server.cancel(event.number());
                case "synced" -> server.synced(event.number());
            }

            Json status = server.status();
            if (!status.equals(reported)) {
                reported = status;
                emit("status", status);
            }
            emit("done", true);
            System.out.writeBytes(effects.toString().getBytes(UTF_8));
            System.out.flush();
            effects.setLength(0);
        }
    }

    private static void emit(String name, Object value) {
        effects.append(Json.object(name, value)).append('\n');
    }

    private static Map<String, byte[]> decodeFiles(Json encoded) {
        var files = new TreeMap<String, byte[]>();
        for (String name : encoded.fields().keySet()) {
            files.put(name, Base64.getDecoder().decode(encoded.get(name).string()));
        }
        return files;
    }
}
