// Lists and counts the subscriptions of all workers and nodes, for PUBSUB.

#pragma once

#include "covey/actors/redis/services/cluster_surveys.hpp"

namespace covey::redis {

// Only the first worker calls these. Unless `keyspace` is empty, they cover
// only the subscriptions made there.

/// Passes this node's report for the command `line` to `done`.
void report_subscriptions(port_workers& workers,
                          const std::vector<std::string>& line,
                          const std::string& keyspace, reply_to done);
/// Passes the command's reply to `done`.
void survey_subscriptions(cluster_surveys& peers,
                          const std::vector<std::string>& line,
                          const std::string& keyspace, bool asks_peers,
                          reply_to done);

} // namespace covey::redis
