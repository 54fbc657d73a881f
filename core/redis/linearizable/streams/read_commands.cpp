// XREAD and XREADGROUP.

#include "covey/core/redis/linearizable/spanning_calls.hpp"
#include "covey/core/redis/linearizable/streams/stream_commands.hpp"

#include <algorithm>

namespace covey::core::streams {

namespace {

/// A reader that is far behind gets its backlog in several replies. At the
/// limits of an operation it would fail instead, and never catch up.
constexpr uint64_t max_entries_per_read = 10'000;
constexpr size_t max_bytes_per_read = 4 << 20;
/// More streams than this share the limits of so many.
constexpr size_t max_full_reads = 4;

/// The hidden commands that a blocked client retries.
constexpr std::string_view blocked_xread = "xread|blocked";
constexpr std::string_view blocked_xreadgroup = "xreadgroup|blocked";
/// The hidden command that checks a key of another partition.
constexpr std::string_view xread_check = "xread|check";

struct read_options {
  bool in_group = false;
  bool has_waited = false;
  std::optional<uint64_t> timeout_ms;
  /// 0: any number.
  uint64_t count = 0;
  /// For each stream, as is `count`. The last entry may exceed it.
  size_t max_bytes = 0;
  std::optional<std::string_view> group;
  std::string_view consumer;
  bool tracks_pending = true;
  /// The index of the first key. An ID for each key follows the keys.
  size_t first_key = 0;
  size_t key_count = 0;
};

reply only_for_groups(std::string_view option) {
  return reply::error("ERR The " + std::string{option}
                      + " option is only supported by XREADGROUP. You called "
                        "XREAD instead.");
}

reply unbalanced_streams(bool in_group) {
  return reply::error(std::string{"ERR Unbalanced '"}
                      + (in_group ? "xreadgroup" : "xread")
                      + "' list of streams: for each stream key an ID or '"
                      + (in_group ? '>' : '$') + "' must be specified.");
}

/// Moves `i` to the last word of the option.
reply parse_read_option(const command_line& line, size_t& i,
                        read_options& out) {
  auto option = lower(line[i]);
  auto values = line.size() - i - 1;
  if (option == "block" && values > 0) {
    auto ms = to_integer(line[++i]);
    if (!ms || *ms < 0)
      return reply::error(ms ? "ERR timeout is negative"
                             : "ERR timeout is not an integer or out of range");
    out.timeout_ms = static_cast<uint64_t>(*ms);
  } else if (option == "count" && values > 0) {
    auto count = to_integer(line[++i]);
    if (!count)
      return reply::error(not_an_integer);
    out.count = static_cast<uint64_t>(std::max<int64_t>(*count, 0));
  } else if (option == "streams" && values > 0) {
    if (values % 2 != 0)
      return unbalanced_streams(out.in_group);
    out.first_key = i + 1;
    out.key_count = values / 2;
    i += values;
  } else if (option == "group" && values > 1) {
    if (!out.in_group)
      return only_for_groups("GROUP");
    out.group = line[++i];
    out.consumer = line[++i];
  } else if (option == "noack") {
    if (!out.in_group)
      return only_for_groups("NOACK");
    out.tracks_pending = false;
  } else {
    return reply::error(syntax_error);
  }
  return {};
}

reply parse_read_options(const command_line& line, read_options& out) {
  for (size_t i = 1; i < line.size(); ++i)
    if (auto error = parse_read_option(line, i, out); error.is_error())
      return error;
  if (out.key_count == 0)
    return reply::error(syntax_error);
  if (out.in_group && !out.group)
    return reply::error("ERR Missing GROUP option for XREADGROUP");
  if (out.count == 0)
    out.count = UINT64_MAX;
  auto share = [shares = std::max(out.key_count, max_full_reads)](size_t x) {
    return std::max<size_t>(x * max_full_reads / shares, 1);
  };
  out.count = std::min<uint64_t>(out.count, share(max_entries_per_read));
  out.max_bytes = share(max_bytes_per_read);
  return {};
}

template <bool InGroup>
std::vector<std::string_view> keys_to_read(const command_line& line) {
  read_options options;
  options.in_group = InGroup;
  parse_read_options(line, options);
  auto first = line.begin() + static_cast<ptrdiff_t>(options.first_key);
  return {first, first + static_cast<ptrdiff_t>(options.key_count)};
}

/// Reads the ID for one key of XREAD. Returns an error, or nil.
reply parse_position(stream_key& key, std::string_view text,
                     const read_options& options, entry_id& out) {
  if (key.has_wrong_type() && !options.has_waited)
    return reply::error(wrong_kind);
  if (text == ">")
    return reply::error("ERR The > ID can be specified only when calling "
                        "XREADGROUP using the GROUP <group> <consumer> "
                        "option.");
  auto last_id = key.has_stream() ? key->state.last_id : min_id;
  auto id = text == "$" ? last_id : parse_id(text);
  out = id.value_or(min_id);
  return id ? reply{} : reply::error(invalid_id);
}

/// The same for XREADGROUP, where `max_id` stands for ">".
reply parse_group_position(std::string_view text, entry_id& out) {
  if (text == "$")
    return reply::error(
      "ERR The $ ID is meaningless in the context of XREADGROUP: you want to "
      "read the history of this consumer by specifying a proper ID, or use the "
      "> ID to get new messages. The $ ID would just return an empty result "
      "set.");
  auto id = text == ">" ? max_id : parse_id(text);
  out = id.value_or(min_id);
  return id ? reply{} : reply::error(invalid_id);
}

reply check_group(stream_key& key, std::string_view name,
                  const read_options& options) {
  if (key.has_stream() && key->groups().find(*options.group))
    return {};
  return key.wrong_type_or(reply::error(
    "NOGROUP No such key '" + std::string{name} + "' or consumer group '"
    + std::string{*options.group} + "' in XREADGROUP with GROUP option"));
}

/// Shortens `ids` to the entries that the reply holds.
reply read_entries(stream& entries, std::vector<entry_id>& ids,
                   const read_options& options) {
  auto result = reply::array();
  auto max_bytes = entries.db().reads().bytes + options.max_bytes;
  for (size_t i = 0; i < ids.size() && entries.db().reads().bytes < max_bytes;
       ++i)
    result.items.push_back(entries.entry_reply(ids[i]));
  ids.resize(result.items.size());
  return result;
}

/// Nil if there are no entries.
reply read_after(stream_key& key, entry_id position,
                 const read_options& options) {
  auto ids = key->ids_in(ids_after(position), options.count);
  return ids.empty() ? reply{} : read_entries(*key, ids, options);
}

/// The name of a group may be empty, but that of its queue must not be.
std::string group_queue(const read_options& options) {
  return std::string{"group "}.append(*options.group);
}

void note_group_take(stream_key& key, entry_id last,
                     const read_options& options) {
  auto& db = key->db();
  if (db.notes().waiters.empty())
    return;
  auto queue = group_queue(options);
  if (auto waiting
      = db.notes().waiters.length(waiter_order::line_of(key.name(), queue)))
    note_take(db, key.name(), queue,
              key->ids_in(ids_after(last), waiting).size());
}

/// Nil if there are no entries.
reply deliver_new(stream_key& key, consumer_group& group,
                  const read_options& options) {
  auto ids
    = key->ids_in(ids_after(group.state.last_delivered_id), options.count);
  if (ids.empty()) {
    // A retry must not bring back a consumer that was deleted while it waited.
    if (!options.has_waited && key.add_idle_consumer(options.consumer))
      key.store();
    return {};
  }
  auto result = read_entries(*key, ids, options);
  if (!ids.empty())
    note_group_take(key, ids.back(), options);
  auto now_ms = key->db().context().now_ms;
  auto consumer = group.see_consumer(options.consumer, now_ms);
  group.advance(ids);
  if (options.tracks_pending)
    for (auto id : ids)
      group.put_pending({id, consumer, key->db().context().latest_ms(), 1});
  key.store();
  return result;
}

reply deliver_again(stream_key& key, consumer_group& group, entry_id position,
                    const read_options& options) {
  auto& db = key->db();
  auto consumer = group.see_consumer(options.consumer, db.context().now_ms);
  auto result = reply::array();
  auto max_bytes = db.reads().bytes + options.max_bytes;
  group.visit_pending(consumer, ids_after(position), [&](const auto& x) {
    auto& entry = result.items.emplace_back(key->entry_reply(x.id));
    if (entry.items.back().has_items())
      group.put_pending(
        {x.id, consumer, db.context().latest_ms(), x.deliveries + 1});
    return result.items.size() < options.count && db.reads().bytes < max_bytes;
  });
  key.store();
  return result;
}

/// Nil if the key is left out of the reply.
reply read_key(stream_key& key, entry_id position,
               const read_options& options) {
  if (!key.has_stream())
    return {};
  if (!options.group)
    return read_after(key, position, options);
  auto* group = key.open_group(*options.group);
  if (group == nullptr)
    return {};
  return position == max_id ? deliver_new(key, *group, options)
                            : deliver_again(key, *group, position, options);
}

void wait_for_entries(database& db, const command_line& line,
                      const read_options& options,
                      const std::vector<entry_id>& positions) {
  block_request request{{}, *options.timeout_ms, {}, line.copy()};
  request.retry[0] = options.group ? blocked_xreadgroup : blocked_xread;
  if (options.group)
    request.queue = group_queue(options);
  for (size_t i = 0; i < options.key_count; ++i) {
    request.keys.emplace_back(line[options.first_key + i]);
    request.retry[options.first_key + options.key_count + i]
      = to_text(positions[i]);
  }
  db.block(std::move(request));
}

/// Checks one key and its ID. Returns an error, or nil.
reply find_position(database& db, std::string_view name, std::string_view text,
                    const read_options& options, entry_id& out) {
  if (spanning::is_remote(db, name)) {
    std::vector<std::string> line{std::string{xread_check}, std::string{name},
                                  std::string{text},
                                  options.has_waited ? "1" : "0"};
    if (options.group)
      line.emplace_back(*options.group);
    auto found = spanning::call(db, name, line, reply::bulk(text));
    out = parse_id(found.text).value_or(max_id);
    return found.is_error() ? found : reply{};
  }
  stream_key key{db, name};
  if (!options.group)
    return parse_position(key, text, options, out);
  auto error = check_group(key, name, options);
  return error.is_error() ? error : parse_group_position(text, out);
}

reply check_for_other_partition(database& db, const command_line& line) {
  read_options options;
  options.has_waited = line[3] == "1";
  if (line.size() > 4)
    options.group = line[4];
  entry_id position = min_id;
  auto error = find_position(db, line[1], line[2], options, position);
  return error.is_error() ? error : reply::bulk(to_text(position));
}

/// As `read_key`, in any partition. `line` is the whole command.
reply read_named_key(database& db, const command_line& line,
                     std::string_view name, entry_id position,
                     const read_options& options) {
  if (!spanning::is_remote(db, name)) {
    stream_key key{db, name};
    return read_key(key, position, options);
  }
  std::vector<std::string> own{
    line.begin(), line.begin() + static_cast<ptrdiff_t>(options.first_key)};
  own.insert(own.end(), {std::string{name}, to_text(position)});
  auto found = spanning::call(db, name, own);
  return found.items.empty() ? reply{} : std::move(found.items.back());
}

template <bool InGroup, bool HasWaited>
reply xread(database& db, const command_line& line) {
  read_options options;
  options.in_group = InGroup;
  options.has_waited = HasWaited;
  if (auto error = parse_read_options(line, options); error.is_error())
    return error;
  // All keys are checked before any group is changed.
  std::vector<entry_id> positions(options.key_count);
  for (size_t i = 0; i < options.key_count; ++i) {
    const auto& name = line[options.first_key + i];
    const auto& text = line[options.first_key + options.key_count + i];
    if (auto error = find_position(db, name, text, options, positions[i]);
        error.is_error())
      return error;
  }
  auto result = reply::keyed({});
  for (size_t i = 0; i < options.key_count; ++i) {
    const auto& name = line[options.first_key + i];
    if (auto found = read_named_key(db, line, name, positions[i], options);
        found.has_items()) {
      result.items.push_back(reply::bulk(name));
      result.items.push_back(std::move(found));
    }
  }
  if (!result.items.empty())
    return result;
  if (options.timeout_ms)
    wait_for_entries(db, line, options, positions);
  return reply::null_array();
}

} // namespace

void add_read_commands(std::vector<command_spec>& out) {
  constexpr uint64_t reads
    = command_flag::blocking | command_flag::reaches_keys;
  constexpr uint64_t writes = reads | command_flag::write;
  constexpr uint64_t hidden = command_flag::hidden;
  out.insert(
    out.end(),
    {{"xread", -4, reads | command_flag::blocks_by_option, xread<false, false>,
      one_key, keys_to_read<false>},
     command_spec{"xreadgroup", -7, writes | command_flag::blocks_by_option,
                  xread<true, false>, one_key, keys_to_read<true>}
       .notifies(no_event),
     {xread_check, -4, hidden, check_for_other_partition},
     {blocked_xread, -4, reads | hidden, xread<false, true>, one_key,
      keys_to_read<false>},
     command_spec{blocked_xreadgroup, -7, writes | hidden, xread<true, true>,
                  one_key, keys_to_read<true>}
       .notifies(no_event)});
}

} // namespace covey::core::streams
