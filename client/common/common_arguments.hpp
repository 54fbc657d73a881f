// The arguments that every subcommand of covey has.

#pragma once

#include "covey/client/common/cluster_options.hpp"

#include <cstddef>
#include <string>

namespace covey::client {

/// How many keys a bulk operation writes concurrently without --in-flight.
inline constexpr size_t default_in_flight = 512;

struct common_arguments : cluster_options {
  /// The name of the subcommand, which begins each error and warning.
  std::string command;
  bool json = false;
  /// Whether --keyspace was given. Otherwise `request.keyspace` is the default
  /// keyspace, and backup and restore cover all keyspaces.
  bool keyspace_given = false;
};

} // namespace covey::client
