#include "covey/core/redis/pubsub/tracking_table.hpp"

namespace covey::core {

size_t tracking_table::cost_of(std::string_view name, size_t clients) {
  constexpr size_t node_bytes = 128;
  return clients * (name.size() + node_bytes);
}

std::vector<tracking_table::eviction>
tracking_table::add_key(client_id client, std::string_view key) {
  auto i = keys_.find(key);
  if (i == keys_.end())
    i = keys_.try_emplace(std::string{key}).first;
  if (i->second.insert(client).second)
    key_bytes_ += cost_of(key, 1);
  std::vector<eviction> result;
  while (key_bytes_ > max_bytes_) {
    auto next = keys_.upper_bound(last_evicted_);
    auto node = keys_.extract(next != keys_.end() ? next : keys_.begin());
    key_bytes_ -= cost_of(node.key(), node.mapped().size());
    last_evicted_ = node.key();
    result.push_back({std::move(node.key()), std::move(node.mapped())});
  }
  return result;
}

bool tracking_table::remove_key(client_id client, std::string_view key) {
  auto i = keys_.find(key);
  if (i == keys_.end() || i->second.erase(client) == 0)
    return false;
  key_bytes_ -= cost_of(key, 1);
  if (i->second.empty())
    keys_.erase(i);
  return true;
}

bool tracking_table::add_prefix(client_id client, const std::string& prefix) {
  if (prefix_bytes_ + cost_of(prefix, 1) > max_bytes_)
    return false;
  if (prefixes_[prefix.size()][prefix].insert(client).second)
    prefix_bytes_ += cost_of(prefix, 1);
  return true;
}

void tracking_table::remove_prefix(client_id client,
                                   const std::string& prefix) {
  auto& same_length = prefixes_[prefix.size()];
  auto& clients = same_length[prefix];
  prefix_bytes_ -= cost_of(prefix, clients.erase(client));
  if (clients.empty())
    same_length.erase(prefix);
  if (same_length.empty())
    prefixes_.erase(prefix.size());
}

std::set<tracking_table::client_id>
tracking_table::take_clients(std::string_view key) {
  std::set<client_id> result;
  if (auto i = keys_.find(key); i != keys_.end()) {
    result = std::move(keys_.extract(i).mapped());
    key_bytes_ -= cost_of(key, result.size());
  }
  for (const auto& [length, prefixes] : prefixes_) {
    if (length > key.size())
      break;
    if (auto i = prefixes.find(key.substr(0, length)); i != prefixes.end())
      result.insert(i->second.begin(), i->second.end());
  }
  return result;
}

} // namespace covey::core
