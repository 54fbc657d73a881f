// Keeps hashes with expiring fields out of a cluster that cannot store them.

#pragma once

#include "covey/client.hpp"
#include "covey/core/values/collection.hpp"

#include <optional>

namespace covey::client {

/// A leader of release 0.5.0 would not refuse such a hash, but take each time
/// for a part of its value. The cluster is asked when the first one arrives.
class field_expiry_check {
public:
  field_expiry_check(client& kv, request_options how)
    : kv_(kv), how_(std::move(how)) {}

  /// Why these elements must not be sent; empty if they may.
  std::string refusal(core::value_kind kind,
                      const core::collection_items& items);

private:
  std::string ask_cluster();

  client& kv_;
  request_options how_;
  std::optional<std::string> refusal_;
};

} // namespace covey::client
