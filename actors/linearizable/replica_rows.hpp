// Reads the applied rows of one replica.

#pragma once

#include "covey/core/linearizable/rows/row_layer.hpp"
#include "covey/core/raft/message.hpp"
#include "covey/storage/partitions/row_buffer.hpp"

namespace covey {

/// May move between threads while it is closed.
class replica_rows final : public core::row_reader {
public:
  explicit replica_rows(uint32_t space) : space_(space) {}

  /// Reads are allowed until `close`. The session has no open transaction.
  /// `may_miss`: `allow_misses` has an effect.
  void open(storage::session& session, storage::row_view view,
            bool may_miss = false);
  /// Releases the memtables.
  void close();

  std::optional<std::string_view> get(std::string_view key) override;
  void scan(std::string_view from, std::string_view to,
            const core::row_visitor& visit) override;
  void scan_backwards(std::string_view from, std::string_view to,
                      const core::row_visitor& visit) override;
  bool failed() const override {
    return failure_ != storage::status::ok || has_missed_;
  }
  void allow_misses(bool is_on) override {
    allows_misses_ = is_on;
  }
  /// Whether a read since `open` has needed a file while misses were allowed.
  bool has_needed_file() const {
    return has_needed_file_;
  }
  core::row_damage take_damage() override;
  /// Any other failure hides damage.
  storage::status failure() const {
    return failure_;
  }

  /// Reads about `max_bytes` from the step's cursor on.
  void fill_page(core::raft::snapshot_step& step, size_t max_bytes);

private:
  /// False if the read must fail instead.
  bool may_read_file();

  uint32_t space_;
  storage::session* session_ = nullptr;
  storage::row_view view_;
  storage::status failure_ = storage::status::ok;
  bool may_miss_ = false;
  bool allows_misses_ = false;
  bool has_needed_file_ = false;
  std::string key_;
  std::string end_key_;
  std::string value_;
};

} // namespace covey
