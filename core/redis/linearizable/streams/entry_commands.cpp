// Commands that add, list and delete the entries of a stream.

#include "covey/core/redis/linearizable/streams/stream_commands.hpp"

#include <algorithm>

namespace covey::core::streams {

namespace {

/// With "~", entries are deleted in multiples of this number.
constexpr uint64_t trim_step = 100;
constexpr uint64_t default_trim_limit = 10'000;

/// The options of XADD and XTRIM.
struct trim_options {
  std::optional<uint64_t> max_length;
  std::optional<entry_id> oldest_id;
  bool is_approximate = false;
  /// 0: none.
  std::optional<uint64_t> limit;
  bool creates_stream = true;

  bool trims() const {
    return max_length || oldest_id;
  }
};

/// The ID argument of XADD, in which "*" leaves out a part.
struct requested_id {
  std::optional<uint64_t> ms;
  std::optional<uint64_t> sequence;
};

reply parse_trim_count(std::string_view text, std::string_view option,
                       std::optional<uint64_t>& out) {
  auto count = to_integer(text);
  if (!count)
    return reply::error(not_an_integer);
  if (*count < 0)
    return reply::error("ERR The " + std::string{option}
                        + " argument must be >= 0.");
  out = static_cast<uint64_t>(*count);
  return {};
}

/// Moves `i` from MAXLEN or MINID to the threshold.
reply parse_threshold(const command_line& line, size_t& i, trim_options& out) {
  if (out.trims())
    return reply::error("ERR syntax error, MAXLEN and MINID options at the "
                        "same time are not compatible");
  auto is_length = lower(line[i++]) == "maxlen";
  if (i + 1 < line.size() && (line[i] == "~" || line[i] == "="))
    out.is_approximate = line[i++] == "~";
  if (is_length)
    return parse_trim_count(line[i], "MAXLEN", out.max_length);
  out.oldest_id = parse_id(line[i]);
  return out.oldest_id ? reply{} : reply::error(invalid_id);
}

/// Moves `i` to the first word that is no option.
reply parse_trim_options(const command_line& line, bool adds, size_t& i,
                         trim_options& out) {
  for (; i < line.size(); ++i) {
    auto option = lower(line[i]);
    auto has_value = i + 1 < line.size();
    reply error;
    if ((option == "maxlen" || option == "minid") && has_value)
      error = parse_threshold(line, i, out);
    else if (option == "limit" && has_value)
      error = parse_trim_count(line[++i], "LIMIT", out.limit);
    else if (option == "nomkstream" && adds)
      out.creates_stream = false;
    else
      break;
    if (error.is_error())
      return error;
  }
  return {};
}

reply check_trim_options(const trim_options& x, bool adds) {
  if (x.limit.value_or(0) != 0 && !x.trims())
    return reply::error("ERR syntax error, LIMIT cannot be used without "
                        "specifying a trimming strategy");
  if (!adds && !x.trims())
    return reply::error(
      "ERR syntax error, XTRIM must be called with a trimming strategy");
  if (x.limit && !x.is_approximate)
    return reply::error("ERR syntax error, LIMIT cannot be used without the "
                        "special ~ option");
  return {};
}

/// Returns the number of deleted entries.
uint64_t trim_stream(stream& entries, const trim_options& x) {
  auto length = entries.length();
  auto count = x.oldest_id
                 ? entries.rank(*x.oldest_id)
                 : length - std::min(length, x.max_length.value_or(length));
  if (x.is_approximate) {
    if (count < length)
      count -= count % trim_step;
    if (auto limit = x.limit.value_or(default_trim_limit); limit != 0)
      count = std::min(count, limit);
  }
  if (count > 0)
    entries.trim(count);
  return count;
}

std::optional<requested_id> parse_requested_id(std::string_view text) {
  if (text == "*")
    return requested_id{};
  auto dash = text.find('-');
  auto is_open = dash != std::string_view::npos && text.substr(dash) == "-*";
  auto id = parse_id(is_open ? text.substr(0, dash) : text);
  if (!id)
    return std::nullopt;
  return requested_id{id->ms,
                      is_open ? std::nullopt : std::optional{id->sequence}};
}

/// The result is not greater than `last` if the request cannot be met.
entry_id choose_id(const requested_id& x, entry_id last, uint64_t now_ms) {
  if (!x.ms)
    return now_ms > last.ms ? entry_id{now_ms, 0}
                            : successor(last).value_or(last);
  return {*x.ms, x.sequence.value_or(*x.ms == last.ms ? last.sequence + 1 : 0)};
}

reply xadd(database& db, const command_line& line) {
  trim_options options;
  size_t i = 2;
  if (auto error = parse_trim_options(line, true, i, options); error.is_error())
    return error;
  auto requested = parse_requested_id(i < line.size() ? line[i] : "*");
  if (!requested)
    return reply::error(invalid_id);
  if (auto error = check_trim_options(options, true); error.is_error())
    return error;
  if (i + 3 > line.size() || (line.size() - i) % 2 == 0)
    return wrong_arity("xadd");
  if (requested->ms == 0U && requested->sequence == 0U)
    return reply::error(
      "ERR The ID specified in XADD must be greater than 0-0");
  stream_key key{db, line[1]};
  if (key.has_wrong_type() || (!key.has_stream() && !options.creates_stream))
    return key.wrong_type_or({});
  key.create_if_missing();
  auto& state = key->state;
  if (state.last_id == max_id)
    return reply::error("ERR The stream has exhausted the last possible ID, "
                        "unable to add more items");
  auto id = choose_id(*requested, state.last_id, db.context().now_ms);
  if (!(state.last_id < id))
    return reply::error("ERR The ID specified in XADD is equal or smaller than "
                        "the target stream top item");
  auto row = encode_entry(line, i + 1);
  db.admit_value(row.size());
  key->insert(id, std::move(row));
  state.last_id = id;
  ++state.entries_added;
  trim_stream(*key, options);
  key.store();
  return to_reply(id);
}

reply xtrim(database& db, const command_line& line) {
  trim_options options;
  size_t i = 2;
  auto error = parse_trim_options(line, false, i, options);
  if (!error.is_error())
    error = i < line.size() ? reply::error(syntax_error)
                            : check_trim_options(options, false);
  if (error.is_error())
    return error;
  stream_key key{db, line[1]};
  if (!key.has_stream())
    return key.wrong_type_or(reply::integer(0));
  auto count = trim_stream(*key, options);
  if (count > 0)
    key.store();
  return count_reply(count);
}

reply xlen(database& db, const command_line& line) {
  stream_key key{db, line[1]};
  return key.wrong_type_or(count_reply(key.has_stream() ? key->length() : 0));
}

template <bool Descending>
reply xrange(database& db, const command_line& line) {
  id_interval interval;
  if (auto error = parse_interval(line[Descending ? 3 : 2],
                                  line[Descending ? 2 : 3], interval);
      error.is_error())
    return error;
  std::optional<int64_t> count = INT64_MAX;
  for (size_t i = 4; i < line.size(); i += 2) {
    if (lower(line[i]) != "count" || i + 1 == line.size())
      return reply::error(syntax_error);
    count = to_integer(line[i + 1]);
    if (!count)
      return reply::error(not_an_integer);
  }
  stream_key key{db, line[1]};
  if (!key.has_stream())
    return key.wrong_type_or(reply::array());
  if (*count <= 0)
    return reply::null_array();
  return key->entries_reply(
    key->ids_in(interval, static_cast<uint64_t>(*count), Descending), db.sink);
}

reply xdel(database& db, const command_line& line) {
  stream_key key{db, line[1]};
  if (!key.has_stream())
    return key.wrong_type_or(reply::integer(0));
  auto ids = parse_ids(line, 2);
  if (!ids)
    return reply::error(invalid_id);
  int64_t count = 0;
  for (auto id : *ids) {
    if (!key->erase(id))
      continue;
    ++count;
    key->state.max_deleted_id = std::max(key->state.max_deleted_id, id);
  }
  if (count > 0)
    key.store();
  return reply::integer(count);
}

struct setid_options {
  entry_id last_id;
  std::optional<uint64_t> entries_added;
  /// `min_id`: unchanged.
  entry_id max_deleted_id;
};

reply parse_setid_options(const command_line& line, setid_options& out) {
  auto last_id = parse_id(line[2]);
  if (!last_id)
    return reply::error(invalid_id);
  out.last_id = *last_id;
  for (size_t i = 3; i < line.size(); i += 2) {
    auto option = i + 1 < line.size() ? lower(line[i]) : "";
    if (option == "entriesadded") {
      auto count = to_integer(line[i + 1]);
      if (!count || *count < 0)
        return reply::error(count ? "ERR entries_added must be positive"
                                  : not_an_integer);
      out.entries_added = static_cast<uint64_t>(*count);
    } else if (option == "maxdeletedid") {
      auto id = parse_id(line[i + 1]);
      if (!id)
        return reply::error(invalid_id);
      if (*last_id < *id)
        return reply::error("ERR The ID specified in XSETID is smaller than "
                            "the provided max_deleted_entry_id");
      out.max_deleted_id = *id;
    } else {
      return reply::error(syntax_error);
    }
  }
  return {};
}

reply xsetid(database& db, const command_line& line) {
  setid_options options;
  if (auto error = parse_setid_options(line, options); error.is_error())
    return error;
  stream_key key{db, line[1]};
  if (!key.has_stream())
    return key.wrong_type_or(reply::error("ERR no such key"));
  if (options.last_id < key->state.max_deleted_id)
    return reply::error("ERR The ID specified in XSETID is smaller than "
                        "current max_deleted_entry_id");
  if (!key->ids_in(ids_after(options.last_id), 1).empty())
    return reply::error("ERR The ID specified in XSETID is smaller than the "
                        "target stream top item");
  if (options.entries_added && *options.entries_added < key->length())
    return reply::error("ERR The entries_added specified in XSETID is smaller "
                        "than the target stream length");
  auto& state = key->state;
  state.last_id = options.last_id;
  state.entries_added = options.entries_added.value_or(state.entries_added);
  if (options.max_deleted_id != min_id)
    state.max_deleted_id = options.max_deleted_id;
  key.store();
  return reply::ok();
}

} // namespace

void add_entry_commands(std::vector<command_spec>& out) {
  out.insert(out.end(),
             {{"xadd", -5, command_flag::write, xadd},
              {"xtrim", -4, command_flag::write, xtrim},
              {"xlen", 2, command_flag::read, xlen},
              {"xrange", -4, command_flag::returns_reads, xrange<false>},
              {"xrevrange", -4, command_flag::returns_reads, xrange<true>},
              {"xdel", -3, command_flag::write, xdel},
              {"xsetid", -3, command_flag::write, xsetid}});
}

} // namespace covey::core::streams
