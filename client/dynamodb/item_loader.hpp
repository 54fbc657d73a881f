// Puts and deletes items with BatchWriteItem, over several connections.

#pragma once

#include "covey/client/dynamodb/dynamodb_connection.hpp"
#include "covey/core/dynamodb/client/import_format.hpp"

#include <deque>
#include <future>

namespace covey::client {

struct imported_item {
  core::dynamodb::exported_item content;
  /// Where it came from. The path must outlive the loader.
  std::string_view path;
  uint64_t line = 0;
};

struct batch_outcome {
  uint64_t written = 0;
  /// Items that the table does not accept, with the reasons.
  std::vector<std::pair<imported_item, std::string>> refused;
  /// Why the remaining items may not have been written.
  std::optional<dynamodb_response> failure;
};

struct target_table {
  dynamodb_endpoint endpoint;
  std::string name;
  core::dynamodb::table_schema schema{};
};

/// A key always uses the same connection, so its items are written in order.
class item_loader {
public:
  using outcome_handler = std::function<void(const batch_outcome&)>;

  /// `on_outcome` is called from `put` and `finish`.
  item_loader(const target_table& table, size_t items_in_flight,
              outcome_handler on_outcome);

  /// Blocks while the item's connection has no room. After a failure, items are
  /// dropped.
  void put(imported_item x);
  /// Sends the incomplete batches, and waits for all outcomes.
  void finish();

private:
  struct lane {
    explicit lane(const dynamodb_endpoint& to) : connection(to) {}

    /// Belongs to the thread of `running` while that is valid.
    dynamodb_connection connection;
    std::future<batch_outcome> running;
    std::vector<imported_item> next;
    size_t next_bytes = 0;
  };

  void collect(lane& x);
  void send_next(lane& x);

  const target_table& table_;
  size_t batch_items_;
  outcome_handler on_outcome_;
  std::deque<lane> lanes_;
  bool has_failed_ = false;
};

} // namespace covey::client
