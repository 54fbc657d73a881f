// Reads the rows of one replica that have reached the table.

#pragma once

#include "covey/actors/linearizable/partition_keys.hpp"
#include "covey/core/linearizable/rows/row_layer.hpp"
#include "covey/storage/engine.hpp"

namespace covey {

/// Unlike `replica_rows`, it bypasses the memtables and the row cache.
class table_rows final : public core::row_reader {
public:
  table_rows(storage::session& session, uint32_t space)
    : session_(session), space_(space) {}

  std::optional<std::string_view> get(std::string_view key) override {
    std::string_view value;
    auto found = session_.get(storage::partition_rows_table, row(key), value);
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
  std::string row(std::string_view key) const {
    std::string result;
    partition_key::row(space_, key, result);
    return result;
  }
  void read(decltype(&storage::session::scan) scan_table, std::string_view from,
            std::string_view to, const core::row_visitor& visit) {
    auto result = (session_.*scan_table)(
      storage::partition_rows_table, row(from), row(to),
      [&](std::string_view key, std::string_view value) {
        return visit(key.substr(sizeof(space_)), value);
      });
    failed_ = failed_ || result != storage::status::ok;
  }

  storage::session& session_;
  uint32_t space_;
  bool failed_ = false;
};

} // namespace covey
