// PFADD, PFCOUNT and PFMERGE.

#include "covey/core/base/hash.hpp"
#include "covey/core/linearizable/rows/row_string.hpp"
#include "covey/core/linearizable/rows/string_pieces.hpp"
#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/hyperloglog.hpp"
#include "covey/core/redis/linearizable/linearizable_commands.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"

#include <algorithm>

namespace covey::core::sketches {

namespace {

constexpr const char* not_a_sketch
  = "WRONGTYPE Key is not a valid HyperLogLog string value.";

/// Merges a key's value, if it has one, into `out`. Returns an error, or nil.
reply merge_head(const std::optional<key_head>& head, hyperloglog& out) {
  if (!head)
    return {};
  if (head->kind != value_kind::string)
    return reply::error(wrong_kind);
  if (!hyperloglog::has_header(head->value, head->value.size()))
    return reply::error(not_a_sketch);
  if (!out.merge(head->value))
    return reply::error("INVALIDOBJ Corrupted HLL object detected");
  return {};
}

/// Merges all keys of the command into `out`. Returns an error, or nil.
reply merge_keys(database& db, const command_line& line, hyperloglog& out) {
  for (size_t i = 1; i < line.size(); ++i)
    if (auto error = merge_head(find_with_value(db, line[i]), out);
        error.is_error())
      return error;
  return {};
}

void store_sketch(database& db, std::string_view key, const hyperloglog& sketch,
                  const std::optional<key_head>& old) {
  db.store_string(key, sketch.encode(),
                  old ? old->expires_at_ms : db.default_expiry_ms());
}

/// Nothing if the sketch must be unpacked.
std::optional<reply>
add_in_place(database& db, std::string_view key,
             const std::vector<hyperloglog::update>& updates) {
  row_string value{db, key};
  if (!value.old() || value.old()->kind != value_kind::string)
    return std::nullopt;
  if (!hyperloglog::has_header(value.read(0, hyperloglog::header_bytes),
                               value.size()))
    return reply::error(not_a_sketch);
  std::string replacement;
  auto has_changed = hyperloglog::edit(value, updates, replacement);
  if (!has_changed)
    return std::nullopt;
  if (!replacement.empty()) {
    db.admit_value(replacement.size());
    value.assign(std::move(replacement));
  }
  if (*has_changed)
    value.save(value.old()->expires_at_ms);
  return reply::integer(*has_changed ? 1 : 0);
}

reply pfadd(database& db, const command_line& line) {
  std::vector<hyperloglog::update> updates;
  for (size_t i = 2; i < line.size(); ++i)
    updates.push_back(hyperloglog::update_for(line[i]));
  std::sort(updates.begin(), updates.end());
  if (auto result = add_in_place(db, line[1], updates))
    return std::move(*result);
  auto head = find_with_value(db, line[1]);
  hyperloglog sketch;
  if (auto error = merge_head(head, sketch); error.is_error())
    return error;
  auto changed = !head;
  for (auto x : updates)
    changed = sketch.add(x) || changed;
  if (changed)
    store_sketch(db, line[1], sketch, head);
  return reply::integer(changed ? 1 : 0);
}

/// Redis stores the count in the value, which here would make a read a write.
/// Each thread remembers the counts of recent values by their hashes instead.
reply count_one_key(database& db, std::string_view key) {
  struct known_count {
    uint64_t hash = 0;
    int64_t count = -1;
  };
  thread_local std::array<known_count, 1024> counts;
  auto head = find_with_value(db, key);
  if (head && head->kind != value_kind::string)
    return reply::error(wrong_kind);
  if (!head)
    return reply::integer(0);
  auto hash = hash64(head->value, db.context().keyspace);
  auto& known = counts[hash % counts.size()];
  if (known.count < 0 || known.hash != hash) {
    hyperloglog sketch;
    if (auto error = merge_head(head, sketch); error.is_error())
      return error;
    known = {hash, sketch.count()};
  }
  return reply::integer(known.count);
}

reply pfcount(database& db, const command_line& line) {
  if (line.size() == 2)
    return count_one_key(db, line[1]);
  hyperloglog sketch;
  auto error = merge_keys(db, line, sketch);
  return error.is_error() ? error : reply::integer(sketch.count());
}

reply pfmerge(database& db, const command_line& line) {
  hyperloglog sketch;
  if (auto error = merge_keys(db, line, sketch); error.is_error())
    return error;
  store_sketch(db, line[1], sketch, db.find(line[1]));
  return reply::ok();
}

} // namespace

void add_hyperloglog_commands(std::vector<command_spec>& out) {
  namespace flag = command_flag;
  out.insert(
    out.end(),
    {{"pfadd", -2, flag::write, pfadd},
     command_spec{"pfcount", -2, flag::read, pfcount, all_keys}.notifies(
       no_event),
     command_spec{"pfmerge", -2, flag::write, pfmerge, all_keys}.notifies(
       "$pfadd")});
}

} // namespace covey::core::sketches
