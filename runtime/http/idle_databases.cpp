#include "covey/runtime/http/idle_databases.hpp"

#include "covey/messages/status/unused_database.hpp"

#include <algorithm>
#include <tuple>

namespace covey::runtime {

namespace {

std::string count_text(const partition_count& x, const std::string& where) {
  return std::to_string(x.affected) + " of " + std::to_string(x.all) + " in "
         + where;
}

} // namespace

std::vector<std::string> idle_databases(const wire::StatusReply& status) {
  std::vector<std::string> result;
  for (const auto& x : status.keyspaces())
    if (is_unused_database(x))
      result.push_back(x.name());
  if (result.size() < 2)
    result.clear();
  return result;
}

std::vector<std::string>
describe_counts(const wire::StatusReply& status,
                const std::map<std::string, partition_count>& by_keyspace) {
  std::vector<const wire::KeyspaceStatus*> affected;
  for (const auto& x : status.keyspaces())
    if (auto i = by_keyspace.find(x.name());
        i != by_keyspace.end() && i->second.affected > 0)
      affected.push_back(&x);
  auto importance = [](const wire::KeyspaceStatus* x) {
    return std::tuple{!is_unused_database(*x), x->name() == "default",
                      x->usage().requests_per_second(), x->usage().bytes()};
  };
  std::stable_sort(affected.begin(), affected.end(),
                   [&importance](const auto* x, const auto* y) {
                     return importance(x) > importance(y);
                   });
  auto idle
    = std::count_if(affected.begin(), affected.end(), [](const auto* x) {
        return is_unused_database(*x);
      });
  std::vector<std::string> result;
  partition_count of_idle;
  for (const auto* x : affected) {
    const auto& own = by_keyspace.at(x->name());
    if (idle > 1 && is_unused_database(*x)) {
      of_idle.affected += own.affected;
      of_idle.all += own.all;
    } else {
      result.push_back(count_text(own, x->name()));
    }
  }
  if (idle > 1)
    result.push_back(
      count_text(of_idle, std::to_string(idle) + " idle Redis databases"));
  return result;
}

} // namespace covey::runtime
