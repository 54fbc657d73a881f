// Reads and writes the data of tables, wherever their partitions are.

#pragma once

#include "covey/core/dynamodb/gateway/exchange.hpp"
#include "covey/core/dynamodb/rows/item_requests.hpp"

namespace covey::core::dynamodb {

// Call these within `api_exchange::with_tables`. A read is strongly consistent
// unless its mode is `eventual` and the keyspace allows stale reads. A failure
// ends the exchange, unless there is an `on_error`.

using error_handler = std::function<void(const api_error&)>;

/// `key` has passed `check_key`.
void get_item(api_exchange& x, const table_ptr& table, const item& key,
              access_mode mode, std::function<void(std::optional<item>)> done,
              error_handler on_error = {});

/// `position` is 0 for a single write, and counts from 1 in a batch.
void write_item(api_exchange& x, const table_ptr& table,
                const item_write& write, uint64_t position,
                std::function<void(write_outcome)> done,
                error_handler on_error = {});

/// Continues across partitions until the page is full or the range has ended.
/// `on_item` gets the items that pass the filter, without any projection, and
/// other requests run between each `short_slice` of them.
void read_range(api_exchange& x, const table_ptr& table, const range_read& read,
                std::function<void(item)> on_item,
                std::function<void(range_page)> done);

/// Equal for equal keys of the same table. `key` may be a whole item.
std::string identity_of(const table_record& table, const item& key);

/// Writes the reason of the item at a position, and returns its code.
using reason_writer = std::function<std::string(json_writer&, size_t)>;

/// A TransactionCanceledException.
api_error cancelled_transaction(size_t items,
                                const reason_writer& write_reason);

struct table_key {
  table_ptr table;
  item key;
};

/// Reads all items at one instant.
void transact_get(api_exchange& x, const std::vector<table_key>& keys,
                  std::function<void(std::vector<std::optional<item>>)> done);

struct table_write {
  table_ptr table;
  item_write write;
};

struct transaction_outcome {
  enum class kind : uint8_t {
    applied,
    /// At least one write is not `done`, and none has had an effect.
    cancelled,
    /// The token has been applied before. There are no `writes`.
    replayed,
  };

  kind what = kind::applied;
  /// One for each write.
  std::vector<write_outcome> writes{};
};

/// The writes have different keys. `token` is the ClientRequestToken, or empty.
/// A token that was used for other writes, or a conflict that lasts until the
/// deadline, ends the exchange with DynamoDB's error.
void transact_write(api_exchange& x, const std::vector<table_write>& writes,
                    std::string_view token,
                    std::function<void(transaction_outcome)> done);

} // namespace covey::core::dynamodb
