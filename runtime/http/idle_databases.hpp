// Keeps the preset's spare Redis databases from crowding the console.

#pragma once

#include "covey/messages/client.pb.h"

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace covey::runtime {

/// The linearizable keyspaces dbN without a quota, in which no keys or requests
/// have been counted. Empty unless there are several.
std::vector<std::string> idle_databases(const wire::StatusReply& status);

/// Some of the partitions of a keyspace.
struct partition_count {
  size_t affected = 0;
  size_t all = 0;
};

/// Texts such as "1 of 4 in shop" for the keyspaces with affected partitions:
/// `default` first, then the busiest and largest. The idle databases share the
/// last text.
std::vector<std::string>
describe_counts(const wire::StatusReply& status,
                const std::map<std::string, partition_count>& by_keyspace);

} // namespace covey::runtime
