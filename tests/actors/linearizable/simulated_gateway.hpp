// Routes the requests of one simulated node, and drives its transactions.

#pragma once

#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/linearizable/batch_router.hpp"
#include "covey/core/linearizable/transactions/part_resolver.hpp"
#include "covey/core/linearizable/transactions/transaction_driver.hpp"

namespace covey::test {

/// Does what `partition_clients` and `step_sender` do on a real node. It lasts
/// for one run of the node, and no callback is called after that. There is one
/// keyspace, so its ID is ignored.
class simulated_gateway final : public core::step_channel {
public:
  using callback = std::function<void(core::routed_completion)>;
  using outcome_callback = std::function<void(core::transaction_outcome)>;

  struct node_hooks {
    /// As the node's own view has it.
    std::function<const core::keyspace&()> keyspace;
    std::function<uint64_t()> now_ms;
    std::function<uint64_t()> random;
    std::function<void(const core::partition_id&, core::routed_request)> submit;
  };

  struct destination {
    /// The key counts in an ordered keyspace, and otherwise the slot.
    core::part_address address;
    /// The key is the end of a reverse scan.
    bool is_before = false;
    /// The partition must have the range that this node knows.
    bool is_exact = false;
  };

  simulated_gateway(node_hooks node, core::raft::planted_bug planted)
    : node_(std::move(node)), planted_(planted) {}

  const core::keyspace* find_keyspace(uint32_t) const override {
    return &node_.keyspace();
  }
  uint64_t now_ms() const override {
    return node_.now_ms();
  }
  uint32_t round_trip_ms() const override {
    return round_trip_ms_;
  }
  core::request_id new_attempt_id() override {
    return {node_.random() | 1, node_.random()};
  }
  void send(uint32_t, const core::part_address& to, core::transaction_step x,
            uint64_t deadline_ms,
            std::function<void(core::step_outcome)> done) override {
    auto writes = x.writes();
    route({to},
          {0, writes, deadline_ms, {{}, encode_operation(std::move(x))}, true},
          [done = std::move(done)](const core::routed_completion& y) {
            if (y.what != core::routed_completion::kind::done
                || y.result.status != core::operation_status::ok)
              return done(core::step_failure{errc::timed_out, y.maybe_written});
            auto reply = core::decode_step_reply(y.result.bytes.view());
            COVEY_CHECK(reply.has_value());
            done(std::move(reply).value_or(core::step_reply{}));
          });
  }
  void later(std::function<void()> f) override {
    later_.push_back(std::move(f));
  }

  /// Returns the ticket whose completion goes to `done`.
  uint64_t expect(callback done) {
    waiting_.emplace(++last_ticket_, std::move(done));
    return last_ticket_;
  }
  void submit(const core::partition_id& partition, core::routed_request x,
              callback done) {
    x.ticket = expect(std::move(done));
    node_.submit(partition, std::move(x));
  }
  /// Routes the request again while a split or merge moves its range.
  void route(const destination& to, const core::routed_request& x,
             const callback& done) {
    route_once(to, x, done, [this, to, x, done] {
      route(to, x, done);
    });
  }
  /// `keys` are those of the body; a pin of all partitions has none.
  void transact(const core::spanning_request& x,
                const std::vector<std::string>& keys,
                const outcome_callback& done) {
    if (!is_in_one_partition(keys))
      return run_across_partitions(*this, x, done, planted_);
    route_once(
      {{core::slot_in(node_.keyspace(), keys.front()), keys.front()},
       false,
       keys.size() > 1},
      {0, x.writes, x.deadline_ms, {x.request, encode_operation(x.body)}},
      [done](const core::routed_completion& y) {
        if (y.what != core::routed_completion::kind::done)
          return done(core::step_failure{errc::timed_out, y.maybe_written});
        done(core::operation_result{y.result.status, y.result.version,
                                    y.result.bytes.str()});
      },
      [this, x, keys, done] {
        transact(x, keys, done);
      });
  }

  void complete(core::routed_completion x) {
    if (auto entry = waiting_.extract(x.ticket))
      entry.mapped()(std::move(x));
  }
  /// Ends pauses. The round trip is that to the most distant running node.
  void tick(uint32_t round_trip_ms) {
    round_trip_ms_ = round_trip_ms;
    for (auto& f : std::exchange(later_, {}))
      f();
  }
  void resolve(const core::part_header& part) {
    resolver_.resolve(0, part);
  }

private:
  bool is_in_one_partition(const std::vector<std::string>& keys) const {
    std::set<uint32_t> ids;
    for (const auto& key : keys)
      ids.insert(core::partition_with_key(node_.keyspace(), key).id);
    return ids.size() == 1;
  }

  void route_once(const destination& to, core::routed_request x,
                  const callback& done, const std::function<void()>& retry) {
    const auto& ks = node_.keyspace();
    auto range = !ks.layout.is_ordered
                   ? core::partition_around(ks, to.address.slot)
                 : to.is_before ? core::partition_before(ks, to.address.key)
                                : core::partition_with_key(ks, to.address.key);
    if (to.is_exact || ks.layout.is_ordered) {
      x.item.slot = static_cast<uint16_t>(range.slots.first);
      x.item.end_slot = static_cast<uint16_t>(range.slots.end);
    } else if (ks.layout.may_split) {
      x.item.slot = static_cast<uint16_t>(to.address.slot);
    }
    auto deadline_ms = x.deadline_ms;
    submit({ks.instance, range.id}, std::move(x),
           [this, done, retry, deadline_ms](core::routed_completion y) {
             if (y.result.status != core::operation_status::wrong_range)
               done(std::move(y));
             else if (now_ms() < deadline_ms)
               later(retry);
             else
               done({y.ticket, core::routed_completion::kind::timed_out});
           });
  }

  node_hooks node_;
  core::raft::planted_bug planted_;
  std::map<uint64_t, callback> waiting_;
  uint64_t last_ticket_ = 0;
  uint32_t round_trip_ms_ = 0;
  std::vector<std::function<void()>> later_;
  core::part_resolver resolver_{*this};
};

} // namespace covey::test
