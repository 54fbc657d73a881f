#include "covey/core/linearizable/transactions/transaction_driver.hpp"

#include "covey/core/linearizable/transactions/call_exchange.hpp"
#include "covey/core/linearizable/transactions/part_renewer.hpp"
#include "covey/core/linearizable/transactions/part_resolver.hpp"

#include <algorithm>
#include <memory>
#include <set>

namespace covey::core {

namespace {

/// A read takes locks after this many rounds have met a change.
constexpr uint32_t max_unlocked_reads = 2;
/// After one such round, it takes them if it has used this share of its time.
constexpr uint64_t slow_read_percent = 10;
/// The home's timeout doubles for each attempt that it has aborted, because
/// renewals may be delayed.
constexpr uint32_t max_timeout_doublings = 3;
/// The keys of a script may differ in each attempt. After this many conflicts
/// it locks whole partitions, so that it cannot starve.
constexpr uint32_t max_conflicts_on_keys = 3;
/// With the time of one step, it leaves time to say that nothing was written.
constexpr uint64_t decision_margin_ms = 200;
/// After a lock is granted, its reply and a round of prepares take up to four
/// round trips, and this long for their syncs.
constexpr uint64_t after_lock_ms = 100;
/// Of the results of one part, and of all parts together.
constexpr uint64_t max_part_result_bytes = 16 << 20;
constexpr uint64_t max_gathered_bytes = 256 << 20;
/// What the results of all parts may have that the combined reply lacks.
constexpr uint64_t max_part_header_bytes = 1 << 20;

class transaction_driver
  : public std::enable_shared_from_this<transaction_driver> {
public:
  transaction_driver(step_channel& channel, spanning_request x,
                     std::function<void(transaction_outcome)> done,
                     raft::planted_bug planted)
    : channel_(channel), request_(std::move(x)), done_(std::move(done)),
      planted_(planted), began_ms_(channel.now_ms()) {
    auto left_ms
      = request_.deadline_ms - std::min(request_.deadline_ms, channel.now_ms());
    auto margin_ms = decision_margin_ms + 2 * uint64_t{channel.round_trip_ms()};
    give_up_ms_ = request_.deadline_ms - std::min(margin_ms, left_ms / 4);
    auto rest_ms = after_lock_ms + 4 * uint64_t{channel.round_trip_ms()};
    limits_waits_ = !std::holds_alternative<pin_request>(request_.body);
    last_lock_ms_
      = give_up_ms_ - (limits_waits_ ? std::min(rest_ms, left_ms / 2) : 0);
    if (request_.leading_slot && request_.call_keys.empty())
      open_exchange();
  }

  void begin_attempt() {
    const auto* ks = channel_.find_keyspace(request_.keyspace);
    if (ks == nullptr)
      return done_(
        operation_result{operation_status::invalid,
                         {},
                         "the keyspace has been emptied or removed; retry"});
    // Only an attempt that has tried to lock has been refused for its age.
    if (attempt_
        && channel_.now_ms()
             >= (prepared_end_ != 0 ? last_lock_ms_ : give_up_ms_))
      return done_(operation_result{operation_status::locked, {}, {}});
    if (!attempt_ || !is_planted(planted_, raft::planted_bug::reuse_attempt_id))
      attempt_ = channel_.new_attempt_id();
    if (exchange_)
      return begin_exchange(*ks);
    parts_ = divide(request_, *ks);
    replies_.assign(parts_.size(), {});
    const auto* pin = std::get_if<pin_request>(&request_.body);
    const auto* list = std::get_if<command_list>(&request_.body);
    if (pin != nullptr && pin->action != snapshot_action::pin_all)
      send_round(kind::use_pin, 0, parts_.size(),
                 &transaction_driver::end_reads);
    // A backup locks nothing while a partition does not respond.
    else if (pin != nullptr && !std::exchange(has_probed_, true))
      send_round(kind::check, 0, parts_.size(),
                 &transaction_driver::begin_attempt);
    else if (list != nullptr && list->mode == command_mode::watch)
      send_round(kind::check, 0, parts_.size(), &transaction_driver::end_reads);
    else if (list != nullptr && request_.writes && !list->watched.empty()
             && channel_.round_trip_ms() < raft::distant_round_trip_ms
             && !std::exchange(has_probed_, true))
      probe_watches(*list, *ks);
    else if (!request_.writes && take_unlocked_read())
      send_round(kind::read, 0, parts_.size(),
                 &transaction_driver::check_reads);
    else
      prepare_home();
  }

private:
  using kind = transaction_step::kind;
  using continuation = void (transaction_driver::*)();

  void open_exchange() {
    exchange_.emplace(std::get<command_list>(request_.body),
                      request_.leading_slot.value_or(0),
                      channel_.new_attempt_id().low, planted_);
    unlocked_reads_ = 0;
  }

  /// A trial finds the parts without locks, and suffices if nothing is written.
  void begin_exchange(const keyspace& ks) {
    auto is_trial = take_unlocked_read();
    is_revising_ = false;
    parts_ = exchange_->begin(ks, !is_trial);
    replies_.assign(parts_.size(), {});
    if (is_trial)
      send_round(kind::read, 0, parts_.size(), &transaction_driver::revise);
    else
      prepare_home();
  }

  /// Runs the parts of the exchange that do not agree yet.
  void revise() {
    using verdict = call_exchange::verdict;
    auto holds_locks = prepared_end_ != 0;
    auto next = exchange_->revise(parts_, replies_);
    if (next.what == verdict::outdated)
      return restart();
    if (next.what == verdict::needs_locks) {
      unlocked_reads_ = max_unlocked_reads;
      return begin_attempt();
    }
    if (next.what != verdict::runs_again)
      return holds_locks                    ? decide()
             : next.what == verdict::agreed ? check_reads()
                                            : end_reads();
    is_revising_ = true;
    gathered_bytes_ = 0;
    auto old_parts = replies_.size();
    replies_.resize(parts_.size());
    prepared_end_ = holds_locks ? parts_.size() : 0;
    for (auto i : next.changed) {
      auto step = step_with_body(holds_locks ? kind::prepare : kind::read, i);
      step.may_wait = false;
      step.replay.value().replaces = i < old_parts;
      step.body = std::move(parts_[i].body);
      send_step(i, std::move(step), &transaction_driver::revise);
    }
  }

  combined_result combine_replies() const {
    return exchange_ ? exchange_->combine(replies_)
                     : combine(request_, parts_, replies_);
  }

  transaction_step step_for(kind what, size_t i) const {
    transaction_step step{
      what, {{attempt_, static_cast<uint32_t>(i)}, parts_[i].address}};
    if (what == kind::prepare)
      step.part.home = parts_.front().address;
    return step;
  }

  /// Only the last part of a round may wait, because no later part holds locks.
  /// A backup waits everywhere: transactions that hold locks never wait for it.
  bool may_wait(size_t i) const {
    return i + 1 >= prepared_end_
           || std::holds_alternative<pin_request>(request_.body);
  }

  /// The first attempt is always without locks. If waiting alone made a read
  /// take locks, readers could keep each other waiting without any writer.
  bool take_unlocked_read() {
    auto is_slow = 100 * (channel_.now_ms() - began_ms_)
                   > slow_read_percent * (give_up_ms_ - began_ms_);
    return unlocked_reads_++ < (is_slow ? 1 : max_unlocked_reads);
  }

  void send_step(size_t i, transaction_step step, continuation then) {
    ++open_steps_;
    channel_.send(request_.keyspace, parts_[i].address, std::move(step),
                  give_up_ms_,
                  [self = shared_from_this(), i, then](step_outcome x) {
                    self->take(i, std::move(x), then);
                  });
  }

  /// All but the keys and the body of such a step.
  transaction_step step_with_body(kind what, size_t i) {
    auto step = step_for(what, i);
    step.may_wait = may_wait(i) && !request_.yields;
    step.patience_ms = channel_.timeouts().abort_ms()
                       << std::min(aborted_attempts_, max_timeout_doublings);
    step.age_ms = channel_.now_ms() - began_ms_;
    if (what == kind::prepare && limits_waits_)
      step.max_wait_ms
        = last_lock_ms_ - std::min(last_lock_ms_, channel_.now_ms());
    // The home waits for one release at most.
    if (what == kind::prepare && request_.yields)
      step.max_wait_ms = 0;
    step.request = i == 0 ? request_.request : request_id{};
    step.range = parts_[i].range;
    step.max_result_bytes = std::min(
      max_part_result_bytes,
      std::max<uint64_t>(max_gathered_bytes / parts_.size(), 1 << 20));
    if (exchange_ && what != kind::check) {
      step.max_wait_ms = step.max_wait_ms.value_or(UINT64_MAX);
      step.replay = exchange_->terms_of(i);
      step.replay->locks_all = conflicts_ >= max_conflicts_on_keys;
    }
    if (what == kind::prepare)
      renewer_->add(i, parts_[i].address);
    return step;
  }

  /// Sends the bodies of the parts from `first` to `end`. `then` is called once
  /// all have an outcome, unless the attempt has ended.
  void send_round(kind what, size_t first, size_t end, continuation then) {
    gathered_bytes_ = first == 0 ? 0 : gathered_bytes_;
    prepared_end_ = what == kind::prepare ? end : 0;
    for (auto i = first; i < end; ++i) {
      auto step = step_with_body(what, i);
      // After a conflict in this round, the part may have to prepare again.
      if (!may_wait(first)) {
        step.keys = parts_[i].keys;
        step.body = parts_[i].body;
      } else {
        step.keys = std::move(parts_[i].keys);
        step.body = std::move(parts_[i].body);
      }
      send_step(i, std::move(step), then);
    }
  }

  /// Drops the results beyond the limit of the whole reply as they arrive.
  step_reply within_limit(step_reply x) {
    const operation_limits limits;
    gathered_bytes_ += x.result.bytes.size();
    if (x.what != step_reply::kind::done || x.fails_watch()
        || gathered_bytes_ <= limits.bytes_returned + max_part_header_bytes)
      return x;
    return {x.what,
            {operation_status::too_large, {}, reply_too_large_text(limits)}};
  }

  void take(size_t i, step_outcome x, continuation then) {
    if (auto* received = std::get_if<step_reply>(&x))
      replies_[i] = within_limit(std::move(*received));
    else
      failure_ = std::get<step_failure>(std::move(x));
    if (--open_steps_ > 0)
      return;
    // A prepare takes no effect by itself.
    if (failure_)
      return fail(std::move(*failure_), false);
    if (replies_.front().what == step_reply::kind::known)
      return done_(std::move(replies_.front().result));
    // The check after a read has its own tokens, which are not the client's.
    if (std::holds_alternative<command_list>(request_.body)
        && then != &transaction_driver::end_check
        && std::any_of(replies_.begin(), replies_.end(),
                       std::mem_fn(&step_reply::fails_watch))) {
      abort_parts(0);
      return done_(operation_result{operation_status::ok, {}, encode(reply{})});
    }
    auto leaves_partition = [](const step_reply& y) {
      return y.result.status == operation_status::leaves_partition;
    };
    if (exchange_ || !request_.leading_slot
        || std::none_of(replies_.begin(), replies_.end(), leaves_partition))
      return end_round(then);
    abort_parts(0);
    prepared_end_ = 0;
    open_exchange();
    begin_attempt();
  }

  void end_round(continuation then) {
    std::optional<size_t> first_conflict;
    // Waiting does not help such a part, as when its range has changed.
    auto must_restart = is_revising_;
    for (size_t i = 0; i < replies_.size(); ++i)
      if (replies_[i].what != step_reply::kind::done) {
        first_conflict = first_conflict.value_or(i);
        must_restart = must_restart || may_wait(i);
        if (exchange_)
          exchange_->note_conflict(i);
      }
    if (!first_conflict)
      return (this->*then)();
    if (request_.yields) {
      abort_parts(0);
      return done_(operation_result{operation_status::locked, {}, {}});
    }
    if (!must_restart
        && !is_planted(planted_, raft::planted_bug::reuse_attempt_id))
      return wait_at(*first_conflict);
    conflicts_ += is_revising_ && prepared_end_ != 0 ? 1 : 0;
    restart();
  }

  void restart() {
    abort_parts(0);
    channel_.later([self = shared_from_this()] {
      self->begin_attempt();
    });
  }

  /// Keeps the earlier parts, releases the later ones, and waits for the locks
  /// of `first`. The round includes the releases, since a late one would drop
  /// the next intent of its part.
  void wait_at(size_t first) {
    for (auto i = first; i < prepared_end_; ++i) {
      if (std::exchange(replies_[i], {}).what != step_reply::kind::done)
        contested_.insert(i);
      else
        send_step(i, step_for(kind::finish, i),
                  &transaction_driver::continue_prepare);
    }
    gathered_bytes_ = 0;
    for (size_t i = 0; i < first; ++i)
      gathered_bytes_ += replies_[i].result.bytes.size();
    send_round(kind::prepare, first, first + 1,
               &transaction_driver::continue_prepare);
  }

  void abort_parts(size_t first) {
    auto renewer = std::exchange(renewer_, nullptr);
    for (auto i = first; i < prepared_end_; ++i)
      finish_part(channel_, request_.keyspace, step_for(kind::finish, i).part,
                  false, renewer);
  }

  /// Under contention most watches fail, and must not hold locks meanwhile.
  /// Between distant members, this round would cost more than it saves.
  void probe_watches(const command_list& x, const keyspace& ks) {
    parts_
      = divide({request_.keyspace, command_list{x.mode, x.watched, {}}}, ks);
    replies_.assign(parts_.size(), {});
    send_round(kind::check, 0, parts_.size(),
               &transaction_driver::begin_attempt);
  }

  void end_reads() {
    done_(combine_replies().result);
  }

  /// If no key has changed since its read, all were as read in between.
  void check_reads() {
    auto has_failed
      = std::any_of(replies_.begin(), replies_.end(), [](const auto& x) {
          return x.result.status != operation_status::ok;
        });
    result_ = combine_replies();
    if (has_failed || is_planted(planted_, raft::planted_bug::skip_read_check))
      return done_(std::move(result_.result));
    for (size_t i = 0; i < parts_.size(); ++i) {
      parts_[i].keys.clear();
      for (const auto& x : replies_[i].tokens)
        parts_[i].keys.push_back(x.key);
      parts_[i].body = encode_operation(
        command_list{command_mode::atomic, std::move(replies_[i].tokens), {}});
    }
    send_round(kind::check, 0, parts_.size(), &transaction_driver::end_check);
  }

  void end_check() {
    auto unchanged = encode(reply::array());
    if (std::all_of(replies_.begin(), replies_.end(), [&](const auto& x) {
          return x.result.status == operation_status::ok
                 && x.result.bytes == unchanged;
        }))
      return done_(std::move(result_.result));
    begin_attempt();
  }

  void prepare_home() {
    renewer_
      = std::make_shared<part_renewer>(channel_, request_.keyspace, attempt_);
    contested_.clear();
    send_round(kind::prepare, 0, 1, &transaction_driver::continue_prepare);
  }

  void continue_prepare() {
    if (prepared_end_ == parts_.size())
      return exchange_ ? revise() : decide();
    auto last = contested_.lower_bound(prepared_end_);
    send_round(kind::prepare, prepared_end_,
               last != contested_.end() ? *last + 1 : parts_.size(),
               &transaction_driver::continue_prepare);
  }

  void decide() {
    result_ = combine_replies();
    replies_.clear();
    auto step = step_for(kind::decide, 0);
    step.commits = result_.commits && request_.writes;
    for (size_t i = 1; step.commits && i < parts_.size(); ++i)
      step.part.others.push_back(parts_[i].address);
    // A retry can succeed once there is room, or another backup has ended.
    auto may_retry = lacks_room(result_.result.status)
                     || (!result_.commits
                         && std::holds_alternative<pin_request>(request_.body));
    if (request_.request && !may_retry) {
      step.request = request_.request;
      byte_writer out{step.body};
      write_result(out, result_.result);
    }
    auto record = step.part;
    // It is sent once: a missing record could also mean that all parts are
    // done.
    channel_.send(request_.keyspace, record.own, std::move(step),
                  request_.deadline_ms,
                  [self = shared_from_this(), record](step_outcome x) {
                    self->end_attempt(record, std::move(x));
                  });
  }

  void fail(step_failure x, bool may_commit) {
    if (x.maybe_written && !may_commit)
      x = {errc::unavailable, false,
           x.text + "; the transaction was not applied"};
    if (!x.maybe_written)
      abort_parts(0);
    done_(std::move(x));
  }

  void end_attempt(const part_header& record, step_outcome x) {
    if (auto* failure = std::get_if<step_failure>(&x))
      return fail(std::move(*failure), request_.writes);
    auto is_decided
      = std::get<step_reply>(x).what == step_reply::kind::committed;
    if (is_decided && !record.others.empty())
      commit_parts(channel_, request_.keyspace, record, renewer_);
    else
      abort_parts(1);
    if (is_decided)
      return done_(std::move(result_.result));
    ++aborted_attempts_;
    begin_attempt();
  }

  step_channel& channel_;
  spanning_request request_;
  std::function<void(transaction_outcome)> done_;
  raft::planted_bug planted_;
  uint64_t began_ms_;
  uint64_t give_up_ms_ = 0;
  /// A lock that came later would only delay the transactions that can finish.
  uint64_t last_lock_ms_ = 0;
  bool limits_waits_ = false;
  uint32_t aborted_attempts_ = 0;
  uint32_t unlocked_reads_ = 0;
  bool has_probed_ = false;
  /// Set if the parts are not known in advance.
  std::optional<call_exchange> exchange_;
  uint32_t conflicts_ = 0;
  // These belong to the current attempt.
  request_id attempt_;
  std::vector<transaction_part> parts_;
  std::vector<step_reply> replies_;
  /// The parts before this one were asked to prepare.
  size_t prepared_end_ = 0;
  size_t open_steps_ = 0;
  /// Parts run in any order, so none may wait for a lock.
  bool is_revising_ = false;
  uint64_t gathered_bytes_ = 0;
  /// The parts that have met a lock. Each ends a round, so that it may wait.
  std::set<size_t> contested_;
  /// The steps that finish the attempt keep it, too.
  std::shared_ptr<part_renewer> renewer_;
  std::optional<step_failure> failure_;
  combined_result result_;
};

} // namespace

void run_across_partitions(step_channel& channel, spanning_request x,
                           std::function<void(transaction_outcome)> done,
                           raft::planted_bug planted) {
  if (auto error = check_and_expand(x))
    return done(std::move(*error));
  std::make_shared<transaction_driver>(channel, std::move(x), std::move(done),
                                       planted)
    ->begin_attempt();
}

} // namespace covey::core
