// Which keyspace the options of an import give to each database of Redis.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace covey::core::migration {

struct database_mapping {
  /// An empty name means no keyspace. Skipped databases are not listed.
  std::map<uint64_t, std::string> named;
  std::set<uint64_t> skipped;
  /// Any other database N goes to dbN, unless `named` has that keyspace.
  bool has_default_names = true;

  /// Empty if the database is skipped or has no keyspace.
  std::string keyspace_of(uint64_t database) const;
};

/// The text has no spaces. Markers store it.
std::string encode_mapping(const database_mapping& x);
std::optional<database_mapping> decode_mapping(std::string_view text);

} // namespace covey::core::migration
