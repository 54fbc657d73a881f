// The parts of WiredTiger's file format that its API does not expose. They are
// those of block format 1.0, which every file states in its descriptor.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::storage {

/// The error of a read from a segment whose block has a wrong checksum, is not
/// the one that its parent names, or lies beyond the end of the file. It is
/// neither an errno value nor WiredTiger's.
inline constexpr int bad_block_error = -32001;
/// The same for rows whose `damage_state` is `lost`.
inline constexpr int lost_block_error = -32002;

/// The default `allocation_size` of a file.
inline constexpr uint32_t default_allocation_bytes = 4096;

struct file_extent {
  uint64_t offset = 0;
  uint64_t size = 0;
};

struct block_address {
  file_extent extent;
  uint32_t checksum = 0;
};

/// Whether the bytes that were read at `offset` are one whole block with the
/// right checksum. They are changed during the call.
bool is_intact_block(char* bytes, size_t size, uint64_t offset);

/// The content of a new file.
std::string descriptor_block(uint32_t allocation_bytes);

/// The block that lists a checkpoint's free extents, given the `addr` of the
/// checkpoint in the metadata. Its size is 0 if the file has no such list.
std::optional<block_address> find_free_list(std::string_view checkpoint,
                                            uint32_t allocation_bytes);
/// Nothing unless `block` is the list with this address. The extents may
/// include the list's own block.
std::optional<std::vector<file_extent>>
decode_free_list(std::string block, const block_address& address);

/// Where the records from `offset` on end in a file of WiredTiger's log.
/// Nothing unless only zeros follow. Checksums are not verified.
std::optional<uint64_t> end_of_log_records(std::string_view file,
                                           uint64_t offset);
/// Where the previous file ended when this one was begun. Nothing if the file
/// does not tell, as the first file of a process never does.
std::optional<uint64_t> stated_end_of_previous_log(std::string_view file);

} // namespace covey::storage
