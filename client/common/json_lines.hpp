// Records as lines of JSON: what import reads, and export and get write.

#pragma once

#include "covey/core/base/utf8.hpp"

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::client {

using core::is_utf8;

/// One line, or lines with so many spaces more a level; no end of line. Files
/// that write JSON take twice as long to compile with `dump` of their own.
std::string json_text(const nlohmann::ordered_json& x, int indent = -1);

/// Sets `object[name]` to the text, or `object[name + "64"]` to the base64 if
/// the bytes are not UTF-8.
void set_bytes(nlohmann::ordered_json& object, const std::string& name,
               std::string_view bytes);

/// Treats null as absent, because data-frame libraries write it for a field
/// that a row lacks.
nlohmann::json::const_iterator find_field(const nlohmann::json& object,
                                          const std::string& name);

/// The inverse of `set_bytes`. On failure, `why` says what is wrong.
bool take_bytes(const nlohmann::json& object, const std::string& name,
                std::string& out, std::string& why);

/// What a line of an import says.
struct record_fields {
  std::string key;
  std::string value;
  /// Milliseconds since 1970; 0: as the keyspace says.
  uint64_t expires_at_ms = 0;
  /// It stands beside the value of the line before, in whose place it is not.
  bool sibling = false;
  /// Names of fields that mean nothing here.
  std::vector<std::string> unknown{};
};

/// One line without its end, with all that `parse_record` reads:
/// {"key":...,"value":...}.
std::string record_line(const record_fields& x);

/// Reads a line that has `key` or `key64`, and `value` or `value64`. Nothing if
/// it cannot, with the reason in `why`.
std::optional<record_fields> parse_record(std::string_view line,
                                          std::string& why);

} // namespace covey::client
