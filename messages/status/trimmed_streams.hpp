// Names the streams that have lost records early, for status and the console.

#pragma once

#include "covey/messages/client.pb.h"

#include <string>
#include <vector>

namespace covey {

/// KEYSPACE/TABLE for each table. A deleted table has no name any more.
inline std::vector<std::string>
tables_with_trimmed_streams(const wire::StatusReply& status) {
  std::vector<std::string> result;
  for (const auto& ks : status.keyspaces()) {
    if (!ks.usage().stream_trimmed())
      continue;
    auto named = result.size();
    for (const auto& x : status.tables())
      if (x.keyspace() == ks.name() && x.usage().stream_trimmed())
        result.push_back(ks.name() + '/' + x.name());
    if (result.size() == named)
      result.push_back("a deleted table of " + ks.name());
  }
  return result;
}

} // namespace covey
