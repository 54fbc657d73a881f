// Keys of the store: where records and the rest lie
// (docs/internals/format/keys.md).

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/uuid.hpp"

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <endian.h>
#include <optional>
#include <string>
#include <string_view>

namespace covey::storage {

/// Key of a record: group (4 bytes), slot (2), keyspace (4), all big endian,
/// then the user's key. A slot of a group is one contiguous range.
std::string record_key(uint32_t group, uint16_t slot, uint32_t keyspace,
                       std::string_view key);

inline constexpr size_t record_prefix_bytes = 10;

/// The same, into `record_prefix_bytes + key.size()` bytes at `buffer`.
inline std::string_view write_record_key(char* buffer, uint32_t group,
                                         uint16_t slot, uint32_t keyspace,
                                         std::string_view key) {
  auto put = [buffer](size_t offset, auto big_endian) {
    std::memcpy(buffer + offset, &big_endian, sizeof(big_endian));
  };
  put(0, uint32_t{htobe32(group)});
  put(4, uint16_t{htobe16(slot)});
  put(6, uint32_t{htobe32(keyspace)});
  key.copy(buffer + record_prefix_bytes, key.size());
  return {buffer, record_prefix_bytes + key.size()};
}

struct record_position {
  uint32_t group = 0;
  uint16_t slot = 0;
  uint32_t keyspace = 0;
  std::string_view key;
};

/// Splits a record key; false if it is too short to be one. `out.key` points
/// into `bytes`.
inline bool parse_record_key(std::string_view bytes, record_position& out) {
  if (bytes.size() < record_prefix_bytes)
    return false;
  core::byte_reader in{bytes};
  out = {in.u32(), in.u16(), in.u32(), bytes.substr(record_prefix_bytes)};
  return true;
}

/// Keyspace and key of a record key: what is left without group and slot.
inline std::string_view named_part(std::string_view record_key) {
  return record_key.substr(6);
}

/// First key of a slot, and the first key after slot `slot` (slot 16384 is the
/// end of the group).
std::string slot_begin(uint32_t group, uint32_t slot);

// Rows of the system table.
/// Identity and run, as in the marker file.
std::string identity_row();
std::string runs_row();
/// Keyspaces that the store was used with, and their replication.
std::string keyspaces_row();
/// What the actor that knows `name` keeps.
std::string kept_row(std::string_view name);
/// Such a name: the newest run that was met of a member.
std::string met_name(const core::uuid& member);
/// Sequence of a shard's last commit, written in the same transaction.
std::string sequence_row(uint32_t shard);
/// Sequence of the last commit of a worker's Raft replicas that needed a flush.
/// The row of worker 0 exists if any Raft replica has committed.
std::string partition_sequence_row(uint32_t worker = 0);
/// The list of a shard's sorted runs.
std::string manifest_row(uint32_t shard);
/// This disk's Raft voter id, once the member's first one has been replaced.
std::string voter_row();
/// Incarnation, counter and clean-stop mark of a shard.
std::string shard_state_row(uint32_t shard);
/// What begins the rows of the hints that a shard has for a member. The key of
/// the record follows; so the hints for a member are one contiguous range.
std::string hint_prefix(uint32_t shard, const core::uuid& target);
/// The first key after all that begin with `prefix`, which does not end with
/// the byte 0xff.
std::string end_of_prefix(std::string prefix);
/// How many hints a shard has for each member, and their bytes.
std::string hint_totals_row(uint32_t shard);
/// A member misses something of a slot, and no hint tells what.
std::string repair_row(uint32_t shard, const core::uuid& target, uint32_t group,
                       uint16_t slot);
/// What begins all such rows of a shard.
std::string repair_prefix(uint32_t shard);

struct repair_position {
  core::uuid target;
  uint32_t group = 0;
  uint16_t slot = 0;
};

/// Splits the key of such a row; nothing if it is none.
std::optional<repair_position> parse_repair_row(std::string_view bytes);
/// What the rows that the shard keeps of its trees are made with.
std::string trees_row(uint32_t shard);
/// Of the shard's saved usage. A keyspace's ID follows, in decimal.
std::string usage_prefix(uint32_t shard);
/// What begins the rows of a shard's trees.
std::string tree_prefix(uint32_t shard);
/// The tree of a slot, or that it has changed since it was saved.
std::string tree_row(uint32_t shard, uint32_t group, uint16_t slot);
/// Splits a row of a tree; false if it is none of this shard.
bool parse_tree_row(std::string_view row, uint32_t shard, uint32_t& group,
                    uint16_t& slot);

/// What begins the rows of requests that a shard's records have forgotten.
std::string forgotten_prefix(uint32_t shard);
std::string forgotten_row(uint32_t shard, uint32_t place);

/// Prefix of the rows of a shard's open promises. The record key follows.
std::string promise_prefix(uint32_t shard);

/// What begins the rows of watermarks under which a shard has purged.
std::string watermark_prefix(uint32_t shard);
std::string watermark_row(uint32_t shard, uint32_t group, uint16_t slot);
/// Splits such a row; false if it is none of this shard.
bool parse_watermark_row(std::string_view row, uint32_t shard, uint32_t& group,
                         uint16_t& slot);

} // namespace covey::storage
