#include "covey/actors/storage/key_filter.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/storage/layout.hpp"

#include <utility>

namespace covey {

using storage::status;

namespace {

/// The filter is saved in parts, so that a transaction fits into any cache.
constexpr size_t filter_part_bytes = 512 << 10;
constexpr uint32_t filter_parts_per_commit = 4;
/// Fewer deleted keys are not worth a rebuild.
constexpr uint64_t min_stale_filter_keys = 10'000;

} // namespace

void key_filter::load(shard_transaction& transaction, bool clean_shutdown) {
  auto& session = transaction.session();
  auto shard = context_.config.shard;
  auto is_redundant = context_.config.engine->has_sorted_runs();
  std::string bytes;
  std::string_view part;
  uint32_t parts = 0;
  while (
    session.get(storage::system_table, storage::filter_row(shard, parts), part)
    == status::ok) {
    if (!is_redundant)
      bytes.append(part);
    ++parts;
  }
  auto remove_parts = [&] {
    auto result = status::ok;
    for (uint32_t i = 0; i < parts && result == status::ok; ++i)
      result
        = session.remove(storage::system_table, storage::filter_row(shard, i));
    return result;
  };
  auto removed = parts > 0 && transaction.run(remove_parts) == status::ok;
  if (removed)
    context_.config.engine->sync();
  if (is_redundant)
    return;
  auto saved = core::bloom_filter::decode(bytes);
  // A filter that was saved before a crash may lack keys.
  complete_ = saved && removed && clean_shutdown;
  if (complete_)
    filter_ = std::move(*saved);
  else
    rebuild_from_.emplace();
}

status key_filter::save(shard_transaction& transaction) const {
  if (!complete_)
    return status::ok;
  auto bytes = filter_.encode();
  return transaction.run([&] {
    uint32_t part = 0;
    auto result = status::ok;
    for (size_t at = 0; at < bytes.size() && result == status::ok;
         at += filter_part_bytes) {
      result = transaction.session().put(
        storage::system_table,
        storage::filter_row(context_.config.shard, part++),
        std::string_view{bytes}.substr(at, filter_part_bytes));
      if (result == status::ok && part % filter_parts_per_commit == 0)
        result = transaction.commit_and_continue();
    }
    return result;
  });
}

void key_filter::add(std::string_view key) {
  if (!complete_ && !rebuild_from_)
    return;
  auto hash = core::hash64(key);
  if (complete_)
    filter_.add_hash(hash);
  if (rebuild_from_)
    written_.push_back(hash);
}

void key_filter::rebuild_if_stale(uint64_t records) {
  if (complete_ && !rebuild_from_
      && filter_.size() > 2 * records + min_stale_filter_keys)
    rebuild_from_.emplace();
}

std::optional<rows_query> key_filter::next_query() {
  if (!rebuild_from_)
    return std::nullopt;
  rows_query query;
  query.table = context_.config.shard;
  query.filter = true;
  query.from = *rebuild_from_;
  query.written = std::exchange(written_, {});
  return query;
}

void key_filter::take(const rows_page& page) {
  if (page.filter) {
    filter_ = std::move(*page.filter);
    for (auto hash : std::exchange(written_, {}))
      filter_.add_hash(hash);
    complete_ = true;
    rebuild_from_.reset();
    context_.node->log->debug(
      "storage-shard {}: rebuilt the Bloom filter with {} keys",
      context_.config.shard, filter_.size());
  } else if (rebuild_from_) {
    rebuild_from_ = page.last + '\0';
  }
}

void key_filter::abort_rebuild() {
  if (rebuild_from_)
    context_.node->log->error(
      "storage-shard {}: cannot rebuild the Bloom filter because disk reads "
      "keep failing; check the disk and restart the node",
      context_.config.shard);
  rebuild_from_.reset();
}

} // namespace covey
