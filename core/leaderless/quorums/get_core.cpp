#include "covey/core/leaderless/quorums/get_core.hpp"

#include <utility>

namespace covey::core {

home_set get_core::usable() const {
  home_set result = 0;
  for (auto home : order_)
    result |= only(home);
  return result;
}

home_set get_core::first_of(home_set homes) const {
  for (auto home : order_)
    if (contains(homes, home))
      return only(home);
  return 0;
}

void get_core::ask_in_full(home_set homes, action& what) {
  what.read |= homes;
  asked_ |= homes;
  full_awaited_ |= homes;
}

void get_core::ask_for_digests(home_set homes, action& what) {
  what.digest |= homes;
  asked_ |= homes;
  digest_awaited_ |= homes;
}

get_core::memory get_core::release() {
  constexpr size_t max_reused_siblings = 8;
  for (auto& x : records_) {
    x.bytes = {};
    if (x.parsed.siblings.capacity() > max_reused_siblings)
      x.parsed = {};
  }
  memory result;
  result.need_ = std::move(need_);
  result.records_ = std::move(records_);
  return result;
}

get_core::collected& get_core::add_record() {
  if (record_count_ == records_.size())
    records_.emplace_back();
  auto& result = records_[record_count_++];
  result.bytes = {};
  result.parsed.clear();
  result.hash.reset();
  return result;
}

void get_core::merge_record(const record& x) {
  merged_ = merge(merged(), x, policy_);
  is_only_record_ = false;
}

get_core::action get_core::start() {
  // One more for what a digest of nothing stands for.
  records_.reserve(order_.size() + 1);
  action result;
  auto wanted = need_.choose(order_);
  if (wanted == 0) {
    closed_ = true;
    result.fail = true;
    return result;
  }
  auto full = first_of(wanted);
  ask_in_full(full, result);
  ask_for_digests(wanted & ~full, result);
  return result;
}

get_core::action get_core::record_from(uint8_t home, shared_bytes bytes) {
  if (!contains(awaited(), home) || !reading())
    return {};
  size_t i = 0;
  while (i < record_count_ && records_[i].bytes.view() != bytes.view())
    ++i;
  if (i == record_count_) {
    auto& added = add_record();
    added.bytes = std::move(bytes);
    if (!added.bytes.empty()
        && !decode_into(added.parsed, added.bytes.view())) {
      --record_count_;
      return failed(home);
    }
  }
  got_record_ = true;
  resolve(home, i);
  return progress();
}

get_core::action get_core::digest_from(uint8_t home, uint64_t hash) {
  if (!contains(awaited(), home) || !reading())
    return {};
  // Not what it was asked for.
  if (!contains(digest_awaited_, home))
    return failed(home);
  digest_awaited_ &= ~only(home);
  answered_ |= only(home);
  digests_[home] = hash;
  return progress();
}

void get_core::resolve(uint8_t home, size_t index) {
  answered_ |= only(home);
  resolved_ |= only(home);
  // Its record may be under way, and is not needed any more.
  full_awaited_ &= ~only(home);
  digest_awaited_ &= ~only(home);
  index_of_[home] = static_cast<uint8_t>(index);
}

std::optional<size_t> get_core::record_of_hash(uint64_t hash) {
  for (size_t i = 0; i < record_count_; ++i) {
    auto& x = records_[i];
    if (!x.hash)
      x.hash = version_hash(x.parsed);
    if (*x.hash == hash)
      return i;
  }
  // No record needs no fetching.
  if (hash != version_hash({}))
    return std::nullopt;
  add_record().hash = hash;
  return record_count_ - 1;
}

void get_core::match_digests() {
  for (auto home : order_)
    if ((answered_ & ~resolved_ & only(home)) != 0)
      if (auto i = record_of_hash(digests_[home]))
        resolve(home, *i);
}

void get_core::fetch_differing(action& what) {
  // Before the first record there is nothing to differ from.
  if (got_record_)
    ask_in_full(answered_ & ~resolved_ & ~full_awaited_, what);
}

get_core::action get_core::progress() {
  match_digests();
  if (need_.met(resolved_))
    return conclude();
  action result;
  fetch_differing(result);
  return result;
}

get_core::action get_core::failed(uint8_t home) {
  if (!contains(awaited(), home) || !reading())
    return {};
  full_awaited_ &= ~only(home);
  digest_awaited_ &= ~only(home);
  answered_ &= ~only(home);
  failed_ |= only(home);
  return ask_more();
}

get_core::action get_core::ask_more() {
  action result;
  if (!need_.possible(failed_ | (~usable() & 0xffff))) {
    closed_ = true;
    result.fail = true;
    return result;
  }
  // The next ones by preference that bring the level nearer.
  home_order candidates;
  for (auto home : order_)
    if (!contains(failed_, home))
      candidates.push_back(home);
  auto wanted = need_.choose(candidates);
  auto fresh = wanted & ~asked_;
  if (!got_record_ && full_awaited_ == 0) {
    // The record itself was lost: somebody else's, best of one not asked yet.
    auto full = first_of(fresh != 0 ? fresh : wanted);
    ask_in_full(full, result);
    fresh &= ~full;
  }
  ask_for_digests(fresh, result);
  return result;
}

get_core::action get_core::slow() {
  action result;
  if (closed_)
    return result;
  if (merged_done_) {
    // A repair that hangs: any other home will do as well.
    result.repair = first_of(usable() & ~(current_ | repairing_ | failed_));
    repairing_ |= result.repair;
    if (result.repair == 0)
      repair_full_replicas(result);
    return result;
  }
  auto extra = first_of(usable() & ~asked_);
  if (got_record_)
    ask_for_digests(extra, result);
  else
    ask_in_full(extra, result);
  return result;
}

get_core::action get_core::conclude() {
  merged_done_ = true;
  is_only_record_ = true;
  for (size_t i = 1; i < record_count_; ++i)
    merge_record(records_[i].parsed);
  home_set stale = 0;
  for (auto home : order_) {
    if (!contains(resolved_, home))
      continue;
    if (same_version(records_[index_of_[home]].parsed, merged()))
      current_ |= only(home);
    else
      stale |= only(home);
  }
  action result;
  if (stale != 0)
    encode(merged(), merged_bytes_);
  result.repair = stale;
  repairing_ = stale;
  if (!need_.overlaps_itself() || need_.met(current_)) {
    closed_ = true;
    result.answer = true;
  }
  return result;
}

void get_core::repair_full_replicas(action& what) {
  what.repair |= full_;
  repairing_ |= full_;
  uses_reserve_ |= full_;
  failed_ &= ~std::exchange(full_, 0);
}

get_core::action get_core::judge_repair(action so_far) {
  if (closed_)
    return so_far;
  auto missing = failed_ | (~usable() & 0xffff);
  if (need_.met(current_)) {
    closed_ = true;
    so_far.answer = true;
  } else if (!need_.possible(missing & ~full_)) {
    closed_ = true;
    so_far.fail = true;
  } else if (!need_.possible(missing)) {
    // No replica is spare any more, so all that are left get the record.
    repair_full_replicas(so_far);
    so_far.repair |= usable() & ~(current_ | repairing_ | failed_);
    repairing_ |= so_far.repair;
  }
  return so_far;
}

get_core::action get_core::repaired(uint8_t home, const std::string& instead) {
  if (!contains(repairing_, home))
    return {};
  if (!closed_ && !instead.empty())
    if (auto known = decode_record(corrections_.emplace_front(instead)))
      merge_record(*known);
  repairing_ &= ~only(home);
  current_ |= only(home);
  return judge_repair({});
}

get_core::action get_core::repair_refused(uint8_t home) {
  full_ |= repairing_ & ~uses_reserve_ & only(home);
  return repair_failed(home);
}

get_core::action get_core::repair_failed(uint8_t home) {
  if (!contains(repairing_, home))
    return {};
  repairing_ &= ~only(home);
  failed_ |= only(home);
  action result;
  if (!closed_) {
    // Any homes will do: give it to those that were not read.
    home_order candidates;
    for (auto i : order_)
      if (!contains(failed_, i))
        candidates.push_back(i);
    result.repair = need_.choose(candidates) & ~current_ & ~repairing_;
    repairing_ |= result.repair;
  }
  return judge_repair(result);
}

} // namespace covey::core
