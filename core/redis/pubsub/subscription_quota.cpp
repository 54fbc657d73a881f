#include "covey/core/redis/pubsub/subscription_quota.hpp"

#include "covey/core/redis/glob.hpp"

#include <algorithm>

namespace covey::core {

namespace {

size_t subscription_bytes(std::string_view name) {
  constexpr size_t node_bytes = 256;
  return name.size() + node_bytes;
}

size_t wildcard_length(channel_kind kind, std::string_view name) {
  return kind == channel_kind::pattern ? name.size() - fixed_prefix(name).size()
                                       : 0;
}

/// The most that the holder of `own`, which is part of `total`, may have.
size_t share_of_limit(size_t limit, size_t total, size_t own) {
  return (limit - std::min(limit, total - own)) * 7 / 8;
}

/// Returns the new count.
template <class Counts>
size_t count_name(Counts& all, std::string_view name) {
  auto i = all.find(name);
  return ++(i != all.end() ? i : all.emplace(name, 0).first)->second;
}

/// Returns the new count.
template <class Counts>
size_t uncount_name(Counts& all, std::string_view name) {
  auto i = all.find(name);
  auto result = --i->second;
  if (result == 0)
    all.erase(i);
  return result;
}

} // namespace

bool subscription_quota::add(uint64_t client, std::string_view user,
                             channel_kind kind, std::string_view name) {
  auto [entry, is_new] = clients_.try_emplace(client);
  auto& own = entry->second;
  if (is_new)
    own.user = users_.try_emplace(std::string{user}).first;
  auto& group = own.user->second;
  auto fits = [&](size_t usage::*field, size_t user_limit, size_t more) {
    auto node_limit = (user_limit * 8 + 6) / 7;
    auto limit = share_of_limit(node_limit, total_.*field, group.*field);
    return own.*field + more <= share_of_limit(limit, group.*field, own.*field);
  };
  auto bytes = subscription_bytes(name);
  auto wildcards = wildcard_length(kind, name);
  auto adds_pattern = wildcards > 0 && group.patterns.count(name) == 0;
  if (!fits(&usage::bytes, max_bytes, bytes)
      || (adds_pattern
          && !fits(&usage::wildcard_bytes, max_wildcard_bytes, wildcards))) {
    drop_if_unused(client);
    return false;
  }
  count_name(subscribers_[static_cast<size_t>(kind)], name);
  own.bytes += bytes;
  group.bytes += bytes;
  total_.bytes += bytes;
  own.wildcard_bytes += wildcards;
  if (wildcards > 0 && count_name(group.patterns, name) == 1) {
    group.wildcard_bytes += wildcards;
    total_.wildcard_bytes += wildcards;
  }
  return true;
}

void subscription_quota::remove(uint64_t client, channel_kind kind,
                                std::string_view name) {
  auto& own = clients_.at(client);
  auto& group = own.user->second;
  auto bytes = subscription_bytes(name);
  auto wildcards = wildcard_length(kind, name);
  uncount_name(subscribers_[static_cast<size_t>(kind)], name);
  own.bytes -= bytes;
  group.bytes -= bytes;
  total_.bytes -= bytes;
  own.wildcard_bytes -= wildcards;
  if (wildcards > 0 && uncount_name(group.patterns, name) == 0) {
    group.wildcard_bytes -= wildcards;
    total_.wildcard_bytes -= wildcards;
  }
  drop_if_unused(client);
}

void subscription_quota::drop_if_unused(uint64_t client) {
  auto i = clients_.find(client);
  if (i->second.bytes > 0)
    return;
  if (i->second.user->second.bytes == 0)
    users_.erase(i->second.user);
  clients_.erase(i);
}

} // namespace covey::core
