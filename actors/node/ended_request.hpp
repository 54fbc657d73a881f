// What a node records about each request of any port.

#pragma once

#include "covey/actors/node/audit_entry.hpp"
#include "covey/messages/client_operations.hpp"

#include <optional>

namespace covey {

struct ended_request {
  /// Empty if the request accesses no data. The metrics then omit it.
  std::optional<client_verb> verb;
  errc code = errc::none;
  /// If it has needed the right `admin`: what was done, and by whom.
  const audit_entry* audit = nullptr;
  /// False if the duration depends on the request's size or on other clients.
  bool reflects_load = true;
  /// False if the gateway has rejected it on arrival.
  bool is_admitted = true;
  uint64_t duration_us = 0;
  /// For the audit line: the request has failed, but may have had an effect.
  bool maybe_written = false;
};

} // namespace covey
