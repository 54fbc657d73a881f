#include "covey/core/linearizable/stale_reads.hpp"

#include "covey/core/cluster/ring/stale_reads.hpp"
#include "covey/core/linearizable/shared_sources.hpp"
#include "covey/core/linearizable/splits/owned_range.hpp"

#include <algorithm>

namespace covey::core {

std::optional<member_index>
nearby_replica(const cluster_view& view, const keyspace& ks,
               const std::vector<member_index>& voters,
               std::optional<member_index> leader, member_index self,
               const std::function<bool(member_index)>& is_usable) {
  auto is_local = [&](member_index m) {
    return m < view.members()
           && view.at(m).data_centre == view.at(self).data_centre;
  };
  auto local = static_cast<size_t>(
    std::count_if(voters.begin(), voters.end(), is_local));
  // A strong read then stays in this data centre, too.
  if (ks.stale_reads_ms == automatic_stale_reads && 2 * local > voters.size()
      && is_local(leader.value_or(voters.front())))
    return std::nullopt;
  if (std::count(voters.begin(), voters.end(), self) != 0 && is_usable(self))
    return self;
  // Nodes without a replica start at different voters, which spreads the reads.
  for (size_t i = 0; i < voters.size(); ++i)
    if (auto m = voters[(self + i) % voters.size()];
        is_local(m) && is_usable(m))
      return m;
  return std::nullopt;
}

void replica_freshness::note_commit(uint64_t term, uint64_t index,
                                    uint64_t now_ms) {
  if (std::exchange(term_, term) != term)
    awaited_ = newest_ = {};
  newest_ = {std::max(index, newest_.index), now_ms};
  if (!awaited_.at_ms)
    awaited_ = newest_;
}

void replica_freshness::note_applied(const raft::group_state& group) {
  // Until its no-op commits, a leader does not know all that is committed.
  if (!awaited_.at_ms || group.applied < awaited_.index || group.term != term_
      || group.entries.term_at(group.applied) != term_)
    return;
  auto has_newest = group.applied >= newest_.index;
  // The last contact with a member that has since been lost has the time 0.
  current_ms_ = std::max(current_ms_, (has_newest ? newest_ : awaited_).at_ms);
  awaited_ = has_newest ? commit{} : newest_;
}

uint64_t stale_executor::settled_ms(row_reader& stored, uint64_t current_ms) {
  constexpr size_t max_intents = 4096;
  while (!intents_.empty() && !stored.get(intents_.back()))
    intents_.pop_back();
  if (stored.failed())
    intents_ms_ = 0;
  if (!intents_.empty() || stored.failed())
    return settled_ms_;
  settled_ms_ = std::max(settled_ms_, intents_ms_);
  stored.scan(row_key::intents, prefix_end(std::string{row_key::intents}),
              [this](std::string_view key, std::string_view) {
                intents_.emplace_back(key);
                return intents_.size() < max_intents;
              });
  // An incomplete list proves nothing.
  intents_ms_
    = intents_.size() < max_intents && !stored.failed() ? current_ms : 0;
  if (intents_.empty() && !stored.failed())
    settled_ms_ = current_ms;
  return settled_ms_;
}

std::string stale_executor::run(row_reader& stored, const batch& x,
                                const host_context& host,
                                std::optional<read_horizon> horizon) {
  auto for_leader = [] {
    return operation_result{operation_status::deferred, {}, {}};
  };
  auto now_us = options_.now_us();
  leader_rows rows{stored, now_us / 1000};
  // The protocol's notes must not be reset for totals that are unknown.
  if (stored.has_missed())
    return {};
  execution_context context{host, host.initial_range};
  context.is_stale = horizon.has_value();
  context.logs_expiry = !horizon;
  owned_range range{rows};
  range.follow(context);
  load_.follow(context.split, now_us);
  auto ignores_range
    = is_planted(options_.planted, raft::planted_bug::stale_read_ignores_range);
  if (ignores_range) {
    context.first_slot = 0;
    context.end_slot = slot_count;
  }
  auto is_usable
    = !rows.is_damaged()
      && (!context.split.may_split || !horizon
          || settled_ms(stored, horizon->current_ms) >= horizon->required_ms);
  if (!horizon) {
    rows.plain_reads.set_open(true, rows.notes());
    rows.notes().hides_pending_writes = true;
    rows.notes().used_keys = context.eviction.is_on() ? &used_keys : nullptr;
  }
  operation_runner runner{rows,
                          options_,
                          0,
                          {[&](const operation&, execution_context&) {
                             return for_leader();
                           },
                           [&] {
                             load_.note_command(rows.notes().key_buffer);
                           }}};
  runner.begin_batch(now_us);
  rows.notes().protocol.swap(protocol_);
  std::string results;
  std::string expanded;
  byte_writer out{results};
  operation_result result;
  for (const auto& item : x.items) {
    if (!results.empty() && runner.must_stop(results.size()))
      break;
    runner.timer.begin_item();
    auto bytes = expand_sources(x.items, item, expanded);
    auto has_run = is_usable && (range.admits(item, context) || ignores_range)
                   && (horizon || is_plain_read(bytes))
                   && runner.run_encoded(bytes, context, result);
    auto status = has_run ? result.status : operation_status::deferred;
    // Only a leader admits large operations.
    if (status == operation_status::postponed && horizon
        && !context.meter->has_postponed_large_operation())
      break;
    auto is_served = status == operation_status::ok
                     || status == operation_status::invalid
                     || status == operation_status::too_large;
    if (!is_served)
      result = for_leader();
    write_result(out, result);
    if (status == operation_status::postponed)
      break;
  }
  rows.notes().protocol.swap(protocol_);
  load_.note_item(runner.recent_us(true) - now_us);
  times_ = runner.timer.take();
  return results;
}

} // namespace covey::core
