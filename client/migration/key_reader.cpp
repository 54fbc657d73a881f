#include "covey/client/migration/key_reader.hpp"

#include "covey/client/common/retries.hpp"
#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// By MEMORY USAGE. The source buffers the replies for a whole group.
constexpr uint64_t max_group_bytes = 4 << 20;
/// MEMORY USAGE only samples, so a payload may still be too large for RESTORE.
constexpr size_t max_restored_bytes = 16 << 20;

/// The error concerns a command or its key, and not the server.
bool is_about_command(const std::string& error) {
  return core::migration::is_refusal(error) || error.rfind("WRONGTYPE", 0) == 0
         || error.rfind("NOGROUP", 0) == 0;
}

uint64_t size_in(const core::reply& x) {
  return x.is_error() ? 0
                      : static_cast<uint64_t>(std::max<int64_t>(x.number, 0));
}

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

target_port::replies key_reader::ask(const std::vector<redis_command>& commands,
                                     size_t fallible) {
  for (retry_schedule retries; ok();) {
    auto result = link_.probe.read(database_, commands);
    auto failed = result.begin();
    for (size_t i = 0; failed != result.end(); ++i, ++failed)
      if (failed->is_error()
          && (i >= fallible || !is_about_command(failed->text)))
        break;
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
      if (key != core::migration::marker_key
          && key != core::migration::probe_key
          && !core::migration::is_staging_key(key)
          && link_.slots().has_key(key))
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

target_port::replies key_reader::ask_at(std::vector<redis_command> commands,
                                        size_t fallible, bool is_atomic,
                                        key_sample& at) {
  auto count = commands.size();
  commands.insert(commands.end(), {{"TIME"}, {"INFO", "replication"}});
  if (is_atomic) {
    commands.insert(commands.begin(), {"MULTI"});
    commands.push_back({"EXEC"});
  }
  auto replies = ask(commands, is_atomic ? 0 : fallible);
  if (replies.empty())
    return {};
  auto found = std::move(is_atomic ? replies.back().items : replies);
  found.resize(count + 2);
  const auto& time = found[count].items;
  if (time.size() != 2) {
    context_.report.stop("the source does not report its time; allow TIME");
    return {};
  }
  at.now_ms = static_cast<uint64_t>(
    core::to_integer(time[0].text).value_or(0) * 1000
    + core::to_integer(time[1].text).value_or(0) / 1000);
  at.offset = core::migration::parse_source_status(found.back().text)
                .offset.value_or(0);
  found.resize(count);
  return found;
}

redis_command key_reader::expiry_command(const std::string& key) const {
  return {link_.status().has_exact_expiry ? "PEXPIRETIME" : "PTTL", key};
}

int64_t key_reader::expiry_of(const core::reply& x, uint64_t now_ms) const {
  // A key that has expired since it was read gets a time in the past.
  auto is_absolute = link_.status().has_exact_expiry && x.number >= 0;
  return x.number == -1
           ? 0
           : x.number + (is_absolute ? 0 : static_cast<int64_t>(now_ms));
}

std::optional<key_sample> key_reader::dump(key_list keys, bool is_atomic) {
  std::vector<redis_command> commands;
  for (const auto& key : keys)
    commands.insert(commands.end(), {{"DUMP", key}, expiry_command(key)});
  key_sample result{std::move(keys)};
  auto found = ask_at(std::move(commands), 0, is_atomic, result);
  if (found.empty())
    return std::nullopt;
  for (size_t i = 0; i < found.size(); i += 2)
    result.values.push_back(
      dumped(found[i], expiry_of(found[i + 1], result.now_ms)));
  return result;
}

std::optional<key_sample> key_reader::read_atomically(const std::string& key) {
  return dump({key}, link_.applied().has_value());
}

std::optional<key_reading>
key_reader::read_atomically(const std::string& key,
                            std::vector<redis_command> reads) {
  auto count = reads.size();
  reads.push_back(expiry_command(key));
  key_sample at;
  auto found = ask_at(std::move(reads), count, link_.applied().has_value(), at);
  if (found.empty())
    return std::nullopt;
  auto expiry_ms = std::max<int64_t>(expiry_of(found.back(), at.now_ms), 0);
  found.pop_back();
  return {{std::move(found), static_cast<uint64_t>(expiry_ms), at.offset}};
}

bool key_reader::has_field_expiry() {
  // A source may hide the command, or have it and report an earlier version.
  if (link_.status().has_field_expiry)
    return true;
  if (!has_field_expiry_) {
    auto found = ask({{"COMMAND", "INFO", "HPEXPIRETIME"}}, 1);
    has_field_expiry_ = !found.empty() && !found.front().items.empty()
                        && !found.front().items.front().items.empty();
  }
  return *has_field_expiry_;
}

std::vector<core::migration::key_measure>
key_reader::measure(const key_list& keys) {
  std::vector<redis_command> commands;
  for (const auto& key : keys)
    commands.insert(
      commands.end(),
      {{"TYPE", key}, {"MEMORY", "USAGE", key, "SAMPLES", "500"}});
  auto found = ask(commands, commands.size());
  std::vector<core::migration::key_measure> result;
  std::vector<size_t> counted;
  commands.clear();
  for (size_t i = 0; i < found.size(); i += 2) {
    auto& x = result.emplace_back();
    x = {found[i].is_error() ? "" : found[i].text, size_in(found[i + 1])};
    x.has_batch_reads = link_.status().has_exact_expiry;
    x.has_field_expiry = x.type == "hash" && has_field_expiry();
    auto length = core::migration::length_command(x.type, keys[i / 2]);
    // Most keys are small strings, and their length does not matter.
    if (length.empty() || (x.type == "string" && x.bytes != 0 && !x.is_large()))
      continue;
    counted.push_back(i / 2);
    commands.push_back(std::move(length));
  }
  auto lengths = ask(commands, commands.size());
  for (size_t i = 0; i < lengths.size(); ++i)
    result[counted[i]].length = size_in(lengths[i]);
  if (!ok())
    result.clear();
  return result;
}

std::optional<core::migration::key_page>
key_reader::next_page(core::migration::key_pager& pager) {
  auto request = pager.request();
  auto replies = ask(request, request.size());
  if (replies.empty())
    return std::nullopt;
  auto page = pager.take(std::move(replies));
  if (!pager.error.empty())
    return std::nullopt;
  return page;
}

key_list key_reader::read(const key_list& keys,
                          const std::function<void(key_sample)>& consume) {
  auto sizes = measure(keys);
  key_list large;
  key_list group;
  uint64_t bytes = 0;
  for (size_t i = 0; i < sizes.size(); ++i) {
    (sizes[i].is_large() ? large : group).push_back(keys[i]);
    bytes += sizes[i].is_large() ? 0 : sizes[i].estimate();
    if (group.empty() || (bytes <= max_group_bytes && i + 1 < keys.size()))
      continue;
    bytes = 0;
    auto all = dump(std::exchange(group, {}), false);
    if (!all)
      break;
    key_sample sample{{}, {}, all->now_ms, all->offset};
    for (size_t j = 0; j < all->keys.size(); ++j) {
      auto& value = all->values[j];
      auto fits = !value.payload || value.payload->size() <= max_restored_bytes;
      (fits ? sample.keys : large).push_back(std::move(all->keys[j]));
      if (fits)
        sample.values.push_back(std::move(value));
    }
    if (!sample.keys.empty())
      consume(std::move(sample));
  }
  return large;
}

} // namespace covey::client
