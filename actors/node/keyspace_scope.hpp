// Where a port's request goes: its keyspace, and its keys.

#pragma once

#include "covey/core/cluster/ring/slot.hpp"
#include "covey/messages/client_operations.hpp"

#include <optional>
#include <string_view>
#include <utility>

namespace covey {

/// The keys of one atomic operation. `keyspace_client::group_keys` creates it.
class key_group {
public:
  /// As many partitions as the keyspace may get; a leaderless one has 0.
  explicit key_group(uint32_t partitions = 0) : partitions_(partitions) {}
  /// For a linearizable keyspace.
  explicit key_group(const core::keyspace& ks, bool takes_any_keys = false)
    : partitions_(ks.layout.may_split ? core::max_partitions : ks.partitions),
      is_ordered_(ks.layout.is_ordered),
      may_span_(ks.layout.has_transactions || takes_any_keys),
      takes_any_keys_(takes_any_keys) {}

  /// What `slot` returns if `key` is the first key.
  uint16_t slot_of(std::string_view key) const {
    return partitions_ > 1 && !is_ordered_ ? core::slot_of(key, true)
                                           : uint16_t{0};
  }
  void add(std::string_view key) {
    auto slot = slot_of(key);
    if (!slot_)
      first_.assign(key);
    else if (*slot_ != slot || (!has_leader() && key != first_.view())
             || (is_ordered_
                 && core::group_of_key(key) != core::group_of_key(first_)))
      is_scattered_ = true;
    slot_ = slot_.value_or(slot);
  }

  /// The keys need not be in one partition.
  bool is_scattered() const {
    return is_scattered_;
  }
  /// Only then can an atomic operation use scattered keys.
  bool may_span() const {
    return may_span_;
  }
  /// Only then can the keys of a single call be scattered.
  bool takes_any_keys() const {
    return takes_any_keys_;
  }
  bool has_leader() const {
    return partitions_ != 0;
  }
  /// Any slot of the first key's partition, unless the keyspace is ordered.
  uint16_t slot() const {
    return slot_.value_or(0);
  }
  /// Empty if there are no keys.
  std::string_view first() const {
    return first_;
  }

private:
  uint32_t partitions_;
  std::optional<uint16_t> slot_;
  bool is_scattered_ = false;
  bool is_ordered_ = false;
  bool may_span_ = false;
  bool takes_any_keys_ = false;
  core::key_bytes first_;
};

/// Builds gateway operations that read or replace the latest sibling.
struct keyspace_scope {
  uint32_t keyspace = 0;
  core::consistency level;
  /// Both as in `client_op`.
  bool is_held = false;
  bool may_span = false;

  /// The body is a `client_get`.
  client_op operation_for(std::string_view key) const {
    client_op op;
    op.keyspace = keyspace;
    op.level = level;
    op.latest_only = true;
    op.is_held = is_held;
    op.may_span = may_span;
    op.key.assign(key);
    return op;
  }
  template <class Body>
  client_op operation(std::string_view key, Body body) const {
    auto op = operation_for(key);
    op.body.template emplace<Body>(std::move(body));
    return op;
  }

  /// Deletes the key if there is no value.
  client_op put(std::string_view key, std::optional<core::shared_bytes> value,
                uint64_t expires_at_ms = 0) const {
    auto op = operation_for(key);
    auto& body = op.emplace<client_put>();
    body.replaces = true;
    body.tombstone = !value;
    body.expires_at_ms = expires_at_ms;
    if (value)
      body.value = std::move(*value);
    return op;
  }

  /// Runs either an encoded call or a transaction.
  client_op mutate(std::string_view key, core::shared_bytes call,
                   std::shared_ptr<core::key_transaction> steps = {}) const {
    client_mutate body;
    body.replaces = true;
    body.command = std::move(call);
    body.transaction = std::move(steps);
    return operation(key, std::move(body));
  }

  /// Unless the keyspace is ordered, `key` does not select the partition.
  client_op at_leader(std::string_view key, partition_operation body,
                      bool writes) const {
    return writes ? operation(key, client_execute{{}, std::move(body)})
                  : operation(key, client_query{{}, std::move(body)});
  }
};

} // namespace covey
