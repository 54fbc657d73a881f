// Turns the members' counts into the usage of each keyspace
// (docs/internals/design/usage.md).

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/usage/quota_rules.hpp"
#include "covey/core/usage/usage_collector.hpp"
#include "covey/messages/burst.hpp"

#include <functional>
#include <map>

namespace covey {

/// Each member reports to the first member that is up, which responds with the
/// totals. Any member that receives reports collects them, so members need not
/// agree on the collector.
class usage_exchange {
public:
  using sender
    = std::function<void(core::member_index, frame_kind, std::string)>;

  usage_exchange(node_context_ptr node, sender send)
    : node_(std::move(node)), send_(std::move(send)) {}

  void tick(const core::cluster_view& view, uint64_t now_ms);
  /// False if the message is malformed.
  bool receive(const core::cluster_view& view, core::member_index from,
               frame_kind kind, std::string_view message);

private:
  core::member_index choose_collector(const core::cluster_view& view) const;
  core::keyspace_usage measure(uint32_t keyspace, uint64_t elapsed_ms);
  /// Null while the collector is waiting for the first reports.
  const core::usage_list* totals(const core::cluster_view& view);
  void adopt(const core::cluster_view& view, const core::usage_list& totals);

  node_context_ptr node_;
  sender send_;
  core::usage_collector collector_;
  std::optional<core::usage_list> totals_;
  /// Of the last tick, which also ends the validity of `totals_`.
  uint64_t now_ms_ = 0;
  uint64_t reported_ms_ = 0;
  /// By keyspace.
  std::map<uint32_t, std::pair<core::held_total, core::size_charge>> sizes_;
};

} // namespace covey
