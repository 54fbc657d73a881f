#include "covey/client/common/unused_databases.hpp"

#include "covey/messages/keyspace_fields.hpp"
#include "covey/messages/status/unused_database.hpp"

#include <algorithm>
#include <set>

namespace covey::client {

namespace {

bool has_preset_options(const wire::KeyspaceStatus& ks,
                        const wire::KeyspaceStatus& first) {
  for (const auto& option : core::keyspace_options()) {
    auto value = find_option(ks, option).value_or(option.initial);
    auto is_usual = value == option.initial;
    if (option.key == "policy")
      is_usual = value == "linearizable";
    else if (option.key == "replication")
      is_usual = value == first.replication();
    else if (option.key == "stale-reads")
      is_usual = is_usual || value == "auto";
    else if (option.key == "serves")
      is_usual = is_usual || value == "redis:" + ks.name().substr(2);
    if (!is_usual)
      return false;
  }
  return ks.closing().empty();
}

} // namespace

std::vector<std::string> take_unused_databases(wire::StatusReply& status) {
  auto& all = *status.mutable_keyspaces();
  auto first = std::find_if(all.begin(), all.end(), [](const auto& ks) {
    return ks.name() == "default";
  });
  std::set<int64_t> numbers;
  // A description leaves these out, so it must be certain that nothing is lost.
  for (const auto& ks : all)
    if (first != all.end() && is_unused_database(ks) && ks.usage().complete()
        && has_preset_options(ks, *first))
      numbers.insert(database_number(ks.name()));
  std::vector<std::string> result;
  if (numbers.size() < 2)
    return result;
  result.reserve(numbers.size());
  for (auto n : numbers)
    result.push_back("db" + std::to_string(n));
  all.erase(std::remove_if(all.begin(), all.end(),
                           [&numbers](const auto& ks) {
                             return numbers.count(database_number(ks.name()))
                                    != 0;
                           }),
            all.end());
  return result;
}

std::string unused_databases_line(const std::vector<std::string>& names) {
  std::string list;
  for (size_t i = 0, end = 1; i < names.size(); i = end++) {
    while (end < names.size()
           && database_number(names[end])
                == database_number(names[end - 1]) + 1)
      ++end;
    list += (i == 0 ? "" : ", ") + names[i]
            + (end - i > 1 ? " to " + names[end - 1] : "");
  }
  return std::to_string(names.size()) + " unused Redis databases (" + list
         + ") have the preset's settings; --all lists them\n";
}

} // namespace covey::client
