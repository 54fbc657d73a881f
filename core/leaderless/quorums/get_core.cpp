#include "covey/core/leaderless/quorums/get_core.hpp"

#include <utility>

namespace covey::core {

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
  if (is_decoding_) {
    auto& state = *comparison_;
    // Few gets merge, so their memory is not kept.
    if (!state.is_only_record)
      return nullptr;
    for (auto& x : state.records) {
      x.bytes = {};
      if (x.parsed.siblings.capacity() > max_reused_siblings)
        x.parsed = {};
    }
    state.record_count = 0;
  }
  return std::move(comparison_);
}

const record& get_core::merged() const {
  if (is_decoding_)
    return comparison_->result();
  COVEY_CHECK(agreed_record_.empty());
  static const record absent;
  return absent;
}

bool get_core::agrees(shared_bytes& bytes) {
  if (resolved_ != 0)
    return bytes == agreed_record_;
  if (bytes.empty())
    return true;
  if (!value_suffices_)
    return false;
  auto single = read_single_value(bytes.view());
  if (!single)
    return false;
  agreed_value_ = *single;
  agreed_record_ = std::move(bytes);
  return true;
}

void get_core::start_decoding() {
  if (std::exchange(is_decoding_, true))
    return;
  if (comparison_ == nullptr)
    comparison_ = std::make_unique<comparison>();
  // One more for what a digest of nothing stands for.
  comparison_->records.reserve(order_.size() + 1);
  if (resolved_ == 0)
    return;
  comparison_->index_of.fill(0);
  agreed_value_.reset();
  auto& first = comparison_->add_record();
  first.bytes = std::move(agreed_record_);
  // `read_single_value` accepts only records that can be decoded.
  COVEY_CHECK(first.bytes.empty()
              || decode_into(first.parsed, first.bytes.view()));
}

get_core::collected& get_core::comparison::add_record() {
  if (record_count == records.size())
    records.emplace_back();
  auto& result = records[record_count++];
  result.bytes = {};
  result.parsed.clear();
  result.hash.reset();
  return result;
}

std::optional<size_t> get_core::comparison::record_of_hash(uint64_t hash) {
  for (size_t i = 0; i < record_count; ++i) {
    auto& x = records[i];
    if (!x.hash)
      x.hash = version_hash(x.parsed);
    if (*x.hash == hash)
      return i;
  }
  // No record needs no fetching.
  if (hash != version_hash({}))
    return std::nullopt;
  add_record().hash = hash;
  return record_count - 1;
}

void get_core::comparison::merge_record(const record& x,
                                        conflict_policy policy) {
  merged = merge(result(), x, policy);
  is_only_record = false;
}

get_core::action get_core::start(bool value_suffices) {
  value_suffices_ = value_suffices;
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
  if (!is_decoding_ && agrees(bytes)) {
    got_record_ = true;
    resolve(home);
    action result;
    result.answer = merged_done_ = closed_ = need_.met(resolved_);
    return result;
  }
  start_decoding();
  auto& state = *comparison_;
  size_t i = 0;
  while (i < state.record_count
         && state.records[i].bytes.view() != bytes.view())
    ++i;
  if (i == state.record_count) {
    auto& added = state.add_record();
    added.bytes = std::move(bytes);
    if (!added.bytes.empty()
        && !decode_into(added.parsed, added.bytes.view())) {
      --state.record_count;
      return failed(home);
    }
  }
  got_record_ = true;
  resolve(home);
  state.index_of[home] = static_cast<uint8_t>(i);
  return progress();
}

get_core::action get_core::digest_from(uint8_t home, uint64_t hash) {
  if (!contains(awaited(), home) || !reading())
    return {};
  // Not what it was asked for.
  if (!contains(digest_awaited_, home))
    return failed(home);
  start_decoding();
  digest_awaited_ &= ~only(home);
  answered_ |= only(home);
  comparison_->digests[home] = hash;
  return progress();
}

void get_core::resolve(uint8_t home) {
  answered_ |= only(home);
  resolved_ |= only(home);
  // Its record may be under way, and is not needed any more.
  full_awaited_ &= ~only(home);
  digest_awaited_ &= ~only(home);
}

void get_core::match_digests() {
  for (auto home : places_in(answered_ & ~resolved_))
    if (auto i = comparison_->record_of_hash(comparison_->digests[home])) {
      resolve(home);
      comparison_->index_of[home] = static_cast<uint8_t>(*i);
    }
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
  if (!need_.possible(failed_ | (~order_.places() & 0xffff))) {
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
    result.repair
      = first_of(order_.places() & ~(current_ | repairing_ | failed_));
    repairing_ |= result.repair;
    if (result.repair == 0)
      repair_full_replicas(result);
    return result;
  }
  auto extra = first_of(order_.places() & ~asked_);
  if (got_record_)
    ask_for_digests(extra, result);
  else
    ask_in_full(extra, result);
  return result;
}

get_core::action get_core::conclude() {
  auto& state = *comparison_;
  merged_done_ = true;
  state.is_only_record = true;
  for (size_t i = 1; i < state.record_count; ++i)
    state.merge_record(state.records[i].parsed, policy_);
  home_set stale = 0;
  for (auto home : places_in(resolved_))
    if (!state.is_only_record
        && !same_version(state.records[state.index_of[home]].parsed, merged()))
      stale |= only(home);
  current_ = resolved_ & ~stale;
  if (value_suffices_ && state.is_only_record
      && merged().siblings.size() == 1) {
    agreed_value_ = merged().siblings.front();
    agreed_record_ = state.records.front().bytes;
  } else if (state.is_only_record
             && state.records.front().bytes.size()
                  > shared_bytes::max_copied_bytes) {
    agreed_record_ = state.records.front().bytes;
  }
  action result;
  if (stale != 0)
    encode(merged(), state.merged_bytes);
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
  auto missing = failed_ | (~order_.places() & 0xffff);
  if (need_.met(current_)) {
    closed_ = true;
    so_far.answer = true;
  } else if (!need_.possible(missing & ~full_)) {
    closed_ = true;
    so_far.fail = true;
  } else if (!need_.possible(missing)) {
    // No replica is spare any more, so all that are left get the record.
    repair_full_replicas(so_far);
    so_far.repair |= order_.places() & ~(current_ | repairing_ | failed_);
    repairing_ |= so_far.repair;
  }
  return so_far;
}

get_core::action get_core::repaired(uint8_t home, const std::string& instead) {
  if (!contains(repairing_, home))
    return {};
  if (!closed_ && !instead.empty())
    if (auto known
        = decode_record(comparison_->corrections.emplace_front(instead)))
      comparison_->merge_record(*known, policy_);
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
