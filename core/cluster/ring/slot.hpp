// Slots: which part of the key space a key belongs to.

#pragma once

#include <cstdint>
#include <string_view>

namespace covey::core {

/// Nodes and clients have 16384. The simulation may be built with fewer, to be
/// faster (docs/internals/design/simulation.md).
#ifdef COVEY_SLOTS
inline constexpr uint32_t slot_count = COVEY_SLOTS;
#else
inline constexpr uint32_t slot_count = 16384;
#endif
static_assert(slot_count > 1 && slot_count <= 16384
              && (slot_count & (slot_count - 1)) == 0);

/// CRC16, XMODEM: polynomial 0x1021, initial value 0, not reflected.
uint16_t crc16(std::string_view bytes);

/// CRC16 of `key` modulo the number of slots. With `hash_tags`, if the key has
/// a `{` and a
/// `}` after it with something between, only what is between the first `{` and
/// the first `}` after it counts. Source: the Redis Cluster specification.
uint16_t slot_of(std::string_view key, bool hash_tags);

/// Position of slot `s` on the ring of 2^64.
inline uint64_t slot_position(uint16_t slot) {
  return slot * ((uint64_t{1} << 63) / (slot_count / 2));
}

/// Shard of a slot among `shards`: contiguous ranges, as even as they can be.
inline uint32_t shard_of(uint16_t slot, uint32_t shards) {
  return static_cast<uint32_t>(slot) * shards / slot_count;
}

/// The first slot of a shard; of shard `shards`: one past the last slot.
inline uint32_t first_slot_of(uint32_t shard, uint32_t shards) {
  return (shard * slot_count + shards - 1) / shards;
}

} // namespace covey::core
