// Moves pending deliveries to the partitions of their indexes and streams.

#pragma once

#include "covey/core/dynamodb/gateway/catalog.hpp"

#include <map>

namespace covey::core::dynamodb {

/// Each batch is one transaction that removes the deliveries at their items and
/// applies them, so each is applied once, and those of an item in order.
class courier {
public:
  courier(store& data, catalog& tables)
    : data_(data), tables_(tables), holder_(data.random() | 1) {}

  /// In the background, empties the table's queue in the partition of `key`,
  /// unless another courier is doing so.
  void notify(const table_ptr& table, std::string_view key);
  /// Ends once what is now pending for the item has been delivered.
  void flush_item(const table_ptr& table, std::string_view key,
                  std::function<void()> done, failure_handler on_failure);
  /// As `flush_item`, for the table's items in the partition of `key`. `done`
  /// gets the first key of the table's next partition, or an empty string.
  void flush_partition(const table_ptr& table, std::string key,
                       std::function<void(std::string)> done,
                       failure_handler on_failure);

  uint64_t delivered() const {
    return delivered_;
  }
  uint64_t failures() const {
    return failures_;
  }

private:
  struct trip;
  struct partition_flush;

  void take(const std::shared_ptr<trip>& x);
  void deliver(const std::shared_ptr<trip>& x, byte_reader taken);
  void recover(const std::shared_ptr<trip>& x, const request_failure& failure);
  void check(const std::shared_ptr<partition_flush>& x);

  store& data_;
  catalog& tables_;
  uint64_t holder_;
  /// The queues that are being emptied, by table and the partition's first key,
  /// and whether there has been a notice since the last `take`.
  std::map<std::pair<uint32_t, std::string>, bool> queues_;
  std::vector<std::string> partition_starts_;
  uint64_t starts_read_ms_ = 0;
  uint64_t delivered_ = 0;
  uint64_t failures_ = 0;
};

} // namespace covey::core::dynamodb
