// The keys that the clients of one worker may have cached (CLIENT TRACKING).

#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// As in Redis, a key is tracked by its name, whatever its database.
class tracking_table {
public:
  using client_id = uint64_t;
  struct eviction {
    std::string key;
    std::set<client_id> clients;
  };

  explicit tracking_table(size_t max_bytes) : max_bytes_(max_bytes) {}

  /// Returns the keys that are no longer tracked, to make room. Their clients
  /// must invalidate them.
  std::vector<eviction> add_key(client_id client, std::string_view key);
  /// Returns false if the client was not tracking the key.
  bool remove_key(client_id client, std::string_view key);
  /// Returns false if prefixes have used up their part of the table.
  bool add_prefix(client_id client, const std::string& prefix);
  void remove_prefix(client_id client, const std::string& prefix);
  /// The clients that must invalidate the key. Those that have read it stop
  /// tracking it. They may include clients that have gone.
  std::set<client_id> take_clients(std::string_view key);

private:
  using name_map = std::map<std::string, std::set<client_id>, std::less<>>;

  static size_t cost_of(std::string_view name, size_t clients);

  size_t max_bytes_;
  name_map keys_;
  /// By their length.
  std::map<size_t, name_map> prefixes_;
  size_t key_bytes_ = 0;
  size_t prefix_bytes_ = 0;
  /// Evictions go round the keys, so that they spare no part of the alphabet.
  std::string last_evicted_;
};

} // namespace covey::core
