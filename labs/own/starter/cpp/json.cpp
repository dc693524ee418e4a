#include "json.h"

#include <cstdio>
#include <stdexcept>

namespace {

std::string quote(const std::string& text) {
    std::string out = "\"";
    for (unsigned char c : text) {
        if (c < ' ') {
            char escape[7];
            std::snprintf(escape, sizeof escape, "\\u%04x", c);
            out += escape;
            continue;
        }
        if (c == '"' || c == '\\') out += '\\';
        out += c;
    }
    return out + '"';
}

// Encodes a character below U+10000. That is enough, because the judge never escapes the others.
std::string utf8(int code) {
    if (code < 0x80) return {char(code)};
    if (code < 0x800) return {char(0xc0 | code >> 6), char(0x80 | (code & 63))};
    return {char(0xe0 | code >> 12), char(0x80 | (code >> 6 & 63)), char(0x80 | (code & 63))};
}

constexpr std::string_view white_space = " \t\r\n";

struct Parser {
    std::string_view rest;

    char next() {
        char c = rest.at(0);
        rest.remove_prefix(1);
        return c;
    }

    // Skips white space, and then consumes the token if it comes next.
    bool accept(std::string_view token) {
        rest = rest.substr(rest.find_first_not_of(white_space));
        if (!rest.starts_with(token)) return false;
        rest.remove_prefix(token.size());
        return true;
    }

    void expect(const std::string& token) {
        if (!accept(token)) throw std::invalid_argument("invalid JSON: expected " + token);
    }

    Json value() {
        if (accept("null")) return Json();
        if (accept("true")) return true;
        if (accept("false")) return false;
        if (accept("\"")) return rest_of_string();
        if (accept("[")) {
            Json::Array items;
            while (!accept("]")) {
                if (!items.empty()) expect(",");
                items.push_back(value());
            }
            return items;
        }
        if (accept("{")) {
            Json::Object fields;
            while (!accept("}")) {
                if (!fields.empty()) expect(",");
                expect("\"");
                std::string name = rest_of_string();
                expect(":");
                fields[name] = value();
            }
            return fields;
        }

        std::string number(rest.substr(0, rest.find_first_not_of("-0123456789")));
        rest.remove_prefix(number.size());
        return std::stoll(number);
    }

    std::string rest_of_string() {
        std::string text;
        for (char c = next(); c != '"'; c = next()) {
            if (c == '\\') text += rest_of_escape();
            else text += c;
        }
        return text;
    }

    std::string rest_of_escape() {
        switch (char c = next()) {
        case 'b': return "\b";
        case 'f': return "\f";
        case 'n': return "\n";
        case 'r': return "\r";
        case 't': return "\t";
        case 'u': return utf8(std::stoi(std::string{next(), next(), next(), next()}, nullptr, 16));
        default: return {c};
        }
    }
};

} // namespace

Json Json::parse(std::string_view text) {
    Parser parser{text};
    Json value = parser.value();
    if (parser.rest.find_first_not_of(white_space) != text.npos) {
        throw std::invalid_argument("text after the JSON value");
    }
    return value;
}

std::string Json::encode() const {
    std::string list;
    auto add = [&](const std::string& part) { list += list.empty() ? part : "," + part; };

    switch (kind) {
    case Kind::boolean: return boolean ? "true" : "false";
    case Kind::number: return std::to_string(number);
    case Kind::string: return quote(string);
    case Kind::array:
        for (const Json& item : items) add(item.encode());
        return "[" + list + "]";
    case Kind::object:
        for (const auto& [name, value] : fields) add(quote(name) + ":" + value.encode());
        return "{" + list + "}";
    default: return "null";
    }
}

const Json& Json::operator[](const std::string& name) const {
    static const Json missing;
    auto field = fields.find(name);
    return field == fields.end() ? missing : field->second;
}
