#include "covey/core/redis/keyspace_events.hpp"

#include "covey/core/redis/arguments.hpp"

#include <algorithm>
#include <map>

namespace covey::core {

namespace {

// A label is a list of events, separated by spaces. Each begins with the letter
// of its class. No flag has the letter of `no_event`.
constexpr const char* no_event = "-";
constexpr std::string_view classes_of_all = "g$lshzxetd";

using event_line = std::vector<std::string>;
using change_action = key_change::action;

char class_of(value_kind kind) {
  constexpr std::string_view by_kind = "$hslzt";
  auto index = static_cast<size_t>(kind);
  return index < by_kind.size() ? by_kind[index] : '-';
}

/// Commands whose event does not have their own name and their key's class.
const std::map<std::string_view, std::string_view>& renamed_events() {
  static const std::map<std::string_view, std::string_view> result{
    {"bitfield", "$setbit"},
    {"bitop", "$set"},
    {"blpop", "llpop"},
    {"brpop", "lrpop"},
    {"bzpopmax", "zzpopmax"},
    {"bzpopmin", "zzpopmin"},
    {"copy", "gcopy_to"},
    {"covey.put", "$set"},
    {"decr", "$incrby"},
    {"decrby", "$incrby"},
    {"expire", "gexpire"},
    {"expireat", "gexpire"},
    {"geoadd", "zzadd"},
    {"georadius", "zgeoradiusstore"},
    {"georadiusbymember", "zgeoradiusstore"},
    {"getset", "$set"},
    {"hmset", "hhset"},
    {"hsetnx", "hhset"},
    {"incr", "$incrby"},
    {"lpushx", "llpush"},
    {"mset", "$set"},
    {"msetnx", "$set"},
    {"persist", "gpersist"},
    {"pexpire", "gexpire"},
    {"pexpireat", "gexpire"},
    {"pfcount", no_event},
    {"pfmerge", "$pfadd"},
    {"psetex", "$set gexpire"},
    {"replace|same", "grestore"},
    {"restore", "grestore"},
    {"restore-asking", "grestore"},
    {"rpushx", "lrpush"},
    {"setex", "$set gexpire"},
    {"setnx", "$set"},
    {"sort", "lsortstore"},
    {"xack", no_event},
    {"xautoclaim", no_event},
    {"xclaim", no_event},
    {"xreadgroup", no_event},
    {"xreadgroup|blocked", no_event},
    {"zincrby", "zzincr"}};
  return result;
}

/// Whether one of the arguments from `first` on is one of `words`.
bool has_option(const event_line& line, size_t first,
                std::initializer_list<std::string_view> words) {
  constexpr size_t longest_option = 8;
  for (auto i = first; i < line.size(); ++i)
    if (line[i].size() <= longest_option
        && std::count(words.begin(), words.end(), lower(line[i])) > 0)
      return true;
  return false;
}

bool zadd_increments(const event_line& line) {
  for (size_t i = 2; i < line.size() && !to_real(line[i]); ++i)
    if (lower(line[i]) == "incr")
      return true;
  return false;
}

/// Of LMOVE, RPOPLPUSH and their blocking forms.
std::string list_move_events(const event_line& line, const std::string& key) {
  auto has_sides = line.size() >= 5;
  std::string push
    = has_sides && lower(line[4]) == "right" ? "lrpush" : "llpush";
  std::string pop = has_sides && lower(line[3]) == "left" ? "llpop" : "lrpop";
  return line[1] == line[2] ? push + ' ' + pop : key == line[1] ? pop : push;
}

/// The word of LMPOP, ZMPOP and their blocking forms that follows the keys.
std::string popped_end(const command_spec& spec, const event_line& line) {
  size_t count_at = spec.has(command_flag::blocking) ? 2 : 1;
  auto keys = static_cast<size_t>(to_integer(line[count_at]).value_or(0));
  return lower(line.at(count_at + keys + 1));
}

std::string events_of_command(const command_spec& spec, const event_line& line,
                              const key_change& x) {
  auto name = spec.name;
  if (name == "set")
    return has_option(line, 3, {"ex", "px", "exat", "pxat"}) ? "$set gexpire"
                                                             : "$set";
  if (name == "getex")
    return has_option(line, 2, {"persist"}) ? "gpersist" : "gexpire";
  if (name == "rename" || name == "renamenx")
    return x.key == line[1] ? "grename_from" : "grename_to";
  if (name == "lmove" || name == "blmove" || name == "rpoplpush"
      || name == "brpoplpush")
    return list_move_events(line, x.key);
  if (name == "lmpop" || name == "blmpop")
    return popped_end(spec, line) == "left" ? "llpop" : "lrpop";
  if (name == "zmpop" || name == "bzmpop")
    return "zzpop" + popped_end(spec, line);
  if (name == "zadd" && zadd_increments(line))
    return "zzincr";
  if (name.rfind("xgroup", 0) == 0)
    return "txgroup-" + lower(line[1]);
  if (auto i = renamed_events().find(name); i != renamed_events().end())
    return std::string{i->second};
  return class_of(x.kind) + std::string{name};
}

/// Whether the command removes a key by taking its last elements.
bool empties_collection(std::string_view name) {
  auto has = [name](std::string_view part) {
    return name.find(part) != std::string_view::npos;
  };
  return has("pop") || has("rem") || has("lmove") || name == "hdel"
         || name == "ltrim";
}

std::string label_of(const command_spec& spec, const event_line& line,
                     const key_change& x) {
  auto events = events_of_command(spec, line, x);
  if (x.what != change_action::removed || events == "grename_from")
    return events;
  return empties_collection(spec.name) ? events + " gdel" : "gdel";
}

std::string default_label(const key_change& x) {
  switch (x.what) {
    case change_action::removed:
      return "gdel";
    case change_action::expired:
      return "xexpired";
    case change_action::unknown:
      return no_event;
    default:
      return x.kind == value_kind::string ? "$set" : "grestore";
  }
}

} // namespace

void label_changes(std::vector<key_change>& changes, size_t first,
                   const command_spec& spec,
                   const std::vector<std::string>& line, const reply& result) {
  for (auto i = first; i < changes.size() && !result.is_error(); ++i)
    if (auto& x = changes[i];
        x.label.empty() && x.what < change_action::expired)
      x.label = label_of(spec, line, x);
}

std::optional<notification_flags>
notification_flags::parse(std::string_view text) {
  notification_flags result;
  for (auto letter : text) {
    auto position = letters.find(letter);
    if (letter == 'A')
      result.bits_ |= (1U << classes_of_all.size()) - 1;
    else if (position == std::string_view::npos)
      return std::nullopt;
    else
      result.bits_ |= 1U << position;
  }
  return result;
}

bool notification_flags::has(char letter) const {
  auto position = letters.find(letter);
  return position != std::string_view::npos && (bits_ >> position & 1) != 0;
}

std::string notification_flags::text() const {
  std::string result;
  for (auto letter : letters)
    if (has(letter))
      result += letter;
  return result.rfind(classes_of_all, 0) == 0
           ? "A" + result.substr(classes_of_all.size())
           : result;
}

bool notification_flags::is_active() const {
  return (has('K') || has('E'))
         && (bits_ & ((1U << letters.find('K')) - 1)) != 0;
}

void notification_flags::add_messages(
  const key_change& x, size_t database,
  std::vector<published_message>& out) const {
  auto label = (x.what == change_action::created ? "nnew " : "")
               + (x.label.empty() ? default_label(x) : x.label);
  auto suffix = std::to_string(database) + "__:";
  for (size_t start = 0; start < label.size();) {
    auto end = std::min(label.find(' ', start + 1), label.size());
    auto event = label.substr(start + 1, end - start - 1);
    if (has(label[start]) && has('K'))
      out.push_back({"__keyspace@" + suffix + x.key, event});
    if (has(label[start]) && has('E'))
      out.push_back({("__keyevent@" + suffix).append(event), x.key});
    start = end + 1;
  }
}

} // namespace covey::core
