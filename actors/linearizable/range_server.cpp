#include "covey/actors/linearizable/range_server.hpp"

#include "covey/actors/linearizable/partition_keys.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/linearizable/repair/chunk_repair.hpp"

namespace covey {

namespace {

using rows_kind = core::rows_reply::kind;

/// A follower hears of the newest commit within a heartbeat.
constexpr uint64_t max_catch_up_ms = 500;

/// Reads up to the first damage of this replica.
core::rows_reply read_requested_rows(const storage::engine& engine,
                                     replica_rows& rows, uint32_t space,
                                     const core::rows_request& x) {
  // A read may find damage that was not known.
  constexpr int max_attempts = 3;
  for (int attempt = 0; attempt < max_attempts && !rows.failed(); ++attempt) {
    auto limit = std::min(x.to, std::string{partition_key::end_of_replicated});
    for (const auto& range :
         engine.damaged_rows(storage::partition_rows_table)) {
      auto [from, to]
        = partition_key::within_space(space, range.from, range.to);
      if (from <= x.from && x.from < to)
        return {x.id, rows_kind::damaged, 0, std::move(to)};
      if (x.from < from && from < to)
        limit = std::min(limit, from);
    }
    auto chunk = core::read_chunk(rows, x.from, limit);
    if (rows.failed())
      rows.take_damage();
    else if (chunk.end == x.to && core::hash64(chunk.rows) == x.digest)
      return {x.id, rows_kind::same};
    else
      return {x.id, rows_kind::rows, 0, std::move(chunk.end),
              std::move(chunk.rows)};
  }
  return {x.id, rows_kind::unavailable};
}

/// Reads the rows that this replica's damage cannot have replaced.
core::rows_reply read_overlap_rows(storage::session& session,
                                   replica_rows& rows,
                                   const core::overlap_request& x) {
  auto limit
    = std::min(x.range.to, std::string{partition_key::end_of_replicated});
  session.skip_damage(true);
  auto visible = core::read_chunk(rows, x.range.from, limit);
  session.skip_damage(false);
  auto known = core::read_known_rows(rows, visible, x.keys);
  if (rows.failed())
    return {x.range.id, rows_kind::unavailable};
  return {x.range.id, rows_kind::known, 0, std::move(visible.end),
          std::move(known)};
}

const core::rows_request& requested_range(const range_server::request& x) {
  const auto* overlap = std::get_if<core::overlap_request>(&x);
  return overlap != nullptr ? overlap->range : std::get<core::rows_request>(x);
}

} // namespace

void range_server::receive(core::member_index from,
                           const core::partition_id& partition, request x,
                           uint64_t now_ms) {
  waiting_[{from, partition}] = {std::move(x), now_ms + max_catch_up_ms};
  advance(now_ms);
}

void range_server::advance(uint64_t now_ms) {
  for (auto i = waiting_.begin(); i != waiting_.end();) {
    auto& [who, x] = *i;
    const auto& range = requested_range(x.body);
    const auto* replica = replicas_.find(who.second);
    auto has_copy = replica != nullptr
                    && !replica->raft().as_follower().missing()
                    && replica->raft().group().era() == range.era;
    if (has_copy && replica->raft().group().applied >= range.applied
        && reading_.count(who) == 0) {
      read(who, replica->space(), std::move(x.body));
    } else if (!has_copy || now_ms >= x.deadline_ms) {
      reply(who, {range.id, rows_kind::unavailable});
    } else {
      ++i;
      continue;
    }
    i = waiting_.erase(i);
  }
}

void range_server::read(const asker& who, uint32_t space, request x) {
  reading_.insert(who);
  auto result = std::make_shared<core::rows_reply>();
  auto run = [&engine = engine_, result, space, body = std::move(x),
              view = replicas_.store().rows().view()](
               storage::session& session) mutable {
    replica_rows rows{space};
    rows.open(session, std::move(view));
    if (const auto* overlap = std::get_if<core::overlap_request>(&body))
      *result = read_overlap_rows(session, rows, *overlap);
    else
      *result = read_requested_rows(engine, rows, space, requested_range(body));
  };
  jobs_.add({0, false, std::move(run)}, [this, who, space, result] {
    reading_.erase(who);
    // The rows of a discarded copy may have been deleted during the read.
    const auto* replica = replicas_.find(who.second);
    if (replica == nullptr || replica->space() != space)
      return reply(who, {result->id, rows_kind::unavailable});
    // A write-out may have shown the job the effects of later entries.
    result->applied = replica->raft().group().applied;
    reply(who, std::move(*result));
  });
}

void range_server::reply(const asker& who, core::rows_reply x) {
  send_(who.first, {who.second, std::move(x)});
}

} // namespace covey
