// Commands on one key, and commands that move or list keys.

#include "covey/core/redis/linearizable/row_commands.hpp"

#include "covey/core/linearizable/rows/collection_parts.hpp"
#include "covey/core/linearizable/rows/hash_fields.hpp"
#include "covey/core/linearizable/rows/row_string.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/glob.hpp"
#include "covey/core/redis/keyspace_events.hpp"
#include "covey/core/redis/linearizable/catalog_commands.hpp"
#include "covey/core/redis/linearizable/spanning_calls.hpp"
#include "covey/core/redis/object_command.hpp"
#include "covey/core/redis/scan_options.hpp"
#include "covey/core/values/reply_sink.hpp"

#include <cmath>

namespace covey::core::on_rows {

namespace {

/// A string or collection appears as an empty one.
value_state state_of(const std::optional<key_head>& head) {
  value_state result;
  result.is_string = !head || head->kind == value_kind::string;
  if (!head)
    return result;
  result.value
    = result.is_string ? std::string{} : encode_items({}, head->kind);
  result.expires_at_ms = head->expires_at_ms;
  return result;
}

reply run_on_fields(const command_spec& spec, database& db,
                    const command_call& call,
                    const std::optional<key_head>& head) {
  hash_fields fields{db, head};
  call.state.elements = &fields;
  auto result = execute_command(spec, call);
  fields.save(call.arguments[1], head);
  return result;
}

reply run_on_elements(const command_spec& spec, database& db,
                      const command_call& call,
                      const std::optional<key_head>& head) {
  row_collection elements{db, *spec.of, head};
  call.state.elements = &elements;
  auto result = execute_command(spec, call);
  elements.save(call.arguments[1], head, elements.size() > 0);
  return result;
}

reply run_on_collection(const command_spec& spec, database& db,
                        const command_line& line) {
  auto head = db.find(line[1]);
  auto state = state_of(head);
  auto context = db.next_command_context();
  command_call call{line, state, context, db.sink};
  if (spec.of == value_kind::hash && (!head || head->kind == spec.of))
    return run_on_fields(spec, db, call, head);
  return run_on_elements(spec, db, call, head);
}

reply run_on_value(const command_spec& spec, database& db,
                   const command_line& line) {
  row_string stored{db, line[1]};
  const auto& head = stored.old();
  auto state = state_of(head);
  state.is_disposable = true;
  state.parts = &stored;
  if (spec.needs_whole_value())
    state.load();
  auto result = execute_command(spec, {line, state, db.next_command_context()});
  if (!state.changed)
    return result;
  if (!state.value) {
    db.remove(line[1], *head);
    return result;
  }
  // Other commands change only the expiry of a collection.
  if (auto overwrites = spec.has(command_flag::overwrite);
      state.is_replaced && (overwrites || state.is_string)) {
    if (overwrites || !head || state.value->size() > stored.size())
      db.admit_value(state.value->size());
    stored.assign(std::move(*state.value));
  }
  stored.save(state.expires_at_ms != 0 || state.keeps_expiry
                ? state.expires_at_ms
                : db.default_expiry_ms());
  return result;
}

reply move_key(database& db, const command_line& line, bool replaces) {
  auto source = db.find(line[1]);
  if (!source)
    return reply::error("ERR no such key");
  auto target = db.find(line[2]);
  if (target && !replaces)
    return reply::integer(0);
  // The private key and its substitute are two names of one key.
  if (public_name(line[1]).value_or(line[1])
      != public_name(line[2]).value_or(line[2])) {
    db.remove(line[1], *source, true);
    db.store(line[2], std::move(*source), target);
  }
  return replaces ? reply::ok() : reply::integer(1);
}

/// GET, without a copy of the value. `encoded` is the sink's output, if known.
template <class Sink>
reply get_string(database& db, std::string_view key, Sink& sink,
                 std::string* encoded = nullptr) {
  std::string_view value;
  auto head = db.find(key, value);
  if (!head || head->kind != value_kind::string)
    return head ? reply::error(wrong_kind) : reply{};
  if (!head->has_pieces()) {
    sink.add_bulk(value);
  } else if (encoded == nullptr) {
    sink.add_bulk(string_pieces{db, *head}.read(0, head->size));
  } else {
    append_bulk_header(head->size, *encoded);
    string_pieces{db, *head}.append_to(*encoded, 0, head->size);
  }
  return written_reply();
}

reply dispatch(const command_spec& spec, database& db,
               const command_line& line) {
  if (!spec.accepts_count(line.size()))
    return wrong_arity(spec.name);
  if (db.context().remote != nullptr)
    if (auto result = spanning::run(spec, db, line))
      return std::move(*result);
  if (spec.on_rows != nullptr)
    return spec.on_rows(db, line);
  if (spec.has(command_flag::plain_set) && line.size() == 3) {
    db.store_string(line[1], line[2], db.default_expiry_ms());
    return reply::ok();
  }
  if (spec.has(command_flag::plain_get) && db.sink != nullptr)
    return get_string(db, line[1], *db.sink);
  if (spec.has(command_flag::per_key) && line.size() > 2) {
    int64_t total = 0;
    for (size_t i = 1; i < line.size(); ++i)
      total += run_on_value(spec, db, {line[0], line[i]}).number;
    return reply::integer(total);
  }
  return spec.of && *spec.of != value_kind::string
           ? run_on_collection(spec, db, line)
           : run_on_value(spec, db, line);
}

reply run_counted(const command_spec& spec, database& db,
                  const command_line& line, reply_sink* sink,
                  size_t max_reply_bytes) {
  db.reads() = {{}, {}, max_reply_bytes};
  db.notes().command = spec.name;
  auto& changes = db.notes().changes.items();
  auto first = changes.size();
  auto* outer = std::exchange(db.sink, sink);
  auto result = dispatch(spec, db, line);
  db.sink = outer;
  if (changes.size() > first && !spec.has(command_flag::script))
    label_changes(changes, first, spec, line, result);
  return result;
}

/// The executor admits a reply that is as large as the operation's writes.
size_t reply_limit_of(database& db) {
  return std::max(db.context().limits.bytes_returned,
                  db.changes().changes().empty() ? 0
                                                 : db.notes().written_bytes);
}

} // namespace

reply run(const command_spec& spec, database& db, const command_line& line,
          reply_sink* sink) {
  return run_counted(spec, db, line, sink, SIZE_MAX);
}

void append_result(const command_spec& spec, database& db,
                   const command_line& line, std::string& out) {
  auto start = out.size();
  encoding_sink sink{out};
  if (spec.has(command_flag::plain_get) && line.size() == 2
      && db.context().remote == nullptr) {
    db.reads() = {};
    if (auto result = get_string(db, line[1], sink, &out); !is_written(result))
      sink.add(result);
    return;
  }
  auto result = run_counted(
    spec, db, line, &sink,
    spec.has(command_flag::returns_reads) ? reply_limit_of(db) : SIZE_MAX);
  auto has_failed = db.status() != operation_status::ok;
  if (is_written(result) && !has_failed)
    return;
  out.resize(start);
  // The reply of a failed operation is dropped, and may be large.
  sink.add(has_failed && (result.has_items() || is_written(result))
             ? reply::array()
             : std::move(result));
}

reply parse_timeout(std::string_view text, uint64_t& timeout_ms) {
  auto seconds = to_real(text);
  if (!seconds)
    return reply::error("ERR timeout is not a float or out of range");
  auto ms = std::ceil(*seconds * 1000);
  if (ms < 0)
    return reply::error("ERR timeout is negative");
  if (ms > INT64_MAX)
    return reply::error("ERR timeout is out of range");
  timeout_ms = static_cast<uint64_t>(ms);
  return {};
}

reply mget(database& db, const command_line& line) {
  reply_items values{db.sink, reply::kind::array, line.size() - 1};
  for (size_t i = 1; i < line.size(); ++i) {
    auto head = find_with_value(db, line[i]);
    auto is_string = head && head->kind == value_kind::string
                     && hold_element(db, head->value.size());
    values.add_optional(is_string ? std::optional<std::string_view>{head->value}
                                  : std::nullopt);
  }
  return values.finish();
}

reply mset(database& db, const command_line& line) {
  if (line.size() % 2 == 0)
    return wrong_arity("mset");
  for (size_t i = 1; i < line.size(); i += 2)
    db.store_string(line[i], line[i + 1], db.default_expiry_ms());
  return reply::ok();
}

reply msetnx(database& db, const command_line& line) {
  if (line.size() % 2 == 0)
    return wrong_arity("msetnx");
  for (size_t i = 1; i < line.size(); i += 2)
    if (db.find(line[i]))
      return reply::integer(0);
  mset(db, line);
  return reply::integer(1);
}

reply rename(database& db, const command_line& line) {
  return move_key(db, line, true);
}

reply renamenx(database& db, const command_line& line) {
  return move_key(db, line, false);
}

reply copy(database& db, const command_line& line) {
  for (size_t i = 3; i < line.size(); ++i)
    if (lower(line[i]) != "replace")
      return reply::error(syntax_error);
  if (line[1] == line[2])
    return reply::error("ERR source and destination objects are the same");
  auto source = db.find(line[1]);
  if (!source || (line.size() == 3 && db.find(line[2])))
    return reply::integer(0);
  if (source->kind == value_kind::string) {
    if (source->has_pieces())
      source->value = string_pieces{db, *source}.read(0, source->size);
    db.store_string(line[2], source->value, source->expires_at_ms);
    return reply::integer(1);
  }
  collection_part all;
  read_unexpired_part(db, *source, 0, all);
  store_collection(db, line[2], source->kind, all.sorted_items(),
                   source->expires_at_ms);
  return reply::integer(1);
}

reply object(database& db, const command_line& line) {
  // More elements than Redis keeps in any compact encoding.
  constexpr size_t sampled = 513;
  if (auto early = object_reply_without_key(line))
    return std::move(*early);
  auto part = lower(line[1]);
  auto head = db.find(line[2]);
  if (!head)
    return {};
  if (part != "encoding")
    return object_usage(part);
  if (head->kind == value_kind::stream)
    return reply::bulk("stream");
  if (head->kind == value_kind::list)
    return reply::bulk(head->size <= 128 ? "listpack" : "quicklist");
  if (head->kind == value_kind::sorted_set)
    return reply::bulk(head->size <= 128 ? "listpack" : "skiplist");
  if (head->kind != value_kind::string && head->size >= sampled)
    return reply::bulk("hashtable");
  auto state = state_of(head);
  row_string text{db, line[2]};
  if (state.is_string)
    state.parts = &text;
  else
    state.value = pack_collection(db, *head);
  static const auto& encoding = *find_value_command("object|encoding");
  return execute_command(
    encoding, {{line[0], line[2]}, state, db.next_command_context()});
}

reply dbsize(database& db, const command_line&) {
  auto hidden = function_store::find_catalog(db) ? 1 : 0;
  return reply::integer(static_cast<int64_t>(count_keys(db)) - hidden);
}

reply flushdb(database& db, const command_line& line) {
  auto mode = line.size() == 2 ? lower(line[1]) : "";
  if (line.size() != 1 && mode != "async" && mode != "sync")
    return reply::error(syntax_error);
  db.clear();
  return reply::ok();
}

reply scan(database& db, const command_line& line) {
  key_scan_options options;
  if (auto error = options.parse(line); error.is_error())
    return error;
  if (options.cursor < 0 || options.cursor >= slot_count)
    return reply::array({reply::bulk("0"), reply::array()});
  std::vector<std::string> names;
  auto generation = db.totals().generation;
  auto slot = static_cast<uint32_t>(options.cursor);
  uint32_t next = 0;
  // A cursor is a slot, so a page cannot end within one.
  db.scan_rows(row_key::head(generation, slot, {}),
               row_key::head(generation, slot_count, {}),
               [&](std::string_view row, std::string_view) {
                 byte_reader in{row.substr(row_key::kind_prefix_bytes)};
                 auto previous = std::exchange(slot, in.u16());
                 auto key = public_name(in.raw(in.remaining()));
                 if (slot != previous && names.size() >= options.count)
                   next = slot;
                 else if (key && hold_element(db, key->size()))
                   names.emplace_back(*key);
                 return next == 0;
               });
  bounded_glob glob;
  std::vector<reply> found;
  std::string_view value;
  for (auto& key : names)
    if (auto head = glob.matches(options.pattern, key) ? db.find(key, value)
                                                       : std::nullopt;
        head && (options.type.empty() || options.type == to_string(head->kind)))
      found.push_back(reply::bulk(std::move(key)));
  if (glob.exhausted())
    return reply::error(bounded_glob::too_complex);
  return reply::array(
    {reply::bulk(std::to_string(next)), reply::array(std::move(found))});
}

reply keys(database& db, const command_line& line) {
  std::vector<std::string> names;
  bounded_glob glob;
  auto generation = db.totals().generation;
  db.scan_rows(
    row_key::head(generation, 0, {}), row_key::head(generation, slot_count, {}),
    [&](std::string_view row, std::string_view) {
      auto key = public_name(row.substr(row_key::kind_prefix_bytes + 2));
      if (key && glob.matches(line[1], *key) && hold_element(db, key->size()))
        names.emplace_back(*key);
      return !glob.exhausted();
    });
  if (glob.exhausted())
    return reply::error(bounded_glob::too_complex);
  std::vector<reply> result;
  std::string_view value;
  for (auto& key : names)
    if (db.find(key, value))
      result.push_back(reply::bulk(std::move(key)));
  return reply::array(std::move(result));
}

} // namespace covey::core::on_rows
