#include "covey/core/linearizable/transactions/call_exchange.hpp"

#include "covey/core/base/planted.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// A run may also guess four replies for each one that is known.
constexpr uint64_t min_guesses = 64;
constexpr uint64_t guesses_per_answer = 4;
/// With locks, each run of a deterministic script gets further than the last.
constexpr size_t max_runs_without_progress = 16;

size_t common_calls(const encoded_calls& x, const encoded_calls& y) {
  return static_cast<size_t>(
    std::mismatch(x.begin(), x.end(), y.begin(), y.end()).first - x.begin());
}

bool begins_with(const encoded_calls& all, const encoded_calls& start) {
  return common_calls(all, start) == start.size();
}

} // namespace

call_exchange::call_exchange(command_list list, uint32_t slot, uint64_t seed,
                             raft::planted_bug planted)
  : list_(std::move(list)), slot_(slot), seed_(seed), planted_(planted) {}

std::vector<transaction_part> call_exchange::begin(const keyspace& ks,
                                                   bool holds_locks) {
  std::vector<uint32_t> first_slots;
  for (const auto& range : partition_ranges(ks))
    first_slots.push_back(range.slots.first);
  std::sort(first_slots.begin(), first_slots.end());
  if (first_slots != known_.first_slots) {
    shares_.assign(first_slots.size(), {});
    known_.answers.assign(first_slots.size(), {});
    known_.first_slots = std::move(first_slots);
    known_.leading = static_cast<uint32_t>(known_.partition_of(slot_));
  }
  holds_locks_ = holds_locks;
  has_met_change_ = false;
  answered_ = rounds_ = runs_without_progress_ = 0;
  failure_ = {};
  partitions_.clear();
  std::vector<bool> is_watched(shares_.size());
  for (const auto& x : list_.watched)
    is_watched[known_.partition_of(slot_of(x.key, true))] = true;
  // Keys that were computed from a contested one will probably differ. Locking
  // them first would only stop the transaction that needs them.
  auto begins_with_contested
    = holds_locks
      && std::any_of(shares_.begin(), shares_.end(),
                     std::mem_fn(&share::is_contested));
  is_leader_behind_ = true;
  std::vector<transaction_part> parts;
  for (size_t i = 0; i < shares_.size(); ++i) {
    auto& x = shares_[i];
    x = {{}, std::move(x.wanted), {}, x.is_contested};
    auto is_needed = is_leading(i) || !x.wanted.empty();
    if (is_watched[i] || (begins_with_contested ? x.is_contested : is_needed))
      prepare_run(i, parts);
  }
  return parts;
}

size_t call_exchange::prepare_run(size_t partition,
                                  std::vector<transaction_part>& parts) {
  auto& x = shares_[partition];
  command_list body{command_mode::atomic, {}, {}};
  // The first run of a part keeps the watched keys locked for the later ones.
  for (const auto& watched : list_.watched)
    if ((!x.part || !holds_locks_)
        && known_.partition_of(slot_of(watched.key, true)) == partition)
      body.watched.push_back(watched);
  if (!x.part) {
    x.part = parts.size();
    parts.push_back({{known_.first_slots[partition]}});
    partitions_.push_back(partition);
  }
  x.is_awaited = true;
  x.sent = x.wanted;
  for (const auto& line : x.sent)
    body.commands.push_back(
      decode_arguments(line).value_or(std::vector<std::string>{}));
  if (is_leading(partition)) {
    body.commands = list_.commands;
    is_leader_behind_ = false;
  }
  parts[*x.part].keys.clear();
  parts[*x.part].body = encode_operation(std::move(body));
  return *x.part;
}

replay_terms call_exchange::terms_of(size_t part) const {
  auto partition = partitions_[part];
  replay_terms result;
  result.random = seed_ + known_.first_slots[partition];
  result.date_ms = shares_[partition].date_ms;
  result.clock_doubt_ms = shares_[partition].clock_doubt_ms;
  result.waiter = list_.mode == command_mode::blocking ? list_.waiter : 0;
  if (!is_leading(partition))
    return result;
  result.known = known_;
  uint64_t answers = 0;
  for (const auto& x : known_.answers)
    answers += x.lines.size();
  result.known.max_guesses
    = std::min(max_guesses_, min_guesses + guesses_per_answer * answers);
  if (sends_sources_)
    result.sources = list_.sources;
  return result;
}

void call_exchange::take_calls(const step_reply& x) {
  auto calls = x.replay ? x.replay->calls : call_report{};
  calls.lines.resize(shares_.size());
  for (size_t i = 0; i < shares_.size(); ++i)
    shares_[i].wanted = std::move(calls.lines[i]);
  if (calls.unanswered != 0 && calls.answered <= answered_)
    ++runs_without_progress_;
  answered_ = calls.answered;
  unanswered_ = calls.unanswered;
  if (events_.empty()
      || !is_planted(planted_, raft::planted_bug::publish_guessed_run))
    events_ = x.result.events;
}

void call_exchange::take_replies(size_t partition, const operation_result& x) {
  if (x.status != operation_status::ok)
    return;
  auto& own = shares_[partition];
  auto replies = decode_reply(x.bytes).value_or(reply{});
  if (replies.items.size() != own.sent.size()) {
    own.failure = malformed_part().result;
    return;
  }
  answered_calls next{own.sent, {}};
  for (const auto& item : replies.items)
    next.replies.push_back(encode(item));
  auto& old = known_.answers[partition];
  auto same_lines = common_calls(old.lines, next.lines);
  auto has_changed = common_calls(old.replies, next.replies) < same_lines;
  // The first round may compare with the replies to an earlier attempt.
  has_met_change_ = has_met_change_ || (has_changed && rounds_ > 1);
  // A write that came before this lock may be later than the leading date.
  if (holds_locks_ && has_changed)
    shares_[known_.leading].date_ms = 0;
  is_leader_behind_
    = is_leader_behind_ || has_changed || same_lines < next.lines.size();
  old = std::move(next);
}

bool call_exchange::is_behind(size_t partition) const {
  const auto& x = shares_[partition];
  if (x.wanted == x.sent && x.failure.status == operation_status::ok)
    return false;
  if (is_planted(planted_, raft::planted_bug::keep_guessed_calls)
      && begins_with(x.sent, x.wanted))
    return false;
  // A run that has stopped early may yet make the calls that it has left out.
  return !is_leading(partition)
         && (unanswered_ == 0
             || !begins_with(known_.answers[partition].lines, x.wanted));
}

call_exchange::verdict call_exchange::fail(std::string text) {
  failure_
    = {operation_status::too_large, {}, std::move(text) + hash_tag_advice};
  return verdict::failed;
}

std::optional<call_exchange::verdict> call_exchange::judge_failure() {
  for (size_t i = 0; i < shares_.size(); ++i) {
    auto& x = shares_[i];
    auto status = x.failure.status;
    if (status == operation_status::ok
        || (is_leading(i) ? unanswered_ != 0 : x.sent != x.wanted))
      continue;
    if (status == operation_status::leaves_partition)
      return verdict::outdated;
    auto lacks_source = status == operation_status::lacks_source
                        && !list_.sources.empty()
                        && !std::exchange(sends_sources_, true);
    // A call that follows a guess may never be made.
    if (lacks_source || unanswered_ > 1) {
      if (!lacks_source)
        max_guesses_ = (unanswered_ - 1) / 2;
      is_leader_behind_ = true;
      return std::nullopt;
    }
    failure_ = x.failure;
    return verdict::failed;
  }
  return std::nullopt;
}

std::optional<call_exchange::verdict> call_exchange::judge() {
  auto is_stuck = runs_without_progress_ > max_runs_without_progress;
  if (!holds_locks_ && (has_met_change_ || is_stuck))
    return verdict::needs_locks;
  if (is_stuck)
    return fail("the script sends different commands to other partitions each "
                "time it runs on the same data, and was not applied");
  if (rounds_ > max_rounds)
    return fail("the operation needs more than "
                + std::to_string(max_rounds / 2)
                + " exchanges between partitions, and was not applied");
  if (auto result = is_leader_behind_ ? std::nullopt : judge_failure())
    return result;
  if (is_leader_behind_ || unanswered_ != 0)
    return std::nullopt;
  auto agrees = true;
  for (size_t i = 0; i < shares_.size(); ++i) {
    if (is_behind(i))
      agrees = false;
    else if (!holds_locks_ && shares_[i].has_effects)
      return verdict::needs_locks;
  }
  return agrees ? std::optional{verdict::agreed} : std::nullopt;
}

std::vector<size_t> call_exchange::drop_old_dates(bool has_waited) {
  std::vector<size_t> result;
  auto goes_on = is_leader_behind_ || unanswered_ != 0;
  for (size_t i = 0; i < shares_.size(); ++i)
    goes_on = goes_on || is_behind(i);
  for (auto i : partitions_) {
    auto& x = shares_[i];
    // The last part has taken its date after all waits.
    auto is_old = has_waited && i != partitions_.back() && x.has_effects;
    if (is_leading(i) ? !is_old && !goes_on : !is_old)
      continue;
    x.date_ms = 0;
    if (is_leading(i))
      is_leader_behind_ = true;
    else
      result.push_back(i);
  }
  return result;
}

call_exchange::next_round
call_exchange::revise(std::vector<transaction_part>& parts,
                      const std::vector<step_reply>& replies) {
  ++rounds_;
  auto has_waited = false;
  for (size_t part = 0; part < partitions_.size(); ++part) {
    auto partition = partitions_[part];
    auto& x = shares_[partition];
    if (!std::exchange(x.is_awaited, false))
      continue;
    const auto& last = replies[part];
    x.failure = last.result.status != operation_status::ok ? last.result
                                                           : operation_result{};
    x.has_effects = last.replay && last.replay->has_effects;
    if (last.replay) {
      x.date_ms = last.replay->date_ms;
      x.clock_doubt_ms = last.replay->clock_doubt_ms;
      x.is_contested = x.is_contested || last.replay->has_waited;
      has_waited = has_waited || last.replay->has_waited;
    }
    if (is_leading(partition))
      take_calls(last);
    else
      take_replies(partition, last.result);
  }
  next_round next;
  if (holds_locks_ && rounds_ == 1)
    for (auto i : drop_old_dates(has_waited))
      next.changed.push_back(prepare_run(i, parts));
  if (auto result = next.changed.empty() ? judge() : std::nullopt)
    return {*result};
  for (size_t i = 0; i < shares_.size() && !is_leader_behind_; ++i)
    if (!shares_[i].is_awaited && is_behind(i))
      next.changed.push_back(prepare_run(i, parts));
  if (is_leader_behind_ || next.changed.empty())
    next.changed.push_back(prepare_run(known_.leading, parts));
  return next;
}

combined_result
call_exchange::combine(const std::vector<step_reply>& replies) const {
  if (failure_.status != operation_status::ok)
    return {failure_};
  auto result = replies[shares_[known_.leading].part.value()].result;
  auto events = decode_events(events_).value_or(operation_events{});
  events.wakes.clear();
  for (const auto& x : replies) {
    result.version = std::max(result.version, x.result.version);
    // An attempt that finds nothing wakes no one, or two would wake each other.
    if (auto own = decode_events(x.result.events); own && events.blocks.empty())
      events.wakes.insert(events.wakes.end(), own->wakes.begin(),
                          own->wakes.end());
  }
  result.events = events.empty() ? std::string{} : encode(events);
  return {std::move(result), true};
}

} // namespace covey::core
