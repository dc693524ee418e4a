// This is the node's side of the protocol. PROTOCOL.md explains all the fields.
#pragma once

#include <iostream>
#include <optional>

#include "json.h"

namespace node {

// Files maps the name of each file to its contents.
using Files = std::map<std::string, std::string>;

inline void emit(const std::string& name, const Json& value) {
    std::cout << "{\"" << name << "\":" << value.encode() << "}\n";
}

// Sends a message to another node.
inline void send(int64_t to, const Json& body) {
    emit("send", Json::Object{{"to", to}, {"body", body}});
}

// Responds to a request, for example respond(7, {{"revision", 2}}).
inline void respond(int64_t id, Json::Object fields) {
    fields["id"] = id;
    emit("respond", fields);
}

// Requests a file operation, such as disk("append", "log", {{"data", base64(bytes)}}).
inline void disk(const std::string& op, const std::string& file, Json::Object fields = {}) {
    fields["op"] = op;
    fields["file"] = file;
    emit("disk", fields);
}

// Writes a line to your log. The report of a failure shows it next to its event.
inline void log(const std::string& line) {
    std::cerr << line + "\n";
}

constexpr std::string_view digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

// Encodes the data of a file operation.
inline std::string base64(std::string_view data) {
    std::string text;
    unsigned bits = 0, count = 0;
    for (unsigned char byte : data) {
        bits = bits << 8 | byte;
        count += 8;
        while (count >= 6) {
            count -= 6;
            text += digits[(bits >> count) & 63];
        }
    }

    if (count > 0) text += digits[(bits << (6 - count)) & 63];
    while (text.size() % 4 != 0) text += '=';
    return text;
}

inline std::string decode_base64(std::string_view text) {
    std::string data;
    unsigned bits = 0, count = 0;
    for (char c : text.substr(0, text.find('='))) {
        bits = bits << 6 | digits.find(c);
        count += 6;
        if (count >= 8) {
            count -= 8;
            data += char(bits >> count);
        }
    }
    return data;
}

// Creates a Server from the first event, and passes it all later events until the input ends.
template <class Server>
void run() {
    std::ios::sync_with_stdio(false);
    std::optional<Server> server;
    Json reported;
    for (std::string line; std::getline(std::cin, line);) {
        const Json parsed = Json::parse(line);
        const auto& [kind, event] = *parsed.fields.begin(); // each line has exactly one field
        if (kind == "start") {
            Files files;
            for (const auto& [name, text] : event["files"].fields) files[name] = decode_base64(text.string);
            server.emplace(event, files);
        }
        if (kind == "tick") server->tick();
        if (kind == "message") server->message(event["from"].number, event["body"]);
        if (kind == "request") server->request(event);
        if (kind == "cancel") server->cancel(event.number);
        if (kind == "synced") server->synced(event.number);

        const Json status = server->status();
        if (status != reported) {
            reported = status;
            emit("status", status);
        }
        emit("done", true);
        std::cout.flush();
    }
}

} // namespace node
