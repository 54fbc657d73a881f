// Follows a Redis or Valkey server as a replica does, and applies its data.

#pragma once

#include "covey/client/migration/source_link.hpp"

namespace covey::client {

class replica_link final : public source_link {
public:
  using source_link::source_link;

  void poll(std::chrono::milliseconds wait) override {
    step(UINT64_MAX, wait);
  }
  void advance_to(uint64_t offset, std::set<std::string>& keys) override;
  std::optional<uint64_t> applied() const override {
    return applied_;
  }

private:
  void synchronize() override;
  std::string harm_to_source() override;
  /// Continues at the position, or copies a snapshot if there is none.
  void open_stream();
  /// Returns the reply to PSYNC without its sign.
  std::string request_stream();
  /// Gives up the position, which the source cannot continue, for a new copy.
  void resynchronize();
  void copy_snapshot(const std::string& replication_id, uint64_t offset);
  /// As `poll`, but applies nothing after the transaction that reaches the
  /// offset `limit`.
  void step(uint64_t limit, std::chrono::milliseconds wait);
  /// As the connection's, but the time spent on other work counts as silence.
  std::string_view receive(std::chrono::milliseconds wait);
  /// As `read_line`, but watches the source while it waits.
  std::string await_line();

  core::migration::command_reader reader_{0};
  core::migration::batch_builder batches_{{}};
  uint64_t applied_ = 0;
  clock::time_point last_data_;
  /// As of the last watch.
  bool was_shutting_down_ = false;
};

/// Stops the import if a replica would cost the server keys or writes.
void check_backlog(const std::string& name,
                   const core::migration::source_status& status,
                   import_report& report);

} // namespace covey::client
