// The file MEMBER: who the node of a data directory is.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/storage/failure.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace covey::storage {

/// Written before anybody is told of it. Without an epoch that has it, the id
/// is one to become a member with.
struct member_mark {
  core::uuid id;
  /// Hash of the epoch that the cluster began with. Zero: the configuration
  /// gives that epoch.
  uint64_t seed_hash = 0;
  /// The newest that was known when this was written.
  std::optional<core::epoch> epoch;
  /// The cluster version, or 0 if the node knows of none. A release that lacks
  /// this version refuses the file, and therefore never opens the store.
  uint32_t cluster_version = 0;

  bool admitted() const {
    return epoch && epoch->find_member(id);
  }
};

inline constexpr const char* member_file = "MEMBER";

/// Bytes of the file (docs/internals/format/member.md).
std::string encode_member(const member_mark& x);
/// Nothing if the bytes are not exactly one mark.
std::optional<member_mark> decode_member(std::string_view bytes);

/// Nothing, and no `error`, if `directory` has none.
std::optional<member_mark> read_member(const std::string& directory,
                                       failure& error);
/// Creates the directory if it is missing. On disk when it returns true.
bool write_member(const std::string& directory, const member_mark& x,
                  failure& error);

/// Applies `edit` to the stored mark, or to `initial` if the file is missing or
/// damaged, and writes the result if it differs. Any thread may call it.
bool update_member(const std::string& directory, const member_mark& initial,
                   const std::function<void(member_mark&)>& edit,
                   failure& error);

void forget_member(const std::string& directory);

} // namespace covey::storage
