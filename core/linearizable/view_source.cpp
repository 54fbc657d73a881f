#include "covey/core/linearizable/view_source.hpp"

#include "covey/core/linearizable/rows/use_table.hpp"

namespace covey::core {

execution_context follow_host(const host_context& host, evictor& eviction,
                              partition_splits& splits) {
  execution_context context{host, host.initial_range};
  eviction.follow(context);
  splits.follow(context);
  return context;
}

bool view_source::is_allowed() const {
  if (is_planted(planted_, raft::planted_bug::publish_view_with_locks))
    return rows_.plain_reads.is_usable();
  return rows_.plain_reads.is_usable_elsewhere()
         && !rows_.notes().locks.is_in_use() && !rows_.is_damaged();
}

std::optional<read_basis> view_source::basis(const host_context& host) {
  if (!host.may_read_applied_rows || !is_allowed())
    return std::nullopt;
  auto context = follow_host(host, evictor_, splits_);
  if (!is_allowed() || context.is_changing_range()
      || context.first_slot >= context.end_slot)
    return std::nullopt;
  return read_basis{context, rows_.totals()};
}

void view_source::note_usage(read_usage& x) {
  if (auto* uses = rows_.notes().uses)
    for (auto hash : x.keys)
      uses->note_hash(hash, rows_.totals());
  for (auto& [head, commands] : x.samples)
    splits_.note_elsewhere(head, commands);
  x = {};
}

} // namespace covey::core
