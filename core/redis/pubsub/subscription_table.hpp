// The pub/sub subscriptions of one worker's clients.

#pragma once

#include "covey/core/redis/pubsub/pattern_index.hpp"
#include "covey/core/redis/pubsub/subscription_quota.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace covey::core {

class subscription_table {
public:
  using client_id = uint64_t;
  using channel_map = std::map<std::string, std::set<client_id>, std::less<>>;
  /// A channel or pattern with its subscribers; valid until the next change.
  struct match {
    channel_kind kind{};
    const channel_map::value_type* entry = nullptr;
  };

  explicit subscription_table(std::unique_ptr<subscription_counter> quota
                              = std::make_unique<subscription_quota>())
    : quota_(std::move(quota)) {}

  /// Returns false if a limit of the client or its `user` has been reached.
  bool add(client_id client, channel_kind kind, std::string_view name,
           std::string_view user = {});
  void remove(client_id client, channel_kind kind, std::string_view name);
  void remove_client(client_id client);

  /// The channel first, and then the patterns.
  std::vector<match> matches(std::string_view channel, bool is_sharded) const;
  const channel_map& all(channel_kind kind) const {
    return channels_[static_cast<size_t>(kind)];
  }
  bool contains(client_id client) const {
    return clients_.count(client) != 0;
  }
  size_t count_of(client_id client, channel_kind kind) const;
  std::vector<std::string> names_of(client_id client, channel_kind kind) const;

private:
  /// Views into the keys of `channels_`.
  using name_set = std::set<std::string_view>;

  std::array<channel_map, 3> channels_;
  std::unordered_map<client_id, std::array<name_set, 3>> clients_;
  pattern_index patterns_;
  std::unique_ptr<subscription_counter> quota_;
};

} // namespace covey::core
