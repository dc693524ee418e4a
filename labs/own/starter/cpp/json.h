// This file and json.cpp implement as much of JSON as the protocol needs.
#pragma once

#include <concepts>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

// A Json is a JSON value whose numbers are integers, such as Json::Object{{"type", "vote"}, {"term", 3}}.
// As in the protocol, a missing field reads as 0, empty or false, so r["limit"].number works for every request.
struct Json {
    using Array = std::vector<Json>;
    using Object = std::map<std::string, Json>;
    enum class Kind { null, boolean, number, string, array, object };

    // The kind says which of the other members holds the value.
    Kind kind = Kind::null;
    bool boolean = false;
    int64_t number = 0;
    std::string string;
    Array items;
    Object fields;

    Json() = default;
    Json(bool value) : kind(Kind::boolean), boolean(value) {}
    Json(std::integral auto value) : kind(Kind::number), number(value) {}
    Json(const char* value) : kind(Kind::string), string(value) {}
    Json(std::string value) : kind(Kind::string), string(std::move(value)) {}
    Json(Array value) : kind(Kind::array), items(std::move(value)) {}
    Json(Object value) : kind(Kind::object), fields(std::move(value)) {}

    bool operator==(const Json&) const = default;
    const Json& operator[](const std::string& name) const;

    // Encodes the value as one line of JSON.
    std::string encode() const;

    // Decodes what the judge or encode has written. It throws std::logic_error if it cannot.
    static Json parse(std::string_view text);
};
