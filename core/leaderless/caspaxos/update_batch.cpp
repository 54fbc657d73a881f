#include "covey/core/leaderless/caspaxos/update_batch.hpp"

#include "covey/core/leaderless/repair/purge.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

reply overwrite(value_state& state, const value_state& written) {
  if (written.value)
    state.set(*written.value, written.expires_at_ms);
  else
    state.remove();
  return reply::ok();
}

} // namespace

update_batch::update_batch(record base, const update_context& context)
  : base_(std::move(base)), context_(context), history_(lineage_of(base_)) {
  for (const auto& s : base_.siblings)
    live_values_ += is_live(s) ? 1 : 0;
}

bool update_batch::is_live(const sibling& s) const {
  return !is_dead(s, context_.expired_ms, context_.emptied_us);
}

bool update_batch::adds_data() const {
  if (!changed_ || !state_.value)
    return false;
  std::string_view value = *state_.value;
  return std::none_of(
    base_.siblings.begin(), base_.siblings.end(), [&](const sibling& s) {
      return is_live(s) && (s.value.size() > value.size() || s.value == value);
    });
}

void update_batch::load(bool latest_only) {
  if (changed_ || std::exchange(loaded_, latest_only) == latest_only)
    return;
  const auto* found = latest_sibling(base_);
  if (!latest_only)
    for (const auto& s : base_.siblings)
      if (is_live(s) && (!is_live(*found) || s.stamp > found->stamp))
        found = &s;
  state_ = {};
  if (found != nullptr && is_live(*found)) {
    state_.value.emplace(found->value);
    state_.expires_at_ms = found->expires_at_ms;
  } else if (found != nullptr) {
    hides_value_ = !found->tombstone || live_values_ > 0;
  }
}

std::optional<update_result> update_batch::skip(const update_command& command,
                                                bool seen_elsewhere) const {
  auto done = [&command](std::string answer) {
    return update_result{command.ticket, update_outcome::done,
                         std::move(answer), nullptr};
  };
  if (command.kind == update_kind::read
      || (command.kind == update_kind::plain_write
          && history_.origin >= command.write_stamp))
    return done({});
  const auto* receipt = history_.find_receipt(command.request);
  if (receipt != nullptr && !receipt->reply.empty())
    return done(receipt->reply);
  if (receipt != nullptr || command.retried || seen_elsewhere
      || find_executed(base_, command.request))
    return update_result{command.ticket, update_outcome::unknown, {}, nullptr};
  const auto& expected = command.body->expected_version;
  if (expected
      && (changed_
          || *expected != key_version(base_, state_.value.has_value())))
    return done(encode(reply{}));
  return std::nullopt;
}

bool update_batch::run(const update_command& command) {
  command_context context;
  context.now_ms = context_.now_ms;
  context.clock_doubt_ms
    = context_.now_ms - std::min(context_.now_ms, context_.expired_ms);
  context.max_value_bytes = context_.max_value_bytes;
  context.random = command.random + replies_.size() * 0x9e3779b97f4a7c15;
  value_state next;
  next.value = state_.value;
  next.expires_at_ms = state_.expires_at_ms;
  auto answer = command.kind == update_kind::plain_write
                  ? overwrite(next, command.body->written)
                  : context_.procedures->call_on_value(
                    {command.body->steps[replies_.size()], next, context});
  auto bytes = approximate_size(answer);
  auto fail = [this](reply error) {
    replies_.push_back(std::move(error));
    return false;
  };
  if (next.exceeded_limit)
    return fail(std::move(answer));
  if (next.changed && next.value
      && next.value->size() > context_.max_value_bytes)
    return fail(reply::error("ERR the value would be too large: split it, or "
                             "raise limits.value-bytes"));
  if (command_bytes_ + bytes > command.body->max_reply_bytes)
    return fail(reply::error("ERR the replies would be too large, so the "
                             "operation was not applied; request less data at "
                             "a time"));
  command_bytes_ += bytes;
  replies_.push_back(std::move(answer));
  if (!next.changed)
    return true;
  if (next.value && next.expires_at_ms == 0 && !next.keeps_expiry)
    next.expires_at_ms = command.default_expiry_ms;
  if (!before_command_)
    before_command_ = std::move(state_);
  state_ = std::move(next);
  return true;
}

void update_batch::roll_back(const update_command& command) {
  if (auto before = std::exchange(before_command_, std::nullopt))
    state_ = std::move(*before);
  results_.push_back(
    {command.ticket, update_outcome::done, encode(replies_.back()), nullptr});
  replies_.clear();
  command_bytes_ = 0;
}

bool update_batch::step(const update_command& command, bool seen_elsewhere) {
  if (replies_.empty()) {
    if (command.kind != update_kind::read)
      load(command.latest_only);
    if (auto result = skip(command, seen_elsewhere)) {
      results_.push_back(std::move(*result));
      return true;
    }
  }
  auto began_us = context_.now_us ? context_.now_us() : 0;
  auto is_undone = !run(command) && !command.body->is_pipeline;
  command_us_ += context_.now_us ? context_.now_us() - began_us : 0;
  if (!is_undone && replies_.size() < command.body->steps.size())
    return false;
  auto calls = command.body->is_pipeline ? replies_.size() : 1;
  if (is_undone)
    roll_back(command);
  else
    finish(command);
  results_.back().execution_ns = std::exchange(command_us_, 0) * 1000 / calls;
  return true;
}

void update_batch::finish(const update_command& command) {
  auto replies = std::exchange(replies_, {});
  reply_bytes_ += std::exchange(command_bytes_, 0);
  auto wrote = std::exchange(before_command_, std::nullopt).has_value();
  auto& result = results_.emplace_back();
  result.ticket = command.ticket;
  if (wrote && !changed_ && live_values_ > 1 && !command.latest_only) {
    result.outcome = update_outcome::has_siblings;
    loaded_.reset();
    return;
  }
  result.reply = command.kind == update_kind::transaction
                   ? encode(reply::array(std::move(replies)))
                   : encode(replies.front());
  changed_ = changed_ || wrote;
  if (wrote && command.request) {
    auto fits = result.reply.size() <= lineage::max_receipt_bytes;
    history_.receipts.push_back({command.request, fits ? result.reply : ""});
    requests_.push_back(command.request);
  }
}

std::string update_batch::propose(uint64_t executor, uint64_t ballot,
                                  conflict_policy policy) {
  auto next = base_;
  write w;
  w.fresh.id = {update_incarnation, ballot};
  w.fresh.stamp = ballot;
  w.fresh.tombstone = true;
  const auto* latest = latest_sibling(base_);
  if (changed_ || hides_value_) {
    w.seen = base_.seen;
    if (changed_ && state_.value) {
      w.fresh.tombstone = false;
      w.fresh.value = *state_.value;
      w.fresh.expires_at_ms = state_.expires_at_ms;
    }
  } else if (latest != nullptr) {
    // Nothing has changed, so the other siblings stay. The new dot covers every
    // earlier update, so such a sibling needs another dot.
    w.seen.add(latest->id);
    for (auto& s : next.siblings)
      if (s.id.inc == update_incarnation && s.id != latest->id) {
        s.id = {carried_incarnation, ballot};
        next.seen.add(s.id);
      }
    std::sort(next.siblings.begin(), next.siblings.end(),
              [](const sibling& x, const sibling& y) {
                return x.id < y.id;
              });
    if (is_live(*latest)) {
      w.fresh.tombstone = false;
      w.fresh.value = latest->value;
      w.fresh.expires_at_ms = latest->expires_at_ms;
    }
  }
  if (changed_)
    history_.add_change(executor, ballot);
  auto& receipts = history_.receipts;
  auto kept = std::max(lineage::kept_receipts, requests_.size());
  if (changed_ && receipts.size() > kept)
    receipts.erase(receipts.begin(),
                   receipts.end() - static_cast<ptrdiff_t>(kept));
  auto encoded_history = encode(history_);
  w.fresh.lineage = encoded_history;
  apply(next, w, policy);
  std::string result;
  encode(next, result);
  return result;
}

} // namespace covey::core
