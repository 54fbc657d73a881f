// Reads a shard's table from end to end, so that the shard need not.

#pragma once

#include "covey/core/cluster/ring/group_slot.hpp"
#include "covey/storage/engine.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace covey {

/// The next rows of a table.
struct rows_query {
  storage::table_id table = 0;
  /// The first one that is wanted, and the first that is not; empty: the ends
  /// of the table.
  std::string from;
  std::string to;
};

/// What a Merkle tree has to know of a record.
struct tree_row {
  uint64_t key_hash = 0;
  uint64_t version = 0;
};

struct slot_rows {
  core::group_slot at;
  std::vector<tree_row> rows;
  /// One of them cannot be decoded.
  bool damaged = false;
};

/// As many rows as one turn reads.
struct rows_page {
  /// False: the disk refuses.
  bool ok = false;
  /// In their order; slots without rows are missing.
  std::vector<slot_rows> slots;
  /// The last key read, and whether there are no more.
  std::string last;
  bool end = false;
};

using table_reader_actor
  = caf::typed_actor<caf::replies_to<rows_query>::with<rows_page>>;

struct table_reader_config {
  /// Outlives the actor.
  storage::engine* engine = nullptr;
  size_t max_rows = 8192;
  size_t max_bytes = 4 << 20;
  /// Called first, in the thread of the actor; may be empty.
  std::function<void()> begin;
};

struct table_reader_state {
  rows_page read(const rows_query& query);

  table_reader_config config;
  std::unique_ptr<storage::session> session;

  static inline constexpr const char* name = "table-reader";
};

/// Spawn detached in production: a table takes minutes to read.
table_reader_actor::behavior_type
table_reader(table_reader_actor::stateful_pointer<table_reader_state> self,
             const table_reader_config& config);

} // namespace covey

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::rows_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::rows_page)
