// The string of one key, which is absent, in its head or in pieces.

#pragma once

#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/values/string_access.hpp"

namespace covey::core {

/// If the key has a collection, only `assign` and `save` may follow.
class row_string final : public string_access {
public:
  /// Looks the key up. Both arguments outlive this object.
  row_string(database& db, std::string_view key);

  /// The key's head before any change, without its value.
  const std::optional<key_head>& old() const {
    return old_;
  }
  size_t size() const override {
    return head_.has_pieces() ? head_.size : head_.value.size();
  }
  std::string read(size_t offset, size_t count) override;
  void write(size_t offset, std::string_view bytes) override;
  /// Replaces whatever the key has. The caller admits the value.
  void assign(std::string value);
  /// Stores the changes. An `expires_at_ms` of 0 means never.
  void save(uint64_t expires_at_ms);

private:
  database& db_;
  std::string_view key_;
  std::optional<key_head> old_;
  key_head head_;
};

} // namespace covey::core
