// The PUBSUB command, from the reports of several nodes.

#pragma once

#include "covey/core/redis/pubsub/subscription_table.hpp"
#include "covey/core/values/reply.hpp"

#include <functional>

namespace covey::core {

class subscription_survey {
public:
  static constexpr size_t max_query_bytes = 1 << 20;
  static constexpr size_t max_report_bytes = 8 << 20;

  /// `line` is a PUBSUB command, which need not be valid.
  explicit subscription_survey(std::vector<std::string> line);

  using client_filter = std::function<bool(subscription_table::client_id)>;

  /// One table's part: names and subscriber counts by turns, or an error. With
  /// a filter, only the subscriptions of the clients that it accepts count.
  reply report(const subscription_table& table,
               const client_filter& counts = {}) const;
  /// Turns the reports of a node's workers into the report of the node.
  static reply combine(std::vector<reply> reports);
  void add(reply report);
  /// The reply to the client. An error in any report replaces it.
  reply result() const;

private:
  enum class question : uint8_t { channels, subscribers, patterns };

  std::vector<std::string> line_;
  question question_ = question::channels;
  channel_kind kind_ = channel_kind::plain;
  std::map<std::string, int64_t> counts_;
  reply error_;
};

} // namespace covey::core
