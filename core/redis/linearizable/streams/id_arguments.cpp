#include "covey/core/redis/linearizable/streams/id_arguments.hpp"

#include "covey/core/base/parsing.hpp"

namespace covey::core::streams {

namespace {

constexpr size_t max_id_chars = 127;

/// Unlike other integers in commands, these may have a plus sign and leading
/// zeros.
std::optional<uint64_t> parse_id_part(std::string_view text) {
  if (!text.empty() && text.front() == '+')
    text.remove_prefix(1);
  return to_number<uint64_t>(text);
}

std::optional<entry_id> predecessor(entry_id x) {
  if (x == min_id)
    return std::nullopt;
  return entry_id{x.sequence == 0 ? x.ms - 1 : x.ms, x.sequence - 1};
}

reply parse_interval_end(std::string_view text, bool is_last, entry_id& out) {
  auto sequence = is_last ? UINT64_MAX : 0;
  auto excludes = !text.empty() && text.front() == '(';
  auto id = excludes ? parse_id(text.substr(1), sequence)
                     : parse_bound(text, sequence);
  if (!id)
    return reply::error(invalid_id);
  if (excludes)
    id = is_last ? predecessor(*id) : successor(*id);
  if (!id)
    return reply::error(is_last ? "ERR invalid end ID for the interval"
                                : "ERR invalid start ID for the interval");
  out = *id;
  return {};
}

} // namespace

std::optional<entry_id> parse_id(std::string_view text,
                                 uint64_t default_sequence) {
  auto dash = text.find('-');
  auto ms = parse_id_part(text.substr(0, dash));
  auto sequence = dash == std::string_view::npos
                    ? default_sequence
                    : parse_id_part(text.substr(dash + 1));
  if (!ms || !sequence || text.size() > max_id_chars)
    return std::nullopt;
  return entry_id{*ms, *sequence};
}

std::optional<entry_id> parse_bound(std::string_view text,
                                    uint64_t default_sequence) {
  if (text == "-" || text == "+")
    return text == "-" ? min_id : max_id;
  return parse_id(text, default_sequence);
}

std::optional<std::vector<entry_id>> parse_ids(const command_line& line,
                                               size_t first) {
  std::vector<entry_id> result;
  for (auto i = first; i < line.size(); ++i) {
    auto id = parse_id(line[i]);
    if (!id)
      return std::nullopt;
    result.push_back(*id);
  }
  return result;
}

reply parse_interval(std::string_view first, std::string_view last,
                     id_interval& out) {
  auto error = parse_interval_end(first, false, out.first);
  return error.is_error() ? error : parse_interval_end(last, true, out.last);
}

} // namespace covey::core::streams
