// The steps of an exchange: questions, answers, rounds.

#include "covey/core/leaderless/repair/exchange.hpp"

#include "covey/core/leaderless/repair/merkle_tree.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Leaves hold about so many keys.
constexpr uint64_t keys_a_leaf = 64;
/// Of one question, about: what an answer holds.
constexpr uint64_t max_sums = 4096;
constexpr uint64_t max_keys = 2048;

} // namespace

exchange::exchange(const exchange_config& config, std::vector<uint16_t> shared,
                   std::vector<uint16_t> wanted,
                   std::map<uint32_t, conflict_policy> policies,
                   uint64_t now_ms)
  : config_(config), shared_(std::move(shared)),
    policies_(std::move(policies)) {
  progress_.slots = wanted.size();
  begin_round(std::move(wanted), now_ms);
  go_on(now_ms);
}

void exchange::begin_round(std::vector<uint16_t> wanted, uint64_t now_ms) {
  step_ = step::sums;
  round_began_ms_ = now_ms;
  // A range holds no slot that is shared and not wanted: the peer sums up all
  // that are shared.
  std::vector<slot_range> ranges;
  auto next = wanted.begin();
  auto gap = true;
  for (auto slot : shared_) {
    if (next == wanted.end() || slot != *next) {
      gap = true;
      continue;
    }
    ++next;
    if (gap
        || ranges.back().first / config_.range_slots
             != slot / config_.range_slots)
      ranges.push_back({slot, slot});
    ranges.back().last = slot;
    gap = false;
  }
  add_ranges(question_kind::sums, ranges);
}

void exchange::tick(uint64_t now_ms) {
  std::vector<std::pair<side, uint64_t>> late;
  for (const auto& [id, x] : open_)
    if (now_ms >= x.asked_ms + config_.patience_ms)
      late.emplace_back(x.whom, id);
  for (const auto& [whom, id] : late)
    failed(whom, id, now_ms);
  go_on(now_ms);
}

void exchange::go_on(uint64_t now_ms) {
  while (step_ != step::done && inquiries_.empty()) {
    switch (step_) {
      case step::sums:
        step_ = step::roots;
        add_ranges(question_kind::roots, std::exchange(unequal_ranges_, {}));
        break;
      case step::roots:
        begin_cohort(now_ms);
        break;
      case step::leaves:
        take_leaves();
        step_ = step::keys;
        ask_keys();
        break;
      case step::keys:
        step_ = step::pause;
        pause_until_ms_ = now_ms + config_.pause_ms;
        break;
      case step::pause: {
        auto differ
          = std::any_of(cohort_.begin(), cohort_.end(), [](const auto& x) {
              return !x.second.keys.empty();
            });
        if (differ && now_ms < pause_until_ms_)
          return;
        step_ = step::versions;
        ask_versions();
        break;
      }
      case step::versions:
        step_ = step::repairs;
        break;
      case step::repairs:
        if (!repairing_.empty())
          return;
        if (take_leaves()) {
          step_ = step::keys;
          ask_keys();
          break;
        }
        end_cohort();
        begin_cohort(now_ms);
        break;
      case step::done:
        break;
    }
  }
}

void exchange::begin_cohort(uint64_t now_ms) {
  tell_equal();
  uint64_t keys = 0;
  while (!unequal_.empty() && cohort_.size() < config_.cohort_slots) {
    auto [slot, depth] = unequal_.front();
    keys += keys_a_leaf << depth;
    if (!cohort_.empty() && keys > config_.cohort_keys)
      break;
    cohort_[slot].depth = depth;
    unequal_.pop_front();
  }
  if (cohort_.empty()) {
    end_round(now_ms);
    return;
  }
  if (round_ == 0)
    progress_.differing += cohort_.size();
  step_ = step::leaves;
  ask_leaves();
}

void exchange::ask_leaves() {
  std::vector<slot_part> parts;
  uint64_t sums = 0;
  for (auto& [slot, s] : cohort_) {
    // The root of such a tree is its only leaf.
    if (s.depth == 0) {
      s.next_leaves = {0};
      continue;
    }
    auto more = uint64_t{1} << s.depth;
    if (!parts.empty()
        && (parts.size() == max_exchange_parts || sums + more > max_sums)) {
      add_inquiry(question_kind::leaves, {}, std::exchange(parts, {}));
      sums = 0;
    }
    parts.push_back({slot, s.depth, {}, {}, {}});
    sums += more;
  }
  if (!parts.empty())
    add_inquiry(question_kind::leaves, {}, std::move(parts));
}

void exchange::ask_keys() {
  std::vector<slot_part> parts;
  uint64_t keys = 0;
  for (const auto& [slot, s] : cohort_) {
    if (s.failed || s.leaves.empty())
      continue;
    auto more = s.leaves.size() * keys_a_leaf;
    if (!parts.empty()
        && (parts.size() == max_exchange_parts || keys + more > max_keys)) {
      add_inquiry(question_kind::keys, {}, std::exchange(parts, {}));
      keys = 0;
    }
    parts.push_back({slot, s.depth, s.leaves, {}, {}});
    keys += more;
  }
  if (!parts.empty())
    add_inquiry(question_kind::keys, {}, std::move(parts));
}

void exchange::ask_versions() {
  std::vector<slot_part> parts;
  size_t keys = 0;
  auto ask = [&] {
    if (!parts.empty())
      add_inquiry(question_kind::versions, {}, std::exchange(parts, {}));
    keys = 0;
  };
  for (const auto& [slot, s] : cohort_) {
    if (s.failed)
      continue;
    auto fresh = true;
    for (const auto& row : s.keys) {
      if (keys == max_exchange_keys
          || (fresh && parts.size() == max_exchange_parts)) {
        ask();
        fresh = true;
      }
      if (fresh)
        parts.push_back({slot, s.depth, {}, {}, {}});
      fresh = false;
      auto& part = parts.back();
      auto leaf = leaf_of(row.first, s.depth);
      if (part.leaves.empty() || part.leaves.back() != leaf)
        part.leaves.push_back(leaf);
      part.keys.push_back(row.first);
      ++keys;
    }
  }
  ask();
}

void exchange::end_cohort() {
  for (const auto& [slot, s] : cohort_) {
    auto own_refused = s.refused[index_of(side::own)];
    auto refused = own_refused || s.refused[index_of(side::peer)];
    if (s.failed) {
      ++progress_.left;
    } else if (refused && !s.skipped) {
      // Another round would only be refused again.
      ++progress_.left;
      (own_refused ? checked_now_ : received_now_).push_back(slot);
    } else if (s.again) {
      again_.push_back(slot);
    } else {
      equal_now_.push_back(slot);
      if (s.purged)
        watermarks_.emplace_back(
          slot, std::max(s.watermarks_ms[0], s.watermarks_ms[1]));
    }
    if (round_ == 0)
      ++progress_.compared;
  }
  cohort_.clear();
}

void exchange::tell_equal() {
  if (equal_now_.empty() && received_now_.empty() && checked_now_.empty())
    return;
  std::sort(equal_now_.begin(), equal_now_.end());
  equal_.push_back({std::exchange(equal_now_, {}), round_began_ms_,
                    std::exchange(watermarks_, {}),
                    std::exchange(received_now_, {}),
                    std::exchange(checked_now_, {})});
}

void exchange::end_round(uint64_t now_ms) {
  ++round_;
  auto wanted = std::exchange(again_, {});
  if (wanted.empty()) {
    progress_.compared = progress_.slots;
    step_ = step::done;
    return;
  }
  std::sort(wanted.begin(), wanted.end());
  begin_round(std::move(wanted), now_ms);
}

} // namespace covey::core
