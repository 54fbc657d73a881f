#include "covey/core/redis/pubsub/subscription_table.hpp"

#include <algorithm>

namespace covey::core {

bool subscription_table::add(client_id client, channel_kind kind,
                             std::string_view name, std::string_view user) {
  auto index = static_cast<size_t>(kind);
  auto& channels = channels_[index];
  auto i = channels.find(name);
  if (i != channels.end() && i->second.count(client) != 0)
    return true;
  auto is_new_pattern = kind == channel_kind::pattern && i == channels.end();
  if (!quota_->add(client, user, kind, name))
    return false;
  if (i == channels.end())
    i = channels.try_emplace(std::string{name}).first;
  if (is_new_pattern)
    patterns_.add(i->first);
  i->second.insert(client);
  clients_[client][index].insert(i->first);
  return true;
}

void subscription_table::remove(client_id client, channel_kind kind,
                                std::string_view name) {
  auto index = static_cast<size_t>(kind);
  auto i = channels_[index].find(name);
  if (i == channels_[index].end() || i->second.erase(client) == 0)
    return;
  quota_->remove(client, kind, name);
  auto& own = clients_.at(client);
  own[index].erase(name);
  if (std::all_of(own.begin(), own.end(), [](const name_set& xs) {
        return xs.empty();
      }))
    clients_.erase(client);
  if (!i->second.empty())
    return;
  if (kind == channel_kind::pattern)
    patterns_.remove(name);
  channels_[index].erase(i);
}

void subscription_table::remove_client(client_id client) {
  for (auto kind :
       {channel_kind::plain, channel_kind::pattern, channel_kind::shard})
    for (const auto& name : names_of(client, kind))
      remove(client, kind, name);
}

std::vector<subscription_table::match>
subscription_table::matches(std::string_view channel, bool is_sharded) const {
  std::vector<match> result;
  auto collect = [&](channel_kind kind, std::string_view name) {
    if (auto i = all(kind).find(name); i != all(kind).end())
      result.push_back({kind, &*i});
  };
  collect(is_sharded ? channel_kind::shard : channel_kind::plain, channel);
  if (!is_sharded)
    patterns_.for_each_match(channel, [&](std::string_view pattern) {
      collect(channel_kind::pattern, pattern);
    });
  return result;
}

size_t subscription_table::count_of(client_id client, channel_kind kind) const {
  auto i = clients_.find(client);
  return i == clients_.end() ? 0 : i->second[static_cast<size_t>(kind)].size();
}

std::vector<std::string> subscription_table::names_of(client_id client,
                                                      channel_kind kind) const {
  auto i = clients_.find(client);
  if (i == clients_.end())
    return {};
  const auto& names = i->second[static_cast<size_t>(kind)];
  return {names.begin(), names.end()};
}

} // namespace covey::core
