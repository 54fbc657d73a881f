// Reads the rows of one replica that have reached the table.

#pragma once

#include "covey/actors/linearizable/partition_keys.hpp"
#include "covey/core/linearizable/rows/row_layer.hpp"
#include "covey/storage/engine.hpp"
#include "covey/storage/partitions/shared_row_cache.hpp"

namespace covey {

/// Unlike `replica_rows`, it bypasses the memtables.
class table_rows final : public core::row_reader {
public:
  /// `cache` may be null. It must mirror the table during every read.
  table_rows(storage::session& session, uint32_t space,
             const storage::shared_row_cache* cache = nullptr)
    : session_(session), space_(space), cache_(cache) {}

  std::optional<std::string_view> get(std::string_view key) override {
    auto name = partition_key::row(space_, key, key_);
    if (cache_ != nullptr && cache_->find(name, value_))
      return value_.empty() ? std::nullopt
                            : std::optional<std::string_view>{value_};
    std::string_view value;
    auto found = session_.get(storage::partition_rows_table, name, value);
    if (found == storage::status::ok)
      return value;
    failed_ = failed_ || found != storage::status::not_found;
    return std::nullopt;
  }
  void scan(std::string_view from, std::string_view to,
            const core::row_visitor& visit) override {
    read(&storage::session::scan, from, to, visit);
  }
  void scan_backwards(std::string_view from, std::string_view to,
                      const core::row_visitor& visit) override {
    read(&storage::session::scan_backwards, from, to, visit);
  }
  bool failed() const override {
    return failed_;
  }

private:
  void read(decltype(&storage::session::scan) scan_table, std::string_view from,
            std::string_view to, const core::row_visitor& visit) {
    auto result = (session_.*scan_table)(
      storage::partition_rows_table, partition_key::row(space_, from, key_),
      partition_key::row(space_, to, end_key_),
      [&](std::string_view key, std::string_view value) {
        return visit(key.substr(sizeof(space_)), value);
      });
    failed_ = failed_ || result != storage::status::ok;
  }

  storage::session& session_;
  uint32_t space_;
  const storage::shared_row_cache* cache_;
  bool failed_ = false;
  std::string key_;
  std::string end_key_;
  std::string value_;
};

} // namespace covey
