#include "covey/actors/ports/view_reads.hpp"

#include "covey/core/base/hash.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

/// Beyond this, reads go to the leader, whose replies count in the budgets.
constexpr size_t max_held_bytes = 2 << 20;
/// The replies of a group are delivered in one step.
constexpr size_t max_group_calls = 256;
constexpr size_t max_group_bytes = 64 << 10;
constexpr int max_skipped_lanes = 63;
/// A slower series goes to the leader, which runs it in slices.
constexpr uint64_t max_series_us = 2000;
constexpr uint32_t series_per_timing = 32;

bool is_plain_call(const pending_call& x) {
  return !x.writes() && !x.needs_executor && !x.may_be_stale
         && x.messages == call_messages::none && x.procedure->on_rows;
}

} // namespace

bool view_reads::take_view(const core::partition_id& id) {
  auto& views = node_.views->by_worker[core::worker_of(id, node_.workers)];
  auto version = views.version();
  if (view_.terms != nullptr && id == partition_ && version == version_)
    return true;
  view_ = views.find(id);
  partition_ = id;
  version_ = version;
  if (view_.terms == nullptr)
    return false;
  if (view_.terms != adopted_) {
    adopted_ = view_.terms;
    executor_.adopt(adopted_->basis, adopted_->space);
  }
  return true;
}

view_reads::reply_group& view_reads::group_for(const pending_call& first,
                                               uint32_t partition) {
  auto held
    = std::find_if(open_.begin(), open_.end(), [this](const held_replies& x) {
        return x.terms == view_.terms;
      });
  if (held == open_.end())
    held = open_.insert(
      held, {{first.scope.keyspace, {}}, partition, view_.terms, {}});
  auto& groups = held->groups;
  if (groups.empty() || groups.back().calls >= max_group_calls
      || groups.back().replies.size() >= max_group_bytes)
    groups.emplace_back();
  return groups.back();
}

bool view_reads::run(call_lane& from, reply_group& to) {
  auto date_ms = node_.date_ms();
  if (!date_ms)
    return false;
  auto is_timed = untimed_series_++ % series_per_timing == 0;
  auto began_us = is_timed ? node_.now_us() : 0;
  auto start = to.replies.size();
  size_t calls = 0;
  executor_.begin(*view_.rows, *date_ms, host_.random());
  uint64_t deadline_us = 0;
  auto is_slow = false;
  for (const auto* x = from.calls.first(); x != nullptr && !is_slow;
       x = x->next, ++calls) {
    // The work of a call that only names a key shows in the rows that it reads.
    auto may_be_slow = x->arguments.size() > 2 || executor_.was_long();
    if (may_be_slow && deadline_us == 0)
      deadline_us = node_.now_us() + max_series_us;
    if (!executor_.run(*x->procedure, x->arguments, to.replies))
      break;
    is_slow = may_be_slow && node_.now_us() > deadline_us;
  }
  auto has_run = executor_.end() && !is_slow;
  if (const auto& usage = view_.terms->usage; usage && !executor_.usage.empty())
    usage->lock()->add(executor_.usage);
  if (is_slow || executor_.was_long())
    host_.slicer().note_long_step();
  if (!has_run) {
    to.replies.resize(start);
    return false;
  }
  if (is_timed)
    call_ns_ = (node_.now_us() - began_us) * 1000 / calls + 1;
  from.sent = calls;
  from.omits_sources = false;
  to.lanes.push_back(from);
  to.calls += calls;
  to.execution_ns += calls * call_ns_;
  held_bytes_ += to.replies.size() - start;
  return true;
}

bool view_reads::read(call_lane& from) {
  if (std::exchange(from.needs_executor, false) || node_.views == nullptr
      || held_bytes_ >= max_held_bytes)
    return false;
  const auto& first = *from.calls.first();
  for (const auto* x = &first; x != nullptr; x = x->next)
    if (!is_plain_call(*x))
      return false;
  auto partition = static_cast<uint32_t>(from.target >> 1);
  auto& [penalty, skips]
    = misses_[core::hash64(first.procedure->name,
                           uint64_t{first.scope.keyspace} + partition)
              % misses_.size()];
  if (skips > 0) {
    --skips;
    return false;
  }
  const auto* ks = host_.view().find_keyspace(first.scope.keyspace);
  auto has_run = ks != nullptr && !ks->removed && !ks->is_closing()
                 && take_view({ks->instance, partition})
                 && run(from, group_for(first, partition));
  skips = has_run ? 0 : penalty;
  penalty = static_cast<uint8_t>(
    has_run ? 0 : std::min(2 * penalty + 1, max_skipped_lanes));
  return has_run;
}

void view_reads::release(held_replies& x, bool is_confirmed) {
  for (auto& group : x.groups) {
    held_bytes_ -= group.replies.size();
    if (group.calls == 0)
      continue;
    if (!is_confirmed) {
      call_pipeline::repeat(*group.lanes.first());
      continue;
    }
    client_answer answer;
    answer.reply = core::encode_array(group.calls, group.replies);
    answer.execution.set_usual(group.execution_ns / group.calls);
    call_pipeline::complete(host_, *group.lanes.first(), answer);
  }
}

void view_reads::flush() {
  view_ = {};
  if (open_.empty())
    return;
  for (auto& x : std::exchange(open_, {})) {
    if (!x.terms->needs_round || x.groups.front().calls == 0) {
      release(x, true);
      continue;
    }
    leader_check check;
    check.partition = x.partition;
    check.leadership = x.terms->leadership;
    auto op = x.scope.operation({}, std::move(check));
    host_.ask(std::move(op),
              [this, held = std::move(x)](const client_answer& a) mutable {
                release(held, a.code == errc::none
                                && a.version == held.terms->leadership);
              });
  }
}

} // namespace covey
