// The limits on the subscriptions of a whole node.

#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace covey::core {

enum class channel_kind : uint8_t { plain, pattern, shard };

/// Is told of every subscription in a table.
class subscription_counter {
public:
  virtual ~subscription_counter() = default;

  /// Returns false, and counts nothing, if a limit has been reached.
  virtual bool add(channel_kind kind, std::string_view name) = 0;
  virtual void remove(channel_kind kind, std::string_view name) = 0;
};

class subscription_quota final : public subscription_counter {
public:
  static constexpr size_t max_bytes = 128 << 20;
  /// Of all distinct patterns, from their first wildcard on. With the length of
  /// a name, this bounds the work of matching a channel.
  static constexpr size_t max_wildcard_bytes = 32 << 10;

  bool add(channel_kind kind, std::string_view name) override;
  void remove(channel_kind kind, std::string_view name) override;
  /// The number of distinct channels or patterns.
  size_t names(channel_kind kind) const {
    return subscribers_[static_cast<size_t>(kind)].size();
  }

private:
  std::array<std::map<std::string, size_t, std::less<>>, 3> subscribers_;
  size_t bytes_ = 0;
  size_t wildcard_bytes_ = 0;
};

} // namespace covey::core
