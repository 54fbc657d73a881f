// Follows a server that refuses PSYNC: copies the keys that SCAN finds, and
// copies a key again when a keyspace notification names it.

#pragma once

#include "covey/client/migration/large_copies.hpp"

namespace covey::client {

/// Notifications have no position, so each connection copies all keys.
class scan_link final : public source_link {
public:
  using source_link::source_link;

  void poll(std::chrono::milliseconds wait) override;
  void advance_to(uint64_t offset, std::set<std::string>& keys) override;
  std::optional<uint64_t> applied() const override {
    return std::nullopt;
  }

private:
  void synchronize() override;
  void finish_copies() override;
  void subscribe();
  void copy_database(uint64_t database, bool may_have_surplus);
  /// Gives the keys the state that they now have on the source. Large keys
  /// are only queued.
  void copy(uint64_t database, const key_list& keys, bool is_scanned);
  /// Reads a bounded number of notifications, copies their keys, and removes
  /// these from `unchanged`. Then copies a page of a large key.
  void copy_changes(std::chrono::milliseconds wait,
                    std::set<std::string>& unchanged);
  void ping();
  /// No notification announces a change of the function libraries.
  void copy_libraries();

  /// As they were last copied.
  std::optional<library_sources> libraries_;
  clock::time_point libraries_read_;
  large_copies large_{context_, *this, shard_};
  /// The reply to a PING follows the notifications of all earlier writes.
  uint64_t pings_ = 0;
  uint64_t pongs_ = 0;
};

} // namespace covey::client
