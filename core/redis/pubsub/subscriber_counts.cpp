#include "covey/core/redis/pubsub/subscriber_counts.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/hash.hpp"

namespace covey::core {

namespace {

std::string subscribed_name(channel_kind kind, std::string_view name) {
  std::string result(1, static_cast<char>(kind));
  if (kind == channel_kind::pattern)
    result += name;
  else
    byte_writer{result}.u64(hash64(name));
  return result;
}

} // namespace

std::string subscriber_group(channel_kind kind, std::string_view name,
                             uint32_t keyspace) {
  auto result = subscribed_name(kind, name);
  byte_writer{result}.u32(keyspace);
  return result;
}

void subscriber_counts::add(std::string_view group, int64_t change) {
  constexpr size_t fixed_bytes = 1 + sizeof(uint32_t);
  if (group.size() < fixed_bytes || change == 0)
    return;
  auto [entry, is_new] = groups_.try_emplace(std::string{group});
  auto is_gone = (entry->second += change) <= 0;
  if (is_gone)
    groups_.erase(entry);
  if (is_new == is_gone
      || group.front() != static_cast<char>(channel_kind::pattern))
    return;
  auto pattern
    = patterns_
        .try_emplace(std::string{group.substr(1, group.size() - fixed_bytes)})
        .first;
  if (is_new && pattern->second++ == 0) {
    index_.add(pattern->first);
  } else if (is_gone && --pattern->second == 0) {
    index_.remove(pattern->first);
    patterns_.erase(pattern);
  }
}

int64_t subscriber_counts::count_readers(std::string name,
                                         uint32_t keyspace) const {
  int64_t result = 0;
  auto size = name.size();
  for (auto id : {keyspace, uint32_t{0}}) {
    name.resize(size);
    byte_writer{name}.u32(id);
    if (auto i = groups_.find(name); i != groups_.end())
      result += i->second;
    if (id == 0)
      break;
  }
  return result;
}

int64_t subscriber_counts::count_subscribers(uint32_t keyspace,
                                             std::string_view channel,
                                             bool is_sharded) const {
  auto kind = is_sharded ? channel_kind::shard : channel_kind::plain;
  return count_readers(subscribed_name(kind, channel), keyspace);
}

int64_t subscriber_counts::count(uint32_t keyspace, std::string_view channel,
                                 bool is_sharded) const {
  if (empty())
    return 0;
  auto result = count_subscribers(keyspace, channel, is_sharded);
  if (!is_sharded)
    index_.for_each_match(channel, [&](std::string_view pattern) {
      result += count_readers(subscribed_name(channel_kind::pattern, pattern),
                              keyspace);
    });
  return result;
}

} // namespace covey::core
