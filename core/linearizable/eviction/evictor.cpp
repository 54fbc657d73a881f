#include "covey/core/linearizable/eviction/evictor.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// In rows that are deleted. Reading a row in a scan costs a quarter as much.
constexpr size_t max_eviction_work = 4096;
constexpr size_t bytes_per_eviction_work = 2048;
/// A key is fresh, or in use, for one to two periods.
constexpr uint64_t eviction_period_ms = 20'000;
/// When a held size ends, the other partitions take the room for a few seconds.
constexpr uint64_t held_size_ms = 3 * eviction_period_ms;
constexpr uint64_t idle_search_pause_ms = 1000;
/// A change of size has reached all leaders by then.
constexpr uint64_t usage_delay_ms = 4000;

} // namespace

evictor::evictor(leader_rows& rows, row_sweeper& sweeper,
                 const std::function<uint64_t()>& now_us)
  : rows_(rows), sweeper_(sweeper), now_us_(now_us),
    has_size_row_(rows.reader().get(row_key::data_size).has_value()),
    generation_(rows.totals().generation) {}

void evictor::stop() {
  // The count would be wrong after the next write.
  rows_.put(row_key::data_size, std::nullopt);
  rows_.notes().size = nullptr;
  rows_.notes().uses = nullptr;
  size_.reset();
  sampler_.reset();
  uses_.reset();
  is_behind_ = false;
}

void evictor::start(const eviction_settings& settings) {
  if (!size_)
    size_ = std::make_unique<data_size>(rows_.reader());
  uses_ = std::make_unique<use_table>(settings.tracked_keys,
                                      settings.is_by_frequency());
  sampler_ = std::make_unique<victim_sampler>(rows_, *uses_);
  rows_.notes().size = size_.get();
  rows_.notes().uses = uses_.get();
  rows_.notes().has_garbage = true;
  victims_.clear();
  exhausted_at_.reset();
  lacks_idle_until_ms_ = 0;
  used_ = fixed_ = {};
  is_new_ = true;
  ceiling_ = UINT64_MAX;
}

void evictor::pass_time() {
  now_ms_ = now_us_() / 1000;
  rows_.fresh.end_operation(rows_.totals().counter);
  auto periods
    = std::min<uint64_t>((now_ms_ - period_start_ms_) / eviction_period_ms, 2);
  for (uint64_t i = 0; i < periods; ++i) {
    period_start_ms_ = now_ms_;
    rows_.fresh.end_window();
    ++uses_->period;
  }
  if (now_ms_ >= lacks_idle_until_ms_)
    lacks_idle_until_ms_ = 0;
  for (auto* x : {&used_, &fixed_})
    if (now_ms_ >= x->until_ms)
      *x = {};
  if (auto next = rows_.totals().generation;
      std::exchange(generation_, next) != next)
    doubts_limits_until_ms_ = now_ms_ + usage_delay_ms;
  else if (now_ms_ >= doubts_limits_until_ms_)
    doubts_limits_until_ms_ = 0;
}

void evictor::follow(execution_context& context) {
  const auto& next = context.eviction;
  if (!next.is_on() && !has_size_row_)
    return;
  auto old = std::exchange(settings_, next);
  has_size_row_ = next.is_on();
  if (!next.is_on())
    return stop();
  // A split or merge has brought keys whose versions say nothing of their age.
  auto old_range = std::exchange(range_, context.split.range);
  auto has_new_keys
    = range_.end - range_.first > old_range.end - old_range.first;
  if (old.policy != next.policy || has_new_keys) {
    rows_.fresh.forget(rows_.totals().counter);
    period_start_ms_ = now_us_() / 1000;
    is_new_ = true;
  }
  if (old.policy != next.policy || uses_->capacity() > 3 * next.tracked_keys
      || 2 * uses_->capacity() < next.tracked_keys)
    start(next);
  // The fresh keys fit into the reserve, apart from the last operation.
  if (next.limits.quota_bytes != 0)
    rows_.fresh.window_bytes = next.limits.reserve_bytes / 2 + 1;
  pass_time();
  auto limits = limits_of(next);
  // A larger value would displace most other keys.
  context.limits.value_bytes
    = std::min<uint64_t>(context.limits.value_bytes, limits.quota_bytes / 2);
  auto bytes = charged_bytes();
  auto is_full = bytes >= limits.full_bytes && size_->is_complete()
                 && (exhausted_at_ || bytes <= limits.reserve_bytes);
  if (is_full) {
    context.over_quota = next.refusals != nullptr ? next.refusals : &refusals_;
  } else if (!bytes_after_split_ || !context.is_far_over_quota) {
    context.over_quota = nullptr;
    context.is_far_over_quota = false;
  }
}

eviction_limits evictor::limits_of(const eviction_settings& settings) const {
  auto result = settings.limits;
  if (settings.max_bytes == UINT64_MAX || result.quota_bytes == 0)
    return limits_alone(UINT64_MAX);
  auto least = doubts_limits_until_ms_ != 0 ? result.quota_bytes
                                            : bytes_after_split_.value_or(0);
  result.full_bytes = std::max(result.full_bytes, least);
  result.used_bytes = std::max(result.used_bytes, least);
  result.idle_bytes = std::min(
    std::max({result.idle_bytes, used_.bytes, least}), result.used_bytes);
  return result;
}

uint64_t evictor::target_of(const eviction_limits& limits) const {
  return lacks_idle_until_ms_ != 0 ? limits.used_bytes : limits.idle_bytes;
}

uint64_t evictor::charged_bytes() const {
  auto bytes
    = size_->bytes() - std::min(size_->bytes(), sweeper_.pinned_bytes());
  return bytes_after_split_
           ? std::min(bytes, rows_.totals().keys * bytes_per_key_)
           : bytes;
}

bool evictor::has_work(const eviction_settings& settings) const {
  if (!settings.is_on())
    return has_size_row_;
  if (rows_.is_damaged())
    return false;
  if (settings.policy != settings_.policy || !size_->is_complete() || is_new_)
    return true;
  auto now_ms = now_us_() / 1000;
  for (auto due_ms : {used_.until_ms, fixed_.until_ms, lacks_idle_until_ms_,
                      doubts_limits_until_ms_})
    if (due_ms != 0 && now_ms >= due_ms)
      return true;
  return charged_bytes() > target_of(limits_of(settings))
         && (!is_search_futile()
             || now_ms >= period_start_ms_ + eviction_period_ms);
}

size_t evictor::find_victims(const execution_context& context,
                             bool spares_used_keys) {
  auto sample = sampler_->next(context, spares_used_keys);
  victims_ = std::move(sample.victims);
  if (sample.is_exhausted)
    exhausted_at_ = rows_.fresh.mark();
  else if (sample.has_evictable_keys)
    exhausted_at_.reset();
  if (sample.lacks_idle_keys && spares_used_keys) {
    lacks_idle_until_ms_ = now_ms_ + idle_search_pause_ms;
    used_ = {charged_bytes(), now_ms_ + held_size_ms};
  }
  return 1 + sample.work / 4;
}

size_t evictor::evict_one(const execution_context& context,
                          bool spares_used_keys) {
  auto x = std::move(victims_.back());
  victims_.pop_back();
  auto is_in_use = uses_->is_in_use(x.key);
  if (const auto& locks = rows_.notes().locks;
      (is_in_use && spares_used_keys)
      || (locks.is_in_use()
          && locks.is_locked(row_key::place(context.slot_for(x.key), x.key))))
    return 1;
  std::string_view value;
  rows_.atomically(context, [&](database& db) {
    auto head = db.find(x.key, value);
    if (!head || (settings_.needs_ttl() && head->expires_at_ms == 0)
        || rows_.fresh.is_fresh(head->version.counter)
        || uses_->idleness(x.key, *head, db.totals()) < x.idleness)
      return;
    if (is_in_use)
      used_ = {charged_bytes(), now_ms_ + held_size_ms};
    db.remove(x.key, *head);
    for (auto& change : db.notes().changes.items())
      change.what = key_change::action::evicted;
    count_ += db.status() == operation_status::ok ? 1 : 0;
  });
  return 1 + (x.key.size() + value.size()) / bytes_per_eviction_work;
}

void evictor::follow_foreign_rows(bool has_foreign_rows) {
  if (!has_foreign_rows)
    bytes_after_split_.reset();
  else if (!bytes_after_split_)
    bytes_after_split_
      = std::min(charged_bytes(), rows_.totals().keys * bytes_per_key_);
  if (auto keys = rows_.totals().keys;
      keys > 0 && !has_foreign_rows && !sweeper_.has_garbage())
    bytes_per_key_ = charged_bytes() / keys;
}

void evictor::update_held_sizes(uint64_t bytes) {
  if (exhausted_at_)
    fixed_ = {bytes, now_ms_ + held_size_ms};
  used_.bytes = std::min(used_.bytes, bytes);
  fixed_.bytes = std::min(fixed_.bytes, bytes);
}

size_t evictor::evict(const execution_context& context, size_t budget,
                      bool has_foreign_rows) {
  is_behind_ = false;
  if (!size_)
    return 0;
  if (!size_->is_complete())
    return budget > 0 ? size_->scan(4 * budget) / 4 : 0;
  follow_foreign_rows(has_foreign_rows);
  auto before = charged_bytes();
  if (std::exchange(is_new_, false))
    used_ = {before, now_ms_ + eviction_period_ms};
  auto limits = limits_of(settings_);
  ceiling_ = std::clamp(ceiling_, target_of(limits),
                        std::max(target_of(limits), before));
  auto work_limit = [&] {
    return charged_bytes() > ceiling_ ? max_eviction_work
                                      : std::min(budget, max_eviction_work);
  };
  size_t work = 0;
  if (before > target_of(limits)) {
    auto unlimited = context_for_chores(context);
    while (charged_bytes() > target_of(limits) && !is_search_futile()
           && work < work_limit()) {
      auto spares_used_keys = charged_bytes() <= limits.used_bytes;
      // The elements of a removed collection go first, or too many keys would.
      if (sweeper_.has_garbage())
        work += 1 + sweeper_.collect(work_limit() - work);
      else if (victims_.empty())
        work += find_victims(unlimited, spares_used_keys);
      else
        work += evict_one(unlimited, spares_used_keys);
    }
  }
  auto after = charged_bytes();
  auto target = target_of(limits);
  if (after < limits.full_bytes && after <= target)
    exhausted_at_.reset();
  update_held_sizes(after);
  // Without progress, the writes that would release locks must not wait.
  is_behind_ = after > std::max(ceiling_, target) && after < before
               && !is_search_futile();
  ceiling_ = std::max(target, is_behind_ ? ceiling_ : after);
  return work;
}

std::optional<room_claim> evictor::claim() const {
  if (!size_ || is_new_ || bytes_after_split_)
    return std::nullopt;
  return room_claim{charged_bytes(), used_.bytes, fixed_.bytes};
}

void evictor::close_entry() {
  if (auto row = size_ ? size_->take_row() : std::nullopt)
    rows_.put(row_key::data_size, std::move(row));
}

} // namespace covey::core
