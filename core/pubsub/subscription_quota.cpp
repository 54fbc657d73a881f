#include "covey/core/pubsub/subscription_quota.hpp"

#include "covey/core/redis/glob.hpp"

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

} // namespace

bool subscription_quota::add(channel_kind kind, std::string_view name) {
  auto& all = subscribers_[static_cast<size_t>(kind)];
  auto i = all.find(name);
  auto wildcards = i == all.end() ? wildcard_length(kind, name) : 0;
  if (bytes_ + subscription_bytes(name) > max_bytes
      || wildcard_bytes_ + wildcards > max_wildcard_bytes)
    return false;
  if (i == all.end())
    i = all.emplace(name, 0).first;
  ++i->second;
  bytes_ += subscription_bytes(name);
  wildcard_bytes_ += wildcards;
  return true;
}

void subscription_quota::remove(channel_kind kind, std::string_view name) {
  auto& all = subscribers_[static_cast<size_t>(kind)];
  auto i = all.find(name);
  bytes_ -= subscription_bytes(name);
  if (--i->second > 0)
    return;
  wildcard_bytes_ -= wildcard_length(kind, name);
  all.erase(i);
}

} // namespace covey::core
