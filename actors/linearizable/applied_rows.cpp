#include "covey/actors/linearizable/applied_rows.hpp"

#include "covey/actors/linearizable/partition_keys.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"
#include "covey/core/linearizable/rows/row_layer.hpp"

#include <algorithm>

namespace covey {

namespace {

storage::key_range rows_with_prefix(storage::table_id table,
                                    std::string_view prefix) {
  return {table, std::string{prefix}, core::prefix_end(std::string{prefix})};
}

} // namespace

applied_rows::applied_rows(const applied_rows_options& options)
  : options_(options),
    buffer_(options.memtable_bytes, options.node
                                      ? options.node
                                      : std::make_shared<storage::row_memory>(
                                        0, options.cache_bytes, 1)),
    usage_(options.count_pace) {}

bool applied_rows::apply(uint32_t space, std::string_view effects,
                         std::string_view end) {
  size_t rows = 0;
  auto is_valid = core::for_each_effect(
    effects, [&](std::string_view key, std::optional<std::string_view> value) {
      ++rows;
      if (key.rfind(core::row_key::drop, 0) == 0)
        drop(space, std::string{key.substr(1)}, value.value_or(""));
      else if (end.empty() || key < end)
        buffer_.write(
          {partition_key::row(space, key, key_), value.value_or(""), !value});
    });
  patcher_.note(space, effects);
  pacer_.charge(rows, effects.size());
  is_due_ = is_due_ || buffer_.is_full();
  return is_valid;
}

void applied_rows::drop(uint32_t space, const std::string& prefix,
                        std::string_view bound) {
  auto end = bound.empty() ? core::prefix_end(prefix) : std::string{bound};
  buffer_.drop(partition_key::row(space, prefix),
               partition_key::row(space, end));
  patcher_.note_drop(space, prefix, end);
}

bool applied_rows::may_write(uint64_t now_us) {
  auto pace = buffer_.pace();
  // The write-out does not wait for space, so a full disk is no exception.
  pacer_.set_limit(pace.bytes_per_second, pace.stopped, false);
  return pacer_.may_write(now_us);
}

void applied_rows::discard(uint32_t space) {
  using namespace partition_key;
  constexpr auto log = storage::partition_log_table;
  ledger_.remove(space);
  usage_.forget(space);
  patcher_.discard(space);
  garbage_.insert(
    garbage_.end(),
    {rows_with_prefix(log, tagged(entry_tag, space)),
     rows_with_prefix(storage::partition_rows_table, row(space, {}, key_))});
  // The row that marks the space as garbage goes last. A crash during a
  // write-out can undo its deletes, and so bring back rows of the space.
  auto& ranges = buffer_.frozen() ? garbage_marks_ : garbage_;
  ranges.push_back(rows_with_prefix(log, tagged(garbage_tag, space)));
}

void applied_rows::tick(uint64_t now_us, bool is_urgent, bool has_quota) {
  constexpr uint64_t max_age_with_quota_us = 500'000;
  auto max_age_us = std::min(options_.max_age_us,
                             has_quota ? max_age_with_quota_us : UINT64_MAX);
  buffer_.share_memory();
  is_due_ = is_due_ || buffer_.is_full();
  ticked_us_ = now_us;
  has_ticked_ = true;
  may_collect_ = true;
  awaits_tick_ = false;
  if (ledger_.has_news()) {
    filling_since_us_ = filling_since_us_.value_or(now_us);
    is_due_ = is_due_ || is_urgent || now_us >= *filling_since_us_ + max_age_us;
  }
  if (is_trimming())
    return;
  for (auto [space, first, last] : ledger_.take_trimmable())
    trimmed_.push_back({storage::partition_log_table,
                        partition_key::entry(space, first),
                        partition_key::entry(space, last + 1)});
}

std::shared_ptr<storage::upkeep_step> applied_rows::next_step() {
  if (has_step_ || awaits_tick_)
    return nullptr;
  if (awaits_write_out() && holds_.use_count() == 1) {
    buffer_.freeze();
    ledger_.freeze();
    is_due_ = false;
    filling_since_us_.reset();
  }
  if (!garbage_.empty() && std::exchange(may_collect_, false))
    deleting_ = &garbage_;
  else if (!trimmed_.empty())
    deleting_ = &trimmed_;
  else if (!buffer_.frozen() && !usage_.wants_step(ticked_us_)
           && !patcher_.wants_step())
    return nullptr;
  has_step_ = true;
  auto step = std::make_shared<storage::upkeep_step>();
  step->max_rows = options_.step_rows;
  if (deleting_ != nullptr)
    step->doomed.swap(*deleting_);
  step->rows = buffer_.frozen();
  step->cursor = cursor_;
  step->drops = drops_;
  // Files are created in proportion to the data, and not to the time.
  auto limit = options_.memtable_bytes;
  step->min_unlogged_bytes = step->rows && 2 * step->rows->bytes() >= limit
                               ? std::max(step->min_unlogged_bytes, limit / 8)
                               : UINT64_MAX;
  step->cache = buffer_.cache();
  // A row of a discarded space must not be written after its deletion.
  step->is_wanted = [spaces = ledger_.spaces()](std::string_view key) {
    return std::binary_search(spaces.begin(), spaces.end(),
                              core::byte_reader{key}.u32());
  };
  patcher_.join(*step);
  usage_.join(*step, ticked_us_);
  return step;
}

std::vector<uint32_t> applied_rows::finish(storage::upkeep_step& step) {
  has_step_ = false;
  patcher_.finish();
  lacks_disk_space_ = step.outcome == storage::status::disk_full;
  usage_.finish(step.outcome, ticked_us_);
  awaits_tick_ = step.outcome != storage::status::ok || step.should_pause;
  if (auto* ranges = std::exchange(deleting_, nullptr))
    ranges->insert(ranges->begin(), step.doomed.begin(), step.doomed.end());
  cursor_ = step.rows ? step.cursor : std::string{};
  drops_ = step.rows ? step.drops : storage::drop_progress{};
  if (step.rows || !buffer_.frozen())
    return {};
  buffer_.release_frozen();
  garbage_.insert(garbage_.end(), garbage_marks_.begin(), garbage_marks_.end());
  garbage_marks_.clear();
  return ledger_.finish_write_out();
}

} // namespace covey
