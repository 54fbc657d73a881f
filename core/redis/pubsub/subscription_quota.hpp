// The limits on the subscriptions of a whole node.

#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

namespace covey::core {

enum class channel_kind : uint8_t { plain, pattern, shard };

/// Is told of every subscription in a table.
class subscription_counter {
public:
  virtual ~subscription_counter() = default;

  /// Returns false, and counts nothing, if a limit has been reached. A client
  /// keeps its first `user` for as long as it has subscriptions.
  virtual bool add(uint64_t client, std::string_view user, channel_kind kind,
                   std::string_view name)
    = 0;
  virtual void remove(uint64_t client, channel_kind kind, std::string_view name)
    = 0;
};

/// A user may take 7/8 of what the other users leave of the node's limits, and
/// a client 7/8 of what the other clients of its user leave. Neither can
/// therefore lock the others out.
class subscription_quota final : public subscription_counter {
public:
  // The limits of a user that is alone.
  static constexpr size_t max_bytes = 128 << 20;
  /// Of all distinct patterns, from their first wildcard on. With the length of
  /// a name, this bounds the work of matching a channel.
  static constexpr size_t max_wildcard_bytes = 32 << 10;

  bool add(uint64_t client, std::string_view user, channel_kind kind,
           std::string_view name) override;
  void remove(uint64_t client, channel_kind kind,
              std::string_view name) override;
  /// The number of distinct channels or patterns.
  size_t names(channel_kind kind) const {
    return subscribers_[static_cast<size_t>(kind)].size();
  }

private:
  using name_counts = std::map<std::string, size_t, std::less<>>;
  struct usage {
    size_t bytes = 0;
    size_t wildcard_bytes = 0;
  };
  struct user_usage : usage {
    /// A pattern counts once for each user.
    name_counts patterns;
  };
  using user_map = std::map<std::string, user_usage, std::less<>>;
  struct client_usage : usage {
    user_map::iterator user;
  };

  /// Forgets the client, and its user, once they have no subscriptions.
  void drop_if_unused(uint64_t client);

  std::array<name_counts, 3> subscribers_;
  usage total_;
  user_map users_;
  std::unordered_map<uint64_t, client_usage> clients_;
};

} // namespace covey::core
