#include "covey/core/cluster/ring/keyspace_options.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/name.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/core/cluster/ring/port_keyspaces.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"

#include <algorithm>
#include <charconv>
#include <type_traits>

namespace covey::core {

namespace {

// The words of keyspace_options.def.
namespace option_columns {

using kind = option_values::kind;

option_values range(uint32_t min, uint64_t max, const char* unit = "") {
  return {kind::number, min, static_cast<uint32_t>(max), unit};
}
option_values on_or_off(const char* noun = "") {
  return {kind::flag, 0, 0, noun, {"off", "on"}};
}
option_values one_of(std::vector<std::string> names, const char* noun = "") {
  return {kind::choice, 0, 0, noun, std::move(names)};
}
template <class... Policies>
unsigned for_policy(Policies... xs) {
  return ((1U << static_cast<unsigned>(xs)) | ...);
}
option_rules fixed(const char* why) {
  return {why};
}

constexpr unsigned any_policy = ~0U;

} // namespace option_columns

template <class T>
std::string option_text(const T& x, const option_values& values) {
  if constexpr (std::is_same_v<T, std::string>)
    return x;
  else if constexpr (std::is_same_v<T, partition_layout>)
    return split_mode_of(x);
  else if constexpr (std::is_class_v<T> || std::is_same_v<T, conflict_policy>)
    return to_string(x);
  else if constexpr (std::is_enum_v<T> || std::is_same_v<T, bool>)
    return values.choices.at(static_cast<size_t>(x));
  else
    return values.is == option_values::kind::staleness
             ? stale_reads_text(static_cast<uint32_t>(x))
             : std::to_string(x);
}

template <class T>
bool take_parsed(T& out, const std::optional<T>& x) {
  out = x.value_or(out);
  return x.has_value();
}

bool is_valid_text(option_values::kind is, std::string_view text) {
  if (is == option_values::kind::port)
    return text.empty() || is_port_name(text);
  return is == option_values::kind::table_limits
           ? parse_table_limits(text).has_value()
           : parse_name_list(text).has_value();
}

template <class T>
bool parse_option(T& out, const option_values& values, std::string_view text) {
  if constexpr (std::is_same_v<T, std::string>) {
    return is_valid_text(values.is, text) && take_parsed(out, {T{text}});
  } else if constexpr (std::is_same_v<T, partition_layout>) {
    out.may_split = text != "off";
    out.limits.is_automatic = text == "auto";
    return parse_split_mode(text).has_value();
  } else if constexpr (std::is_same_v<T, replication_spec>) {
    return take_parsed(out, parse_replication(text));
  } else if constexpr (std::is_same_v<T, conflict_policy>) {
    return take_parsed(out, parse_policy(text));
  } else if constexpr (std::is_same_v<T, consistency>) {
    auto x = parse_consistency(text);
    return x && x->level != consistency_level::keyspace_default
           && take_parsed(out, x);
  } else if constexpr (std::is_enum_v<T> || std::is_same_v<T, bool>) {
    auto i = std::find(values.choices.begin(), values.choices.end(), text);
    return i != values.choices.end()
           && take_parsed(out, {static_cast<T>(i - values.choices.begin())});
  } else {
    if (values.is == option_values::kind::staleness)
      return take_parsed<T>(out, parse_stale_reads(text));
    const auto* end = text.data() + text.size();
    auto read = std::from_chars(text.data(), end, out);
    return read.ec == std::errc{} && read.ptr == end;
  }
}

/// The mode of splits is no member of a keyspace; `splits_change` applies it.
template <class T, class Given>
void apply_given(T& out, const std::optional<Given>& x) {
  if constexpr (std::is_same_v<T, Given>)
    take_parsed(out, x);
}

std::vector<keyspace_option> make_keyspace_options() {
  using namespace option_columns;
  const option_rules may_change{};
  const option_rules for_admins{{}, true};
  const option_rules is_quota{{}, true, true};
  std::vector<keyspace_option> result;
#define COVEY_OPTION_ROW(tag, member, asked, ...)                              \
  result.push_back(                                                            \
    {__VA_ARGS__, tag, #member, "",                                            \
     [](const keyspace& k, const option_values& values) {                      \
       return option_text(k.member, values);                                   \
     },                                                                        \
     [](keyspace& k, const option_values& values, std::string_view text) {     \
       return parse_option(k.member, values, text);                            \
     },                                                                        \
     [](alter_keyspace& x, const option_values& values,                        \
        std::string_view text) {                                               \
       return parse_option(x.asked.emplace(), values, text);                   \
     },                                                                        \
     [](const alter_keyspace& x, keyspace& k) {                                \
       apply_given(k.member, x.asked);                                         \
     }});
#define COVEY_RELEASED_OPTION(...) COVEY_OPTION_ROW(0, __VA_ARGS__)
#define COVEY_KEYSPACE_OPTION(tag, type, member, initial, ...)                 \
  COVEY_OPTION_ROW(tag, member, member, __VA_ARGS__)
#include "covey/core/cluster/ring/keyspace_options.def"
#undef COVEY_OPTION_ROW
  const keyspace defaults;
  for (auto& option : result)
    option.initial = option.value_in(defaults);
  return result;
}

} // namespace

std::string keyspace_option::field_name() const {
  auto result = key;
  std::replace(result.begin(), result.end(), '-', '_');
  return result;
}

std::string keyspace_option::requirement() const {
  using kind = option_values::kind;
  if (values.is == kind::replication)
    return "invalid replication; use a number from 1 to 16, or a count per "
           "data centre such as dc1:3,dc2:2";
  if (values.is == kind::number)
    return key + " must be " + std::to_string(values.min) + " to "
           + std::to_string(values.max);
  auto result = (values.noun.empty() ? key : values.noun) + " must be ";
  if (values.is == kind::flag)
    return result + "on or off";
  if (values.is == kind::data_centres)
    return result
           + "up to 16 different data centres, separated by commas, such as "
             "east,west";
  if (values.is == kind::staleness)
    return result + "off, auto, or a time from 1s to 1h, such as 5s or 1500ms";
  if (values.is == kind::port)
    return result + "memcached, dynamodb, or redis:0 to redis:"
           + std::to_string(max_redis_database);
  if (values.is == kind::table_limits)
    return result
           + "a list of different tables with their limits, such as "
             "Orders=500,*=50";
  const auto& xs = values.choices;
  for (size_t i = 0; i < xs.size(); ++i)
    result += (i == 0 ? "" : i + 1 == xs.size() ? " or " : ", ") + xs[i];
  return result;
}

const std::vector<keyspace_option>& keyspace_options() {
  // Not const, because tests append rows.
  static auto result = make_keyspace_options();
  return result;
}

std::optional<std::vector<std::string>> parse_name_list(std::string_view text) {
  std::vector<std::string> result;
  for (auto more = !text.empty(); more;) {
    auto name = text.substr(0, text.find(','));
    if (!is_name(name) || result.size() == max_replicas
        || std::find(result.begin(), result.end(), name) != result.end())
      return std::nullopt;
    result.emplace_back(name);
    more = name.size() < text.size();
    text.remove_prefix(name.size() + (more ? 1 : 0));
  }
  return result;
}

std::optional<table_limits> parse_table_limits(std::string_view text) {
  constexpr size_t max_bytes = 64 << 10;
  if (text.size() > max_bytes)
    return std::nullopt;
  table_limits result;
  while (!text.empty()) {
    auto entry = take_until(text, ',');
    auto table = take_until(entry, '=');
    auto limit = to_number<uint32_t>(entry);
    auto is_table
      = !table.empty() && std::all_of(table.begin(), table.end(), [](char c) {
          return is_name({&c, 1});
        });
    if (!limit || (!is_table && table != "*")
        || !result.emplace(table, *limit).second)
      return std::nullopt;
  }
  return result;
}

std::string standby_refusal(const keyspace& x, uint32_t token) {
  return "keyspace " + x.name
         + (token == 0 ? " is a standby; use the primary cluster, or run "
                         "'covey restore LOCATION --promote'"
                       : " was promoted, or has another follower");
}

bool same_options(const keyspace& x, const keyspace& y) {
  const auto& all = keyspace_options();
  return std::all_of(all.begin(), all.end(), [&](const auto& option) {
    return option.value_in(x) == option.value_in(y);
  });
}

void apply_options(const alter_keyspace& change, keyspace& x) {
  // A new mode of splits or of the feed may reset their limits.
  change.splits.apply_to(x.layout);
  x.feed = change.feed.applied_to(x.feed);
  for (const auto& option : keyspace_options())
    option.apply(change, x);
}

std::string encode_tagged_options(const keyspace& x) {
  std::string result;
  byte_writer out{result};
  for (const auto& option : keyspace_options())
    if (option.tag != 0 && option.value_in(x) != option.initial) {
      out.varint(option.tag);
      out.bytes(option.value_in(x));
    }
  if (!result.empty())
    out.varint(0);
  return result;
}

bool read_tagged_options(byte_reader& in, keyspace& x) {
  const auto& all = keyspace_options();
  while (auto tag = in.varint()) {
    auto option = std::find_if(all.begin(), all.end(), [tag](const auto& row) {
      return row.tag == tag;
    });
    if (option == all.end() || !option->store(x, in.bytes()))
      return false;
  }
  return in.ok();
}

} // namespace covey::core
