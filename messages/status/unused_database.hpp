// The preset's spare Redis databases, which the command and the console fold.

#pragma once

#include "covey/core/base/text.hpp"
#include "covey/messages/client.pb.h"

namespace covey {

/// The N of "dbN", or 0.
inline int64_t database_number(const std::string& name) {
  return name.rfind("db", 0) == 0 ? core::to_integer(name.substr(2)).value_or(0)
                                  : 0;
}

/// A writable, linearizable keyspace dbN without a quota, in which no keys or
/// requests have been counted. The counts may be incomplete.
inline bool is_unused_database(const wire::KeyspaceStatus& x) {
  return database_number(x.name()) > 0 && x.partitions() != 0
         && x.usage().keys() == 0 && x.usage().requests_per_second() == 0
         && x.quota().max_mb() == 0 && x.quota().max_rate() == 0
         && !x.read_only();
}

} // namespace covey
