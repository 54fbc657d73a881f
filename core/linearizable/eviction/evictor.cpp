#include "covey/core/linearizable/eviction/evictor.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// In rows that are deleted. Reading a row in a scan costs a quarter as much.
constexpr size_t max_eviction_work = 4096;
constexpr size_t bytes_per_eviction_work = 2048;

} // namespace

evictor::evictor(leader_rows& rows, row_sweeper& sweeper)
  : rows_(rows), sweeper_(sweeper),
    has_size_row_(rows.reader().get(row_key::data_size).has_value()) {}

void evictor::follow(execution_context& context) {
  const auto& next = context.eviction;
  if (!next.is_on() && !has_size_row_)
    return;
  auto old = std::exchange(settings_, next);
  has_size_row_ = next.is_on();
  if (!next.is_on()) {
    // The count would be wrong after the next write.
    rows_.put(row_key::data_size, std::nullopt);
    size_.reset();
    sampler_.reset();
    uses_.reset();
    is_behind_ = false;
  } else if (old.policy != next.policy
             || uses_->capacity() > 3 * next.tracked_keys
             || 2 * uses_->capacity() < next.tracked_keys) {
    if (!size_)
      size_ = std::make_unique<data_size>(rows_.reader());
    uses_
      = std::make_unique<use_table>(next.tracked_keys, next.is_by_frequency());
    sampler_ = std::make_unique<victim_sampler>(rows_, *uses_);
    victims_.clear();
    rows_.notes().has_garbage = true;
    exhausted_at_.reset();
    ceiling_ = UINT64_MAX;
  }
  rows_.notes().size = size_.get();
  rows_.notes().uses = uses_.get();
  if (!next.is_on())
    return;
  // A larger value would displace all other keys, and then be evicted itself.
  context.limits.value_bytes
    = std::min<uint64_t>(context.limits.value_bytes, next.max_bytes / 2);
  if (!exhausted_at_ && !(has_foreign_rows_ && context.is_far_over_quota)) {
    context.over_quota = nullptr;
    context.is_far_over_quota = false;
  }
}

uint64_t evictor::charged_bytes() const {
  auto bytes
    = size_->bytes() - std::min(size_->bytes(), sweeper_.pinned_bytes());
  return has_foreign_rows_
           ? std::min(bytes, rows_.totals().keys * bytes_per_key_)
           : bytes;
}

bool evictor::has_work(const eviction_settings& settings) const {
  if (!settings.is_on())
    return has_size_row_;
  return !rows_.is_damaged()
         && (settings.policy != settings_.policy || !size_->is_complete()
             || (size_->bytes() > settings.max_bytes
                 && exhausted_at_ != rows_.totals().counter));
}

size_t evictor::evict_one(const execution_context& context) {
  if (victims_.empty()) {
    auto sample = sampler_->next(context);
    victims_ = std::move(sample.victims);
    if (sample.is_exhausted)
      exhausted_at_ = rows_.totals().counter;
    return 1 + sample.work / 4;
  }
  auto x = std::move(victims_.back());
  victims_.pop_back();
  if (const auto& locks = rows_.notes().locks;
      locks.is_in_use()
      && locks.is_locked(row_key::place(context.slot_for(x.key), x.key)))
    return 1;
  std::string_view value;
  rows_.atomically(context, [&](database& db) {
    auto head = db.find(x.key, value);
    if (!head || (settings_.needs_ttl() && head->expires_at_ms == 0)
        || uses_->idleness(x.key, *head, db.totals()) < x.idleness)
      return;
    db.remove(x.key, *head);
    for (auto& change : db.notes().changes.items())
      change.what = key_change::action::evicted;
    count_ += db.status() == operation_status::ok ? 1 : 0;
  });
  return 1 + value.size() / bytes_per_eviction_work;
}

size_t evictor::evict(const execution_context& context, size_t budget,
                      bool has_foreign_rows) {
  is_behind_ = false;
  if (!size_)
    return 0;
  if (!size_->is_complete())
    return budget > 0 ? size_->scan(4 * budget) / 4 : 0;
  has_foreign_rows_ = has_foreign_rows;
  if (auto keys = rows_.totals().keys;
      keys > 0 && !has_foreign_rows && !sweeper_.has_garbage())
    bytes_per_key_ = charged_bytes() / keys;
  auto limit = settings_.max_bytes;
  auto before = charged_bytes();
  if (before <= limit || exhausted_at_ != rows_.totals().counter)
    exhausted_at_.reset();
  ceiling_ = std::clamp(ceiling_, limit, std::max(limit, before));
  if (before <= limit)
    return 0;
  auto unlimited = context_for_chores(context);
  auto work_limit = [&] {
    return charged_bytes() > ceiling_ ? max_eviction_work
                                      : std::min(budget, max_eviction_work);
  };
  size_t work = 0;
  // The elements of a removed collection go first, or too many keys would.
  while (charged_bytes() > limit && !exhausted_at_ && work < work_limit())
    work += sweeper_.has_garbage() ? 1 + sweeper_.collect(work_limit() - work)
                                   : evict_one(unlimited);
  auto after = charged_bytes();
  // Without progress, the writes that would release locks must not wait.
  is_behind_ = after > ceiling_ && after < before && !exhausted_at_;
  ceiling_ = std::max(limit, is_behind_ ? ceiling_ : after);
  return work;
}

void evictor::close_entry() {
  if (auto row = size_ ? size_->take_row() : std::nullopt)
    rows_.put(row_key::data_size, std::move(row));
}

} // namespace covey::core
