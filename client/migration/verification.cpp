#include "covey/client/migration/verification.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/redis/migration/comparison.hpp"

namespace covey::client {

namespace {

/// By MEMORY USAGE. The source serves nobody else while it dumps a group.
constexpr int64_t max_group_bytes = 4 << 20;
constexpr int64_t max_compared_key_bytes = 32 << 20;
constexpr const char* not_compared = "is too large to compare";

core::migration::dumped_key dumped(core::reply& payload, int64_t expiry_ms) {
  if (payload.what != core::reply::kind::bulk)
    return {};
  return {std::move(payload.text),
          static_cast<uint64_t>(std::max<int64_t>(expiry_ms, 0))};
}

} // namespace

target_port::replies
verification::ask_source(const std::vector<redis_command>& commands) {
  auto result = source_.pipeline(commands);
  for (const auto& x : result)
    if (x.is_error())
      report_.stop("cannot read the source for --verify: " + x.text);
  return report_.ok() ? result : target_port::replies{};
}

void verification::note(uint64_t& counter, const std::string& key,
                        const std::string& what) {
  ++counter;
  report_.say("covey: key '" + key + "' of database "
              + std::to_string(database_) + ' ' + what + '.');
}

void verification::compare(const key_list& keys) {
  if (keys.empty())
    return;
  std::vector<redis_command> on_source{{"MULTI"}};
  std::vector<redis_command> on_copy;
  for (const auto& key : keys) {
    on_source.insert(on_source.end(), {{"DUMP", key}, {"PTTL", key}});
    on_copy.insert(on_copy.end(), {{"DUMP", key}, {"PEXPIRETIME", key}});
  }
  on_source.insert(on_source.end(),
                   {{"TIME"}, {"INFO", "replication"}, {"EXEC"}});
  auto replies = ask_source(on_source);
  if (replies.empty())
    return;
  auto& originals = replies.back().items;
  originals.resize(on_copy.size() + 2);
  auto& time = originals[on_copy.size()].items;
  auto offset
    = core::migration::parse_source_status(originals.back().text).offset;
  if (!offset || time.size() != 2)
    return report_.stop("the source does not report its time and offset");
  auto now_ms = core::to_integer(time[0].text).value_or(0) * 1000
                + core::to_integer(time[1].text).value_or(0) / 1000;
  link_.advance_to(*offset);
  auto copies = target_.port.run(port_database_, on_copy);
  for (size_t i = 0; i < copies.size(); i += 2) {
    if (copies[i].is_error()) {
      note(different, keys[i / 2],
           "cannot be read in covey: " + copies[i].text);
      continue;
    }
    ++compared;
    auto left_ms = originals[i + 1].number;
    auto why = core::migration::difference(
      dumped(originals[i], left_ms < 0 ? 0 : now_ms + left_ms),
      dumped(copies[i], copies[i + 1].number), static_cast<uint64_t>(now_ms));
    if (!why.empty())
      note(different, keys[i / 2], "differs: " + why);
  }
  if (report_.is_progress_due())
    report_.show_progress(std::to_string(compared) + " keys compared");
}

void verification::compare_page(key_list keys) {
  std::vector<redis_command> commands;
  for (const auto& key : keys)
    commands.push_back({"MEMORY", "USAGE", key});
  auto sizes = ask_source(commands);
  key_list group;
  int64_t bytes = 0;
  for (size_t i = 0; i < sizes.size(); ++i) {
    if (sizes[i].number > max_compared_key_bytes) {
      note(too_large, keys[i], not_compared);
      continue;
    }
    group.push_back(std::move(keys[i]));
    bytes += sizes[i].number;
    if (bytes > max_group_bytes) {
      compare(std::exchange(group, {}));
      bytes = 0;
    }
  }
  compare(group);
}

void verification::compare_extra_keys(key_list copies) {
  std::vector<redis_command> commands;
  for (const auto& key : copies)
    commands.push_back({"EXISTS", key});
  auto found = ask_source(commands);
  key_list extra;
  for (size_t i = 0; i < found.size(); ++i)
    if (found[i].number == 0 && copies[i] != core::migration::marker_key)
      extra.push_back(std::move(copies[i]));
  compare(extra);
  // Acknowledges to the source, which drops a silent replica.
  link_.step(link_.applied());
}

void verification::run() {
  source_.open(endpoint_);
  for (const auto& [database, port_database] : target_.databases()) {
    database_ = database;
    port_database_ = port_database;
    ask_source({{"SELECT", std::to_string(database)}});
    std::string cursor = "0";
    do {
      auto page = ask_source({{"SCAN", cursor, "COUNT", "500"}});
      if (page.empty())
        return;
      compare_page(keys_of_page(std::move(page.front()), cursor));
      link_.step(link_.applied());
    } while (cursor != "0");
    target_.port.scan(port_database, [this](key_list keys) {
      compare_extra_keys(std::move(keys));
    });
  }
}

} // namespace covey::client
