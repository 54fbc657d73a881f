#include "covey/client/migration/large_copies.hpp"

#include "covey/core/redis/migration/notifications.hpp"

#include <algorithm>
#include <utility>

namespace covey::client {

namespace {

constexpr int max_pass_failures = 3;

} // namespace

void large_copies::add(uint64_t database, const std::string& key,
                       bool is_scanned) {
  for (auto& x : passes_)
    if (x.database == database && x.key == key && !x.pager) {
      x.is_scanned = x.is_scanned && is_scanned;
      return;
    }
  passes_.push_back({++last_ticket_, database, key, is_scanned});
}

void large_copies::cancel(uint64_t database, const std::string& key) {
  for (auto i = passes_.begin(); i != passes_.end();) {
    auto is_cancelled = i->database == database && i->key == key;
    if (is_cancelled)
      discard(*i);
    i = is_cancelled ? passes_.erase(i) : std::next(i);
  }
}

void large_copies::clear() {
  if (!passes_.empty())
    discard(passes_.front());
  passes_.clear();
}

bool large_copies::has(const std::string& key) const {
  return std::any_of(passes_.begin(), passes_.end(), [&key](const pass& x) {
    return x.key == key;
  });
}

bool large_copies::write(const pass& x, std::vector<redis_command> commands,
                         bool ends_pass) {
  auto offset = context_.target.last_applied(shard_);
  core::migration::write_batch batch;
  auto& writes = batch.writes[x.database];
  for (auto& words : commands) {
    if (writes.empty() || !ends_pass) {
      writes.push_back({++offset, core::migration::title_of_copy(x.key), {}});
      writes.back().is_scanned = x.is_scanned || !ends_pass;
    }
    writes.back().effect.commands.push_back(std::move(words));
  }
  auto losses = context_.report.losses;
  if (!writes.empty())
    context_.target.apply(std::move(batch), shard_);
  return context_.report.losses == losses;
}

void large_copies::discard(pass& x) {
  if (std::exchange(x.has_written, false))
    write(x, {{"DEL", x.copy}});
  x.pager.reset();
}

void large_copies::retry(pass& x, const std::string& why) {
  discard(x);
  if (++x.failures < max_pass_failures)
    return;
  context_.report.lose("covey: key '" + x.key + "' was not stored: " + why
                       + '.');
  passes_.pop_front();
}

void large_copies::begin(pass& x, key_reader& reader) {
  auto sizes = reader.measure({x.key});
  const auto* keyspace = context_.map.require(x.database, context_.report);
  if (sizes.empty() || keyspace == nullptr)
    return;
  auto& size = sizes.front();
  x.type = size.type;
  // In an ordered keyspace, RENAME needs two keys with the same leading tag.
  x.copy = keyspace->ordered() ? x.key : core::migration::staging_key(x.key);
  if (size.length != 0 || x.type == "stream")
    x.pager = core::migration::make_key_pager(x.key, size, x.copy);
  if (x.pager) {
    write(x, {{"DEL", x.copy}});
  } else if (x.type == "none" || (x.type == "string" && !size.is_large())) {
    // It has been deleted or replaced since it was queued.
    if (auto sample = reader.read_atomically(x.key)) {
      auto copy
        = core::migration::copying_write(x.key, std::move(sample->values[0]));
      write(x, std::move(copy.effect.commands), true);
      passes_.pop_front();
    }
  } else {
    retry(x, "it is too large for DUMP, and its type '" + x.type
               + "' cannot be read in pages");
  }
}

void large_copies::complete(pass& x, key_reader& reader) {
  auto last = reader.read_atomically(x.key, {{"TYPE", x.key}});
  if (!last)
    return;
  if (last->replies.front().text != x.type || !x.has_written)
    return retry(x, "it was replaced each time that it was read");
  std::vector<redis_command> commands{{"PERSIST", x.copy}};
  if (last->expires_at_ms != 0)
    commands.front()
      = {"PEXPIREAT", x.copy,
         std::to_string(core::migration::held_expiry(last->expires_at_ms))};
  if (x.copy != x.key)
    commands.push_back({"RENAME", x.copy, x.key});
  if (!write(x, std::move(commands), true))
    discard(x);
  passes_.pop_front();
}

void large_copies::step() {
  if (passes_.empty())
    return;
  auto& x = passes_.front();
  key_reader reader{context_, link_, x.database};
  if (!x.pager)
    return begin(x, reader);
  if (x.pager->request().empty())
    return complete(x, reader);
  auto page = reader.next_page(*x.pager);
  if (!page) {
    if (auto why = x.pager->error; !why.empty())
      retry(x, "the source replies " + why);
    return;
  }
  x.has_written = x.has_written || !page->writes.empty();
  // The refusal has been named. A key without one of its pages would be wrong.
  if (!write(x, std::move(page->writes))) {
    discard(x);
    passes_.pop_front();
  }
}

} // namespace covey::client
