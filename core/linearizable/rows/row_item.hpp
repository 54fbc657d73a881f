// A key of a linearizable keyspace as an item.

#pragma once

#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/values/item_access.hpp"

namespace covey::core {

/// A collection appears as a packed value without items.
class row_item final : public item_access {
public:
  /// Both outlive this object.
  row_item(database& db, std::string_view key);

  const item_context& context() const override {
    return context_;
  }
  std::optional<item> find() override {
    return find_bytes(SIZE_MAX);
  }
  std::optional<item> find_start() override;
  void count_read(bool) override {}
  uint64_t store(std::string_view value, uint64_t expires_at_ms,
                 uint64_t same_version) override;
  uint64_t set_expiry(uint64_t expires_at_ms) override;
  void remove() override;

private:
  std::optional<item> find_bytes(uint64_t max_bytes);
  uint64_t written_version() const;

  database& db_;
  std::string_view key_;
  item_context context_;
  /// Holds a value that is stored in several rows.
  std::string assembled_;
};

} // namespace covey::core
