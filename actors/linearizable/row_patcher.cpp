#include "covey/actors/linearizable/row_patcher.hpp"

#include "covey/actors/linearizable/partition_keys.hpp"
#include "covey/core/base/check.hpp"

#include <utility>

namespace covey {

void row_patcher::watch(uint32_t space, std::string from, std::string to) {
  COVEY_CHECK(is_idle());
  space_ = space;
  from_ = std::move(from);
  to_ = std::move(to);
}

void row_patcher::narrow(const std::string& to) {
  to_ = to;
  changed_.erase(changed_.lower_bound(to), changed_.end());
}

void row_patcher::cancel() {
  space_.reset();
  changed_.clear();
  patch_.reset();
}

void row_patcher::submit(const core::row_changes& changes,
                         storage::damaged_range repaired) {
  COVEY_CHECK(space_.has_value());
  storage::row_patch patch{{}, std::move(repaired)};
  for (const auto& [key, value] : changes)
    patch.rows.emplace(partition_key::row(*space_, key), value);
  patch_ = std::move(patch);
}

void row_patcher::note_changes(std::string_view effects) {
  constexpr size_t max_changed_rows = 200'000;
  core::for_each_effect(effects, [this](std::string_view key, auto) {
    if (from_ <= key && key < to_)
      changed_.emplace(key);
  });
  if (changed_.size() > max_changed_rows)
    cancel();
}

void row_patcher::join(storage::upkeep_step& step) {
  if (!patch_ || !space_)
    return;
  // Later changes reach the table only in later steps.
  for (const auto& key : changed_)
    patch_->rows.erase(partition_key::row(*space_, key));
  step.patch = std::make_shared<storage::row_patch>(std::move(*patch_));
  is_in_step_ = true;
  cancel();
}

} // namespace covey
