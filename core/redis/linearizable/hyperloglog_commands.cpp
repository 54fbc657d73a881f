// PFADD, PFCOUNT and PFMERGE.

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/hyperloglog.hpp"
#include "covey/core/redis/linearizable/linearizable_commands.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"

namespace covey::core::sketches {

namespace {

/// Merges a key's value, if it has one, into `out`. Returns an error, or nil.
reply merge_head(const std::optional<key_head>& head, hyperloglog& out) {
  if (!head)
    return {};
  if (head->kind != value_kind::string)
    return reply::error(wrong_kind);
  if (!hyperloglog::has_header(head->value))
    return reply::error(
      "WRONGTYPE Key is not a valid HyperLogLog string value.");
  if (!out.merge(head->value))
    return reply::error("INVALIDOBJ Corrupted HLL object detected");
  return {};
}

/// Merges all keys of the command into `out`. Returns an error, or nil.
reply merge_keys(database& db, const command_line& line, hyperloglog& out) {
  for (size_t i = 1; i < line.size(); ++i)
    if (auto error = merge_head(db.find(line[i]), out); error.is_error())
      return error;
  return {};
}

void store_sketch(database& db, std::string_view key, const hyperloglog& sketch,
                  const std::optional<key_head>& old) {
  db.store_string(key, sketch.encode(),
                  old ? old->expires_at_ms : db.default_expiry_ms());
}

reply pfadd(database& db, const command_line& line) {
  auto head = db.find(line[1]);
  hyperloglog sketch;
  if (auto error = merge_head(head, sketch); error.is_error())
    return error;
  auto changed = !head;
  for (size_t i = 2; i < line.size(); ++i)
    changed = sketch.add(line[i]) || changed;
  if (changed)
    store_sketch(db, line[1], sketch, head);
  return reply::integer(changed ? 1 : 0);
}

reply pfcount(database& db, const command_line& line) {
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
