#include "covey/client/migration/key_reader.hpp"

#include "covey/client/common/retries.hpp"
#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// By MEMORY USAGE. The source buffers the replies for a whole group.
constexpr int64_t max_group_bytes = 4 << 20;
constexpr int64_t max_dumped_key_bytes = 32 << 20;
/// For a source that refuses MEMORY USAGE.
constexpr int64_t assumed_key_bytes = 64 << 10;

std::vector<redis_command> for_each_of(const key_list& keys,
                                       const redis_command& head) {
  std::vector<redis_command> result(keys.size(), head);
  for (size_t i = 0; i < keys.size(); ++i)
    result[i].push_back(keys[i]);
  return result;
}

} // namespace

core::migration::dumped_key dumped(core::reply& payload, int64_t expiry_ms) {
  if (payload.what != core::reply::kind::bulk)
    return {};
  return {std::move(payload.text),
          static_cast<uint64_t>(std::max<int64_t>(expiry_ms, 0))};
}

bool key_reader::ok() {
  return context_.report.ok() && link_.is_open();
}

target_port::replies
key_reader::ask(const std::vector<redis_command>& commands) {
  for (retry_schedule retries; ok();) {
    auto result = link_.probe.read(database_, commands);
    auto failed = std::find_if(result.begin(), result.end(), [](const auto& x) {
      return x.is_error();
    });
    if (failed == result.end())
      return result;
    // A failover of another shard causes CLUSTERDOWN, which needs no new link.
    if (core::migration::is_refusal(failed->text))
      context_.report.stop("cannot read the keys of " + link_.name() + ": "
                           + failed->text
                           + "; allow the command, or import an RDB file");
    else if (failed->text.rfind("CLUSTERDOWN", 0) != 0 || !retries.pause())
      link_.close(failed->text);
  }
  return {};
}

void key_reader::list(const page_consumer& consume) {
  std::string cursor = "0";
  do {
    auto page = ask({{"SCAN", cursor, "COUNT", "500"}});
    if (page.empty())
      return;
    consume(keys_of_page(std::move(page.front()), cursor));
    context_.serve_others(link_);
  } while (cursor != "0");
}

void key_reader::list_surplus(const page_consumer& consume) {
  auto claimed = context_.target.databases();
  if (claimed.count(database_) == 0 || !ok())
    return;
  context_.target.port.scan(claimed[database_], [&](key_list page) {
    key_list own;
    for (auto& key : page)
      if (key != core::migration::marker_key && link_.slots().has_key(key))
        own.push_back(std::move(key));
    auto found = ask(for_each_of(own, {"EXISTS"}));
    key_list surplus;
    for (size_t i = 0; i < found.size(); ++i)
      if (found[i].number == 0)
        surplus.push_back(std::move(own[i]));
    if (ok())
      consume(surplus);
    context_.serve_others(link_);
  });
}

std::optional<key_sample> key_reader::dump(key_list keys, bool is_atomic) {
  auto is_exact = link_.status().has_exact_expiry;
  std::vector<redis_command> commands;
  for (const auto& key : keys)
    commands.insert(commands.end(),
                    {{"DUMP", key}, {is_exact ? "PEXPIRETIME" : "PTTL", key}});
  commands.insert(commands.end(), {{"TIME"}, {"INFO", "replication"}});
  auto count = commands.size();
  if (is_atomic) {
    commands.insert(commands.begin(), {"MULTI"});
    commands.push_back({"EXEC"});
  }
  auto replies = ask(commands);
  if (replies.empty())
    return std::nullopt;
  auto& found = is_atomic ? replies.back().items : replies;
  found.resize(count);
  const auto& time = found[count - 2].items;
  if (time.size() != 2) {
    context_.report.stop("the source does not report its time; allow TIME");
    return std::nullopt;
  }
  auto now_ms = core::to_integer(time[0].text).value_or(0) * 1000
                + core::to_integer(time[1].text).value_or(0) / 1000;
  key_sample result{
    std::move(keys),
    {},
    static_cast<uint64_t>(now_ms),
    core::migration::parse_source_status(found.back().text).offset.value_or(0)};
  for (size_t i = 0; i + 2 < count; i += 2) {
    // A key that has expired since its DUMP gets a time in the past.
    auto ms = found[i + 1].number;
    auto origin_ms = is_exact && ms >= 0 ? 0 : now_ms;
    result.values.push_back(dumped(found[i], ms == -1 ? 0 : origin_ms + ms));
  }
  return result;
}

std::optional<key_sample> key_reader::read_atomically(const std::string& key) {
  return dump({key}, link_.applied().has_value());
}

key_list key_reader::read(const key_list& keys,
                          const std::function<void(key_sample)>& consume) {
  auto sizes
    = link_.probe.read(database_, for_each_of(keys, {"MEMORY", "USAGE"}));
  key_list too_large;
  key_list group;
  int64_t bytes = 0;
  for (size_t i = 0; i < keys.size(); ++i) {
    auto size = sizes[i].is_error() ? assumed_key_bytes : sizes[i].number;
    (size > max_dumped_key_bytes ? too_large : group).push_back(keys[i]);
    bytes += size;
    if (group.empty() || (bytes <= max_group_bytes && i + 1 < keys.size()))
      continue;
    bytes = 0;
    if (auto sample = dump(std::exchange(group, {}), false))
      consume(std::move(*sample));
  }
  return too_large;
}

} // namespace covey::client
