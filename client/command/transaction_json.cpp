#include "covey/client/command/transaction_json.hpp"

#include "covey/client/common/json_lines.hpp"

#include <algorithm>
#include <cmath>
#include <set>
#include <stdexcept>

namespace covey::client {

namespace {

using nlohmann::json;

/// Caught by `parse_transaction`.
struct invalid_transaction : std::runtime_error {
  using std::runtime_error::runtime_error;
};

std::string quoted_name(std::string_view name) {
  constexpr size_t shown = 40;
  return '"' + std::string{name.substr(0, shown)} + '"';
}

/// The parser would silently keep the last of two fields with the same name.
json parse_without_repeats(std::string_view text) {
  std::vector<std::set<std::string>> open_objects;
  auto check = [&open_objects](int, json::parse_event_t event, json& x) {
    if (event == json::parse_event_t::object_start) {
      open_objects.emplace_back();
    } else if (event == json::parse_event_t::object_end) {
      open_objects.pop_back();
      // With a callback, keeping an array of objects takes quadratic time.
      return false;
    } else if (event == json::parse_event_t::key) {
      auto name = x.get<std::string>();
      if (!open_objects.back().insert(name).second)
        throw invalid_transaction{"the field " + quoted_name(name)
                                  + " appears twice in one object"};
    }
    return true;
  };
  [[maybe_unused]] auto checked = json::parse(text.begin(), text.end(), check);
  return json::parse(text.begin(), text.end());
}

void allow_fields(const json& object,
                  std::initializer_list<std::string_view> names) {
  if (!object.is_object())
    throw invalid_transaction{"expected a JSON object, found "
                              + std::string{object.type_name()}};
  for (const auto& [name, field] : object.items()) {
    if (field.is_null()
        || std::find(names.begin(), names.end(), name) != names.end())
      continue;
    auto why = "unexpected field " + quoted_name(name) + "; use";
    for (auto allowed : names)
      why += (allowed == *names.begin() ? " " : ", ") + quoted_name(allowed);
    throw invalid_transaction{why};
  }
}

bool has_field(const json& object, const std::string& name) {
  return find_field(object, name) != object.end();
}

std::string bytes_field(const json& object, const std::string& name) {
  std::string bytes;
  if (std::string why; !take_bytes(object, name, bytes, why))
    throw invalid_transaction{why};
  return bytes;
}

std::string key_field(const json& object) {
  auto key = bytes_field(object, "key");
  if (key.empty())
    throw invalid_transaction{"the key is empty"};
  return key;
}

int64_t integer_field(const json& object, const std::string& name,
                      int64_t absent) {
  // Up to here, a double holds every integer exactly.
  constexpr double exact_limit = 9e15;
  if (!has_field(object, name))
    return absent;
  const auto& x = object.at(name);
  if (x.is_number_unsigned() ? x.get<uint64_t>() <= INT64_MAX
                             : x.is_number_integer())
    return x.get<int64_t>();
  if (x.is_number_float())
    if (auto real = x.get<double>();
        std::abs(real) < exact_limit && real == std::trunc(real))
      return static_cast<int64_t>(real);
  throw invalid_transaction{quoted_name(name)
                            + " must be a 64-bit integer, without quotation "
                              "marks"};
}

/// As numbers, 2.1 and 2.10 could not be told apart.
key_version version_field(const json& field) {
  if (field.is_number() && field.get<double>() == 0)
    return {};
  if (const auto* text = field.get_ptr<const std::string*>())
    if (auto parsed = parse_key_version(*text))
      return *parsed;
  throw invalid_transaction{"\"version\" must be a string such as \"2.17\", or "
                            "\"0\" for a key that does not exist"};
}

void read_condition(const json& x, transaction& out) {
  allow_fields(x, {"key", "key64", "exists", "version", "value", "value64"});
  auto key = key_field(x);
  auto tests = {has_field(x, "exists"), has_field(x, "version"),
                has_field(x, "value") || has_field(x, "value64")};
  if (std::count(tests.begin(), tests.end(), true) != 1)
    throw invalid_transaction{
      R"(expected exactly one of "exists", "version" and "value")"};
  if (has_field(x, "version"))
    out.if_version(std::move(key), version_field(x.at("version")));
  else if (!has_field(x, "exists"))
    out.if_equal(std::move(key), bytes_field(x, "value"));
  else if (!x.at("exists").is_boolean())
    throw invalid_transaction{"\"exists\" must be true or false"};
  else if (x.at("exists").get<bool>())
    out.if_exists(std::move(key));
  else
    out.if_absent(std::move(key));
}

void read_step(const json& x, transaction& out) {
  allow_fields(x, {"op", "key", "key64", "value", "value64", "ttl_ms", "by"});
  auto op = has_field(x, "op") && x.at("op").is_string()
              ? x.at("op").get<std::string>()
              : std::string{};
  if (op == "put") {
    allow_fields(x, {"op", "key", "key64", "value", "value64", "ttl_ms"});
    auto ttl_ms = integer_field(x, "ttl_ms", 0);
    if (ttl_ms < 0)
      throw invalid_transaction{"\"ttl_ms\" must not be negative"};
    auto key = key_field(x);
    out.put(std::move(key), bytes_field(x, "value"),
            std::chrono::milliseconds{ttl_ms});
  } else if (op == "increment") {
    allow_fields(x, {"op", "key", "key64", "by"});
    // A script that failed to compute the amount must not add the default.
    if (x.contains("by") && x.at("by").is_null())
      throw invalid_transaction{"\"by\" is null; omit it to add 1"};
    auto key = key_field(x);
    out.increment(std::move(key), integer_field(x, "by", 1));
  } else if (op == "get" || op == "delete") {
    allow_fields(x, {"op", "key", "key64"});
    if (op == "get")
      out.get(key_field(x));
    else
      out.remove(key_field(x));
  } else {
    throw invalid_transaction{
      R"("op" must be "get", "put", "delete" or "increment")"};
  }
}

void read_list(const json& document, const std::string& name,
               void (*read)(const json&, transaction&), transaction& out) {
  if (!has_field(document, name))
    return;
  const auto& list = document.at(name);
  if (!list.is_array())
    throw invalid_transaction{quoted_name(name) + " must be an array"};
  for (size_t i = 0; i < list.size(); ++i) {
    try {
      read(list[i], out);
    } catch (const invalid_transaction& wrong) {
      throw invalid_transaction{name + '[' + std::to_string(i)
                                + "]: " + wrong.what()};
    }
  }
}

/// Drops the library's prefix, and its quotation of the input, which can be
/// very long.
std::string syntax_error_text(const json::exception& error) {
  constexpr size_t shown = 200;
  std::string_view text = error.what();
  text.remove_prefix(text.find(' ') + 1);
  return "not JSON: "
         + std::string{
           text.substr(0, std::min(text.find("; last read"), shown))};
}

} // namespace

std::optional<transaction> parse_transaction(std::string_view text,
                                             std::string& why) {
  try {
    if (!is_utf8(text))
      throw invalid_transaction{"not UTF-8: convert the file, for example with "
                                "iconv -f LATIN1 -t UTF-8"};
    auto document = parse_without_repeats(text);
    allow_fields(document, {"conditions", "steps"});
    transaction body;
    read_list(document, "conditions", read_condition, body);
    read_list(document, "steps", read_step, body);
    if (!body.message().conditions().empty() || !body.message().steps().empty())
      return body;
    why = R"(the transaction has neither "conditions" nor "steps")";
  } catch (const invalid_transaction& wrong) {
    why = wrong.what();
  } catch (const json::exception& wrong) {
    why = syntax_error_text(wrong);
  }
  return std::nullopt;
}

std::string transaction_result_line(const transaction& body, const result& r) {
  nlohmann::ordered_json object{{"applied", r.applied}};
  if (r.version)
    object["version"] = to_string(r.version);
  auto& lines = object["steps"] = nlohmann::ordered_json::array();
  auto asked = body.message().steps().begin();
  for (const auto& step : r.steps) {
    if (asked == body.message().steps().end())
      break;
    auto& line = lines.emplace_back();
    set_bytes(line, "key", asked->key());
    if (step.value)
      set_bytes(line, "value", *step.value);
    // The zero version of an absent key is valid in a later condition.
    if (step.version || asked->kind() == wire::Transaction::Step::GET)
      line["version"] = to_string(step.version);
    if (step.expires_at_ms != 0)
      line["expires_at_ms"] = step.expires_at_ms;
    ++asked;
  }
  return json_text(object);
}

} // namespace covey::client
