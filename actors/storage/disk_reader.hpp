// Reads sorted runs for a shard, whose thread must not wait for the disk.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/storage/page_scan.hpp"
#include "covey/actors/storage/range_query.hpp"
#include "covey/messages/handles.hpp"
#include "covey/storage/engine.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace covey {

/// Asks a disk reader to read records, so that the shard finds them cached.
struct keys_query {
  storage::table_id table = 0;
  std::vector<std::string> keys;
};

/// The first two queries discard what they read, and ignore errors: the shard
/// repeats the read, and reports the error then.
using disk_reader_actor = caf::typed_actor<
  // Returns how many of the first keys were read; at least one.
  caf::replies_to<keys_query>::with<uint64_t>,
  // Returns how many rows were read.
  caf::replies_to<range_query>::with<uint64_t>,
  caf::replies_to<page_query>::with<page_result>,
  caf::replies_to<storage::table_id, versions_query>::with<versions_page>>;

/// The error handler for requests to readers, which exit only with the node.
inline constexpr auto ignore_reader_exit = [](const caf::error&) {};

struct disk_reader_config {
  /// Outlives the actor.
  storage::engine* engine = nullptr;
  /// A keys_query ends after this long, so that its first keys need not wait
  /// for the rest on a slow disk.
  uint64_t turn_us = 1'000;
  /// It also ends after this much, because the engine caches few fetched rows.
  size_t turn_bytes = 256 << 10;
};

struct disk_reader_state {
  uint64_t read(const keys_query& query);
  uint64_t read(const range_query& query);

  disk_reader_config config;
  node_context_ptr node;
  std::unique_ptr<storage::session> session;

  static inline constexpr const char* name = "disk-reader";
};

/// Spawn detached in production.
disk_reader_actor::behavior_type
disk_reader(disk_reader_actor::stateful_pointer<disk_reader_state> self,
            const disk_reader_config& config, const node_context_ptr& node);

} // namespace covey

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::keys_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::range_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::page_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::page_result)
