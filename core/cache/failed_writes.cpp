#include "covey/core/cache/failed_writes.hpp"

#include "covey/core/cache/cache_request.hpp"

#include <utility>

namespace covey::core {

namespace {

size_t memory_of_write(const failed_writes::write& x) {
  return sizeof(x) + x.key.size() + x.request.size();
}

} // namespace

void failed_writes::add(member_index owner, write x) {
  auto& to = owners_[owner];
  if (x.key.empty() || bytes_ + memory_of_write(x) > max_bytes)
    to.keyspaces.insert(x.keyspace);
  if (to.keyspaces.count(x.keyspace) != 0)
    return;
  bytes_ += memory_of_write(x);
  to.writes.push_back(std::move(x));
}

std::vector<failed_writes::write> failed_writes::take(member_index owner,
                                                      size_t count) {
  auto& from = owners_[owner];
  std::vector<write> result;
  for (auto keyspace : std::exchange(from.keyspaces, {}))
    result.push_back({keyspace, 0, {}, invalidation_of({}, 0)});
  for (; !from.writes.empty() && result.size() < count;
       from.writes.pop_front()) {
    bytes_ -= memory_of_write(from.writes.front());
    result.push_back(std::move(from.writes.front()));
  }
  if (from.writes.empty())
    owners_.erase(owner);
  return result;
}

std::vector<member_index> failed_writes::owners() const {
  std::vector<member_index> result;
  result.reserve(owners_.size());
  for (const auto& x : owners_)
    result.push_back(x.first);
  return result;
}

} // namespace covey::core
