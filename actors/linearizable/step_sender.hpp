// Carries the steps of transactions from one partition host to the others.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/linearizable/transactions/part_resolver.hpp"
#include "covey/messages/client_operations.hpp"
#include "covey/messages/handles.hpp"

#include <map>
#include <random>

namespace covey {

/// Each step becomes an operation for the host that has its partition, so it is
/// routed and retried like that of a client.
class step_sender final : public core::step_channel {
public:
  /// Its operations have IDs from this one on.
  static constexpr uint64_t first_op_id = uint64_t{1} << 63;

  /// `clock` returns monotonic milliseconds.
  step_sender(node_context_ptr node, std::function<uint64_t()> clock,
              uint64_t seed)
    : node_(std::move(node)), clock_(std::move(clock)), random_(seed),
      next_op_id_(first_op_id | random_() >> 2) {}

  const core::keyspace* find_keyspace(uint32_t id) const override;
  uint64_t now_ms() const override {
    return clock_();
  }
  uint32_t round_trip_ms() const override {
    return round_trip_ms_;
  }
  core::request_id new_attempt_id() override {
    return {random_() | 1, random_()};
  }
  void send(uint32_t keyspace, const core::part_address& to,
            core::transaction_step x, uint64_t deadline_ms,
            std::function<void(core::step_outcome)> done) override;
  void later(std::function<void()> f) override {
    later_.emplace_back(std::move(f), context_);
  }

  /// What the steps of one client's transaction share.
  struct transaction_context {
    /// As in `client_op`.
    bool is_held = false;
    /// For how long the steps have executed.
    uint64_t execution_ns = 0;
  };
  using context_ptr = std::shared_ptr<transaction_context>;
  /// Calls `f`. The steps that it sends, and those that their callbacks send,
  /// belong to `x` unless that is null.
  template <class F>
  void run_in(context_ptr x, const F& f) {
    context_.swap(x);
    f();
    context_.swap(x);
  }

  void adopt(view_ptr view) {
    view_ = std::move(view);
  }
  /// Ends pauses, and follows the round trip.
  void tick();
  /// Finishes the overdue parts of these replicas.
  void resolve(const std::vector<replica_report>& replicas);
  void on_answer(const client_answer& x);
  /// By the worker whose host must get them.
  std::map<uint32_t, std::vector<client_op>> take_ops() {
    return std::exchange(outgoing_, {});
  }

private:
  struct open_step {
    std::function<void(core::step_outcome)> done;
    /// The operation was lost with a host that has restarted.
    uint64_t lost_at_ms = 0;
    context_ptr context{};
  };

  node_context_ptr node_;
  std::function<uint64_t()> clock_;
  view_ptr view_;
  std::mt19937_64 random_;
  uint64_t next_op_id_;
  uint32_t round_trip_ms_ = 0;
  std::map<uint64_t, open_step> open_;
  std::map<uint32_t, std::vector<client_op>> outgoing_;
  std::vector<std::pair<std::function<void()>, context_ptr>> later_;
  context_ptr context_;
  core::part_resolver resolver_{*this};
};

} // namespace covey
