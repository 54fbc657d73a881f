// One executor for each partition of a keyspace, and the steps between them.

#pragma once

#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/changes/split_change.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/linearizable/partition_settings.hpp"
#include "covey/core/linearizable/splits/split_driver.hpp"
#include "covey/core/linearizable/transactions/part_resolver.hpp"
#include "covey/core/linearizable/transactions/transaction_driver.hpp"
#include "covey/tests/core/epochs.hpp"
#include "covey/tests/core/linearizable/executor_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <deque>

namespace covey::core::test {

/// Steps wait in a queue, so a test decides when each one runs or is lost.
class keyspace_fixture : public step_channel {
public:
  using line = executor_fixture::line;
  using outcome_slot = std::shared_ptr<std::optional<transaction_outcome>>;

  struct queued_step {
    part_address to;
    transaction_step step;
    std::function<void(step_outcome)> done;
  };

  explicit keyspace_fixture(bool is_ordered = false) {
    epoch first;
    first.id = {1, 1};
    first.cluster = "test";
    first.members.push_back(make_member("n1"));
    auto& x = first.keyspaces.emplace_back();
    x.name = "default";
    x.replication.total = 1;
    x.policy = conflict_policy::linearizable;
    x.hash_tags = x.layout.may_split = x.layout.has_transactions = true;
    x.layout.is_ordered = is_ordered;
    now = std::move(first);
    decide(found_keyspace{});
  }

  const keyspace& ks() const {
    return now.keyspaces.front();
  }
  /// Returns why the change is refused, or an empty string.
  std::string try_to_decide(const epoch_change& change) {
    auto made = make_next(now, change);
    if (!made.next)
      return made.error;
    now = std::move(*made.next);
    for (auto id : group_ids(ks())) {
      auto [i, is_new] = sides.try_emplace(id);
      auto& context = i->second.context;
      if (const auto* added = find_added_partition(ks(), id); is_new) {
        i->second.add_key_commands();
        context.hash_tags = true;
        context.era = added != nullptr ? added->era : ks().instance;
        context.initial_range.end = added != nullptr ? 0 : slot_count;
      }
      context.split = settings_of(ks(), id, now.id).split;
      context.feed = ks().feed;
      context.eviction = settings_of(ks(), id, now.id).eviction;
      context.eviction.limits = limits_alone(uint64_t{ks().quota.max_mb} << 20);
    }
    return {};
  }
  void decide(const epoch_change& change) {
    CAF_REQUIRE_EQUAL(try_to_decide(change), "");
  }
  /// Runs the pending split or merge, unless it has to wait.
  std::optional<end_split> drive() {
    split_driver driver{ks()};
    for (uint64_t ms = 0; ms < 10'000 && !driver.decision(); ms += 50)
      if (auto request = driver.next_request(ms)) {
        auto& side = sides.at(request->partition);
        auto result = side.run_batch({{1, request->partition},
                                      0,
                                      {1, ++side.batches},
                                      request->writes,
                                      {{{}, std::move(request->operation)}}});
        side.commit();
        if (result.status == operation_status::ok)
          driver.on_result(result.bytes, ms, 0);
        else
          driver.on_failure(result.status == operation_status::disk_full, ms);
      }
    return driver.decision();
  }
  void publish() {
    auto decision = drive().value_or(end_split{});
    CAF_REQUIRE(decision.what == end_split::outcome::publish);
    decide(decision);
    for (auto id : group_ids(ks()))
      do_chores(id);
  }
  void split_at(uint32_t slot) {
    decide(begin_split{"default", {}, slot});
    publish();
  }
  void split_after(const std::string& key) {
    decide(begin_split{"default", {}, {}, key});
    publish();
  }
  void merge(uint32_t source) {
    decide(begin_merge{"default", source});
    auto era = now.id.number;
    publish();
    decide(end_split{"default", era, end_split::outcome::retire});
  }

  executor_fixture& owner_of(std::string_view key) {
    return sides.at(partition_with_key(ks(), key).id);
  }
  operation_result run_on(const partition_range& to, const operation& x,
                          request_id id = {}) {
    auto& side = sides.at(to.id);
    auto request = side.batch_of(x, id);
    request.items.front().slot = static_cast<uint16_t>(to.slots.first);
    request.items.front().end_slot = static_cast<uint16_t>(to.slots.end);
    auto result = side.run_batch(request);
    side.commit();
    return result;
  }
  /// The command goes to the partition of its first argument, or else to the
  /// first partition.
  operation_result run_line(const line& x, request_id id = {}) {
    return run_on(x.size() > 1 ? partition_with_key(ks(), x[1])
                               : partition_around(ks(), 0),
                  command_list{command_mode::atomic, {}, {x}}, id);
  }
  reply call(const line& x) {
    auto result = run_line(x);
    CAF_REQUIRE(result.status == operation_status::ok);
    return decode_reply(result.bytes).value_or(reply{}).items.at(0);
  }
  void do_chores(uint32_t id) {
    auto& side = sides.at(id);
    for (int i = 0; i < 100; ++i) {
      side.leader->do_chores(side.context, 100);
      side.commit();
    }
  }
  void pass(uint64_t ms) {
    clock_ms += ms;
    for (auto& [id, side] : sides) {
      side.now_us += ms * 1000;
      side.context.now_ms += ms;
    }
  }

  outcome_slot begin(spanning_request x) {
    auto result = std::make_shared<std::optional<transaction_outcome>>();
    x.deadline_ms = clock_ms + 60'000;
    run_across_partitions(*this, std::move(x),
                          [result](transaction_outcome outcome) {
                            *result = std::move(outcome);
                          });
    return result;
  }
  outcome_slot begin(transaction x, request_id id = {}) {
    auto writes = x.writes();
    return begin({0, std::move(x), {}, id, writes});
  }
  /// A step that meets a lock goes to the end of the queue.
  void run_steps(size_t count = 1000) {
    for (; count > 0 && !queue.empty(); --count) {
      auto x = std::move(queue.front());
      queue.pop_front();
      auto result
        = run_on(ks().layout.is_ordered ? partition_with_key(ks(), x.to.key)
                                        : partition_around(ks(), x.to.slot),
                 x.step);
      if (auto reply = decode_step_reply(result.bytes);
          reply && result.status == operation_status::ok)
        x.done(std::move(*reply));
      else
        queue.push_back(std::move(x));
    }
  }
  operation_result result_of(const outcome_slot& x) {
    for (int i = 0; i < 10 && !*x; ++i) {
      for (auto& f : std::exchange(paused, {}))
        f();
      run_steps();
    }
    run_steps();
    return std::get<operation_result>(x->value_or(step_failure{}));
  }
  transaction_result transact(transaction x, request_id id = {}) {
    auto result = result_of(begin(std::move(x), id));
    CAF_REQUIRE(result.status == operation_status::ok);
    return decode_transaction_result(result.bytes)
      .value_or(transaction_result{});
  }
  /// Does what the leaders do without a gateway, after a few seconds.
  void recover() {
    part_resolver resolver{*this};
    pass(2000);
    for (auto& [id, side] : sides)
      do_chores(id);
    for (auto& [id, side] : sides)
      for (const auto& part : side.leader->overdue_parts())
        resolver.resolve(0, part);
    run_steps();
  }
  size_t count_rows(std::string_view prefix) const {
    size_t result = 0;
    for (const auto& [id, side] : sides)
      result += side.stored.count(prefix);
    return result;
  }

  const keyspace* find_keyspace(uint32_t) const override {
    return &ks();
  }
  uint64_t now_ms() const override {
    return clock_ms;
  }
  request_id new_attempt_id() override {
    return {1, ++attempts};
  }
  void send(uint32_t, const part_address& to, transaction_step x, uint64_t,
            std::function<void(step_outcome)> done) override {
    queue.push_back({to, std::move(x), std::move(done)});
  }
  void later(std::function<void()> f) override {
    paused.push_back(std::move(f));
  }

  epoch now;
  std::map<uint32_t, executor_fixture> sides;
  std::deque<queued_step> queue;
  std::vector<std::function<void()>> paused;
  uint64_t clock_ms = 0;
  uint64_t attempts = 0;
};

inline key_step get_step(std::string key) {
  return {key_step::kind::get, std::move(key)};
}

inline key_step put_step(std::string key, std::string value) {
  return {key_step::kind::put, std::move(key), std::move(value)};
}

inline key_step add_step(std::string key, int64_t amount) {
  return {key_step::kind::increment, std::move(key), {}, 0, 0, amount};
}

} // namespace covey::core::test
