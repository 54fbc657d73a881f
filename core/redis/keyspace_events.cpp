#include "covey/core/redis/keyspace_events.hpp"

#include "covey/core/redis/arguments.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr std::string_view classes_of_all = "g$lshzxetd";

using change_action = key_change::action;

char class_of(value_kind kind) {
  constexpr std::string_view by_kind = "$hslzt";
  auto index = static_cast<size_t>(kind);
  return index < by_kind.size() ? by_kind[index] : '-';
}

/// Whether one of the arguments from `first` on is one of `words`.
bool has_option(const command_line& line, size_t first,
                std::initializer_list<std::string_view> words) {
  constexpr size_t longest_option = 8;
  for (auto i = first; i < line.size(); ++i)
    if (line[i].size() <= longest_option
        && std::count(words.begin(), words.end(), lower(line[i])) > 0)
      return true;
  return false;
}

/// The word of LMPOP, ZMPOP and their blocking forms that follows the keys.
std::string popped_end(const command_spec& spec, const command_line& line) {
  size_t count_at = spec.has(command_flag::blocking) ? 2 : 1;
  auto keys = static_cast<size_t>(to_integer(line[count_at]).value_or(0));
  return lower(line[count_at + keys + 1]);
}

std::string label_of(const command_spec& spec, const command_line& line,
                     const key_change& x) {
  auto events
    = spec.find_events != nullptr ? spec.find_events(spec, line, x.key)
      : spec.events.empty()       ? class_of(x.kind) + std::string{spec.name}
                                  : std::string{spec.events};
  if (x.what != change_action::removed || events == "grename_from")
    return events;
  return spec.has(command_flag::takes_elements) ? events + " gdel" : "gdel";
}

std::string default_label(const key_change& x) {
  switch (x.what) {
    case change_action::removed:
      return "gdel";
    case change_action::expired:
      return "xexpired";
    case change_action::evicted:
      return "eevicted";
    case change_action::fields_expired:
      return "Hhexpired";
    case change_action::last_field_expired:
      return "Hhexpired gdel";
    case change_action::unknown:
      return no_event;
    default:
      return x.kind == value_kind::string ? "$set" : "grestore";
  }
}

} // namespace

std::string set_events(const command_spec&, const command_line& line,
                       std::string_view) {
  return has_option(line, 3, {"ex", "px", "exat", "pxat"}) ? "$set gexpire"
                                                           : "$set";
}

std::string getex_events(const command_spec&, const command_line& line,
                         std::string_view) {
  return has_option(line, 2, {"persist"}) ? "gpersist" : "gexpire";
}

std::string rename_events(const command_spec&, const command_line& line,
                          std::string_view key) {
  return key == line[1] ? "grename_from" : "grename_to";
}

std::string list_move_events(const command_spec&, const command_line& line,
                             std::string_view key) {
  auto has_sides = line.size() >= 5;
  std::string push
    = has_sides && lower(line[4]) == "right" ? "lrpush" : "llpush";
  std::string pop = has_sides && lower(line[3]) == "left" ? "llpop" : "lrpop";
  return line[1] == line[2] ? push + ' ' + pop : key == line[1] ? pop : push;
}

std::string list_pop_events(const command_spec& spec, const command_line& line,
                            std::string_view) {
  return popped_end(spec, line) == "left" ? "llpop" : "lrpop";
}

std::string sorted_pop_events(const command_spec& spec,
                              const command_line& line, std::string_view) {
  return "zzpop" + popped_end(spec, line);
}

std::string zadd_events(const command_spec&, const command_line& line,
                        std::string_view) {
  for (size_t i = 2; i < line.size() && !to_real(line[i]); ++i)
    if (lower(line[i]) == "incr")
      return "zzincr";
  return "zzadd";
}

std::string xgroup_events(const command_spec&, const command_line& line,
                          std::string_view) {
  return "txgroup-" + lower(line[1]);
}

void label_changes(std::vector<key_change>& changes, size_t first,
                   const command_spec& spec, const command_line& line,
                   const reply& result) {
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
    // Redis has this event in the class of hashes, and Valkey in that of
    // expiry.
    auto is_wanted
      = label[start] == 'H' ? has('h') || has('x') : has(label[start]);
    if (is_wanted && has('K'))
      out.push_back({"__keyspace@" + suffix + x.key, event});
    if (is_wanted && has('E'))
      out.push_back({("__keyevent@" + suffix).append(event), x.key});
    start = end + 1;
  }
}

} // namespace covey::core
