import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A Json is an immutable JSON value whose numbers are integers. As in the protocol, a missing field
 * reads as 0, empty or false, so r.get("limit").number() works for every request.
 */
@SuppressWarnings("unchecked")
public final class Json {
    public static final Json NULL = new Json(null);

    private final Object value; // null, Boolean, Long, String, List<Json> or Map<String, Json>

    private Json(Object value) {
        this.value = value;
    }

    /** Converts a boolean, an integer, a string, a Json, or a collection of these. */
    public static Json of(Object value) {
        if (value instanceof Json json) return json;
        if (value instanceof Integer number) return new Json(number.longValue());
        if (value instanceof Iterable<?> collection) {
            var items = new ArrayList<Json>();
            for (Object item : collection) items.add(of(item));
            return new Json(Collections.unmodifiableList(items));
        }
        if (value == null || value instanceof Boolean || value instanceof Long || value instanceof String) {
            return new Json(value);
        }
        throw new IllegalArgumentException("use Json.object to convert a " + value.getClass().getName());
    }

    /** Builds an object from names and values, for example object("type", "vote", "term", 3). */
    public static Json object(Object... pairs) {
        return NULL.with(pairs);
    }

    /** Returns a copy of this object that also has the given names and values. */
    public Json with(Object... pairs) {
        var fields = new TreeMap<>(fields());
        for (int i = 0; i < pairs.length; i += 2) {
            fields.put((String) pairs[i], of(pairs[i + 1]));
        }
        return new Json(Collections.unmodifiableMap(fields));
    }

    public Json get(String name) { return fields().getOrDefault(name, NULL); }
    public boolean bool() { return value != null && (Boolean) value; }
    public long number() { return value == null ? 0 : (Long) value; }
    public String string() { return value == null ? "" : (String) value; }
    public List<Json> items() { return value == null ? List.of() : (List<Json>) value; }
    public Map<String, Json> fields() { return value == null ? Map.of() : (Map<String, Json>) value; }

    @Override
    public boolean equals(Object other) {
        return other instanceof Json json && Objects.equals(value, json.value);
    }

    @Override
    public int hashCode() {
        return Objects.hashCode(value);
    }

    /** Encodes the value as one line of JSON. */
    @Override
    public String toString() {
        var parts = new ArrayList<String>();
        if (value instanceof List) {
            for (Json item : items()) parts.add(item.toString());
            return "[" + String.join(",", parts) + "]";
        }
        if (value instanceof Map) {
            for (String name : fields().keySet()) parts.add(quote(name) + ":" + get(name));
            return "{" + String.join(",", parts) + "}";
        }
        return value instanceof String text ? quote(text) : String.valueOf(value);
    }

    private static String quote(String text) {
        var out = new StringBuilder("\"");
        for (char c : text.toCharArray()) {
            if (c == '"' || c == '\\') out.append('\\').append(c);
            else if (c < ' ') out.append("\\u").append(HexFormat.of().toHexDigits(c));
            else out.append(c);
        }
        return out.append('"').toString();
    }

    /** Decodes what the judge or toString has written. It throws a RuntimeException if it cannot. */
    public static Json parse(String text) {
        var parser = new Parser(text);
        Json json = parser.value();
        if (!text.substring(parser.at).isBlank()) throw new IllegalArgumentException("text after the JSON value");
        return json;
    }

    private static final class Parser {
        final String text;
        int at;

        Parser(String text) {
            this.text = text;
        }

        /** Skips white space, and then consumes the token if it comes next. */
        boolean accept(String token) {
            while (Character.isWhitespace(text.charAt(at))) at++;
            if (!text.startsWith(token, at)) return false;
            at += token.length();
            return true;
        }

        void expect(String token) {
            if (!accept(token)) throw new IllegalArgumentException("invalid JSON: expected " + token);
        }

        Json value() {
            if (accept("null")) return NULL;
            if (accept("true")) return of(true);
            if (accept("false")) return of(false);
            if (accept("\"")) return of(restOfString());
            if (accept("[")) {
                var items = new ArrayList<Json>();
                while (!accept("]")) {
                    if (!items.isEmpty()) expect(",");
                    items.add(value());
                }
                return of(items);
            }
            if (accept("{")) {
                var pairs = new ArrayList<Object>();
                while (!accept("}")) {
                    if (!pairs.isEmpty()) expect(",");
                    expect("\"");
                    pairs.add(restOfString());
                    expect(":");
                    pairs.add(value());
                }
                return object(pairs.toArray());
            }

            int start = at;
            accept("-");
            while (at < text.length() && Character.isDigit(text.charAt(at))) at++;
            return of(Long.parseLong(text, start, at, 10));
        }

        String restOfString() {
            var out = new StringBuilder();
            for (char c = text.charAt(at++); c != '"'; c = text.charAt(at++)) {
                out.append(c == '\\' ? restOfEscape() : c);
            }
            return out.toString();
        }

        char restOfEscape() {
            char c = text.charAt(at++);
            if (c == 'u') {
                at += 4;
                return (char) Integer.parseInt(text, at - 4, at, 16);
            }
            int control = "bfnrt".indexOf(c);
            return control < 0 ? c : "\b\f\n\r\t".charAt(control);
        }
    }
}
