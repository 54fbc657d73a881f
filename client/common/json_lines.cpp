#include "covey/client/common/json_lines.hpp"

#include "covey/core/base/base64.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>

namespace covey::client {

std::string json_text(const nlohmann::ordered_json& x, int indent) {
  return x.dump(indent);
}

void set_bytes(nlohmann::ordered_json& object, const std::string& name,
               std::string_view bytes) {
  if (is_utf8(bytes))
    object[name] = std::string{bytes};
  else
    object[name + "64"] = core::base64_encode(bytes);
}

std::string record_line(const record_fields& x) {
  nlohmann::ordered_json object;
  set_bytes(object, "key", x.key);
  set_bytes(object, "value", x.value);
  if (x.expires_at_ms != 0)
    object["expires_at_ms"] = x.expires_at_ms;
  if (x.sibling)
    object["sibling"] = true;
  return json_text(object);
}

nlohmann::json::const_iterator find_field(const nlohmann::json& object,
                                          const std::string& name) {
  auto found = object.find(name);
  return found != object.end() && found->is_null() ? object.end() : found;
}

bool take_bytes(const nlohmann::json& object, const std::string& name,
                std::string& out, std::string& why) {
  auto text = find_field(object, name);
  auto coded = find_field(object, name + "64");
  if ((text == object.end()) == (coded == object.end())) {
    why = "expected exactly one of \"" + name + "\" and \"" + name + "64\"";
    return false;
  }
  const auto& field = text != object.end() ? *text : *coded;
  const auto* bytes = field.get_ptr<const std::string*>();
  if (bytes == nullptr) {
    why = '"' + name + "\" is not a string";
    if (field.is_number() || field.is_boolean())
      why += ": put it in quotation marks";
    return false;
  }
  if (text != object.end()) {
    out = *bytes;
    return true;
  }
  auto decoded = core::base64_decode(*bytes);
  if (!decoded) {
    why = '"' + name + "64\" is not base64";
    return false;
  }
  out = std::move(*decoded);
  return true;
}

namespace {

std::string why_not_json(std::string_view line) {
  if (!is_utf8(line))
    return "not UTF-8: convert the file, for example with iconv -f LATIN1 -t "
           "UTF-8";
  static constexpr std::pair<std::string_view, const char*> causes[] = {
    {"}\r{", "lines end with CR alone: convert the file, for example with tr "
             "'\\r' '\\n'"},
    {"NaN", "not JSON: write null instead of NaN"},
    {"Infinity", "not JSON: write null instead of Infinity"},
    {",}", "not JSON: remove the comma before '}'"},
  };
  for (const auto& [sign, cause] : causes)
    if (line.find('{') != std::string_view::npos
        && line.find(sign) != std::string_view::npos)
      return cause;
  auto begin = line.find_first_not_of(" \t");
  auto is_table = begin != std::string_view::npos && line[begin] != '{'
                  && line.find_first_of(",;\t") != std::string_view::npos;
  return is_table ? "not JSON, possibly CSV: each line must have the form "
                    "{\"key\":\"...\",\"value\":\"...\"}"
                  : "not JSON";
}

/// The number or boolean in `field`, which may be quoted; null if it is empty.
nlohmann::json unquoted(const nlohmann::json& field) {
  const auto* text = field.get_ptr<const std::string*>();
  // Copying a deeply nested field would overflow the stack.
  if (text == nullptr)
    return field.is_structured() ? nlohmann::json::array() : field;
  if (text->empty())
    return nullptr;
  return nlohmann::json::parse(text->data(), text->data() + text->size(),
                               nullptr, /*allow_exceptions=*/false);
}

bool take_expiry(const nlohmann::json& field, uint64_t& out, std::string& why) {
  // The years 2001 to 5138 in seconds, or 1970 to 1973 in milliseconds.
  constexpr double least_seconds = 1e9;
  constexpr double most_seconds = 1e11;
  constexpr uint64_t latest_ms = INT64_MAX;
  if (field.is_null())
    return true;
  auto ms = field.is_number() ? field.get<double>() : -1;
  if (ms < 0 || ms > static_cast<double>(latest_ms)) {
    why = "\"expires_at_ms\" must be milliseconds since 1970, or null";
    return false;
  }
  // Written as expired, the record could delete the key's current value.
  if (ms >= least_seconds && ms < most_seconds) {
    why = "\"expires_at_ms\" is " + std::to_string(std::llround(ms))
          + ", which looks like seconds and would expire at once: multiply it "
            "by 1000";
    return false;
  }
  out = std::min(latest_ms, field.is_number_float()
                              ? static_cast<uint64_t>(std::ceil(ms))
                              : field.get<uint64_t>());
  return true;
}

bool take_sibling(const nlohmann::json& field, bool& out, std::string& why) {
  out = field.is_boolean() ? field.get<bool>() : field == 1;
  if (out || field.is_boolean() || field.is_null() || field == 0)
    return true;
  why = "\"sibling\" must be true, false or null";
  return false;
}

/// The fields beside key and value.
bool take_rest(const nlohmann::json& object, record_fields& out,
               std::string& why) {
  for (const auto& [name, field] : object.items()) {
    if (name == "expires_at_ms") {
      if (!take_expiry(unquoted(field), out.expires_at_ms, why))
        return false;
    } else if (name == "sibling") {
      if (!take_sibling(unquoted(field), out.sibling, why))
        return false;
    } else if (name != "key" && name != "key64" && name != "value"
               && name != "value64") {
      out.unknown.push_back(name);
    }
  }
  return true;
}

} // namespace

std::optional<record_fields> parse_record(std::string_view line,
                                          std::string& why) {
  auto object = nlohmann::json::parse(line.begin(), line.end(), nullptr,
                                      /*allow_exceptions=*/false);
  if (!object.is_object()) {
    why = object.is_discarded() ? why_not_json(line) : "not a JSON object";
    return std::nullopt;
  }
  record_fields result;
  if (!take_bytes(object, "key", result.key, why)
      || !take_bytes(object, "value", result.value, why)
      || !take_rest(object, result, why))
    return std::nullopt;
  if (result.key.empty()) {
    why = "the key is empty";
    return std::nullopt;
  }
  return result;
}

} // namespace covey::client
