// A key of a cache keyspace as an item.

#pragma once

#include "covey/core/cache/item_log.hpp"

#include <algorithm>

namespace covey::core {

/// What matters about a request besides its operation.
struct item_request {
  /// Such a request can only remove the item.
  bool has_failed = false;
  item_source source = 0;
  bool writes = false;
};

class cached_item final : public item_access {
public:
  struct eras {
    /// An item from an earlier era may have been replaced on another node.
    uint32_t first_valid = 0;
    uint32_t current = 0;
  };

  /// Nothing else may use `log` while this object exists.
  cached_item(item_log& log, const item_key& key, eras valid,
              const item_context& context, item_request request = {})
    : log_(log), key_(key), eras_(valid), context_(context), request_(request) {
    context_.max_value_bytes
      = std::min(context.max_value_bytes, log.max_value_bytes(key.text.size()));
    log.note_call(request.source);
  }

  const item_context& context() const override {
    return context_;
  }
  std::optional<item> find() override;
  void count_read(bool marks) override;
  uint64_t store(std::string_view value, uint64_t expires_at_ms,
                 uint64_t same_version) override;
  uint64_t set_expiry(uint64_t expires_at_ms) override;
  void remove() override;

  /// Empty unless `count_read` was called.
  std::optional<bool> was_hit() const {
    return was_hit_;
  }

private:
  item_log& log_;
  item_key key_;
  eras eras_;
  item_context context_;
  item_request request_;
  item_log::entry* found_ = nullptr;
  std::optional<bool> was_hit_;
};

} // namespace covey::core
