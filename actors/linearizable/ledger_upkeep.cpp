#include "covey/actors/linearizable/ledger_upkeep.hpp"

#include "covey/actors/linearizable/table_rows.hpp"
#include "covey/core/usage/partition_ledger.hpp"

#include <map>
#include <utility>

namespace covey {

/// Runs on the thread of the step.
struct ledger_upkeep::job {
  std::optional<uint32_t> scanned_space;
  /// Otherwise a space that has a count is not scanned.
  bool is_recount = false;
  /// A leader has just read most of the rows that are replaced.
  std::shared_ptr<const storage::shared_row_cache> cache;

  std::optional<core::scan_step> scan{};
  /// The spaces that the step has used, and whether each has a count.
  std::map<uint32_t, bool> has_count{};

  storage::upkeep_step::row_list
  run(storage::session& tables, const std::vector<storage::packed_row>& rows,
      const storage::dropped_range* dropped);
};

storage::upkeep_step::row_list
ledger_upkeep::job::run(storage::session& tables,
                        const std::vector<storage::packed_row>& rows,
                        const storage::dropped_range* dropped) {
  struct open_ledger {
    open_ledger(storage::session& session, uint32_t space,
                const storage::shared_row_cache* cached)
      : table(session, space, cached), ledger(table), loaded(ledger.encode()),
        was_active(ledger.is_active()) {}

    table_rows table;
    core::partition_ledger ledger;
    std::string loaded;
    bool was_active;
  };
  std::map<uint32_t, open_ledger> open;
  auto ledger_of = [&](uint32_t space) -> open_ledger& {
    return open.try_emplace(space, tables, space, cache.get()).first->second;
  };
  if (scanned_space && !scan && dropped == nullptr) {
    // A failed scan must not fail the lookups that follow.
    table_rows table{tables, *scanned_space};
    if (auto& x = ledger_of(*scanned_space);
        is_recount || !x.ledger.has_count())
      scan = x.ledger.scan(table, core::work_per_scan_step);
  }
  if (dropped != nullptr) {
    auto space = core::byte_reader{dropped->from}.u32();
    auto [from, to]
      = partition_key::within_space(space, dropped->from, dropped->to);
    auto& x = ledger_of(space);
    x.ledger.note_drop(x.table, from, to);
  }
  for (const auto& row : rows) {
    auto& x = ledger_of(core::byte_reader{row.key}.u32());
    x.ledger.note(x.table, row.key.substr(sizeof(uint32_t)),
                  row.deleted ? std::nullopt : std::optional{row.value});
  }
  storage::upkeep_step::row_list result;
  std::string key;
  for (const auto& [space, x] : open) {
    has_count[space] = x.ledger.has_count();
    if (auto value = x.ledger.encode();
        value != x.loaded && (x.was_active || x.ledger.is_active()))
      result.emplace_back(
        partition_key::row(space, core::partition_ledger_row, key),
        std::move(value));
  }
  return result;
}

void ledger_upkeep::track(uint32_t space) {
  if (pace_.is_enabled() && tracked_.insert(space).second)
    unchecked_.insert(space);
}

void ledger_upkeep::forget(uint32_t space) {
  tracked_.erase(space);
  unchecked_.erase(space);
}

bool ledger_upkeep::wants_step(uint64_t now_us) {
  return !tracked_.empty() && pace_.is_due(now_us, !unchecked_.empty());
}

void ledger_upkeep::join(storage::upkeep_step& step, uint64_t now_us) {
  if (!is_enabled_)
    return;
  job_ = std::make_shared<job>();
  job_->cache = step.cache;
  if (wants_step(now_us)) {
    job_->is_recount = unchecked_.empty();
    const auto& spaces = job_->is_recount ? tracked_ : unchecked_;
    auto next = spaces.lower_bound(job_->is_recount ? next_recounted_
                                                    : next_unchecked_);
    job_->scanned_space = next != spaces.end() ? *next : *spaces.begin();
  }
  step.account = [x = job_](storage::session& tables, const auto& rows,
                            const auto* dropped) {
    return x->run(tables, rows, dropped);
  };
}

void ledger_upkeep::finish(storage::status outcome, uint64_t now_us) {
  auto done = std::exchange(job_, nullptr);
  if (!done)
    return;
  auto is_stored = outcome == storage::status::ok;
  for (auto [space, has_count] : done->has_count)
    if (has_count && is_stored)
      unchecked_.erase(space);
    else if (!has_count && tracked_.count(space) != 0)
      unchecked_.insert(space);
  if (!done->scanned_space)
    return;
  auto space = *done->scanned_space;
  auto step = done->scan.value_or(core::scan_step{});
  step.has_failed = step.has_failed || !is_stored;
  // Counts take turns, so that a large or unreadable replica delays no other.
  if (!done->is_recount)
    next_unchecked_ = space + 1;
  else if (step.ends_pass || step.has_failed)
    next_recounted_ = space + 1;
  step.ends_pass
    = step.ends_pass && tracked_.upper_bound(space) == tracked_.end();
  pace_.finish(step, now_us);
}

} // namespace covey
