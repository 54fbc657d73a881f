// The links among simulated nodes in one or more data centres.

#pragma once

#include "covey/core/linearizable/host_monitor.hpp"
#include "covey/tests/actors/linearizable/simulated_link.hpp"

#include <algorithm>

namespace covey::test {

/// Links have no delay and no limit unless `set_quality` gives them one.
class simulated_network {
public:
  using index = core::member_index;

  /// The node gets the next index.
  void add_node(const std::string& data_centre) {
    data_centres_.push_back(data_centre);
    links_.emplace_back();
    for (index from = 0; from < links_.size(); ++from)
      for (auto& row = links_[from]; row.size() < links_.size();)
        row.emplace_back(quality_of(from, static_cast<index>(row.size())));
  }
  /// Of all links between two data centres, in both directions.
  void set_quality(const std::string& x, const std::string& y,
                   const link_quality& quality) {
    qualities_[{x, y}] = qualities_[{y, x}] = quality;
    longest_round_trip_ms_
      = std::max(longest_round_trip_ms_, 2 * quality.delay_ms);
    for (index from = 0; from < links_.size(); ++from)
      for (index to = 0; to < links_.size(); ++to)
        link(from, to).quality = quality_of(from, to);
  }

  simulated_link& link(index from, index to) {
    return links_[from][to];
  }
  /// Drops all that waits or is in flight.
  void reset(index from, index to) {
    link(from, to) = simulated_link{quality_of(from, to)};
  }
  /// What `self` has measured of `peer`, which is up.
  core::link_state state(index self, index peer) {
    const auto& out = link(self, peer);
    return {2 * out.quality.delay_ms,
            out.acknowledged_pieces + link(peer, self).received_pieces};
  }
  /// Of any link so far.
  uint32_t longest_round_trip_ms() const {
    return longest_round_trip_ms_;
  }

  /// A host has just received a frame that was sent at `sent_ms`.
  void note_delivery(uint64_t sent_ms, uint64_t now_ms) {
    while (!transits_.empty() && transits_.back().second <= now_ms - sent_ms)
      transits_.pop_back();
    transits_.emplace_back(now_ms, now_ms - sent_ms);
  }
  /// Among the frames that were delivered at or after `since_ms`.
  uint64_t longest_transit_ms(uint64_t since_ms) const {
    auto i = std::lower_bound(transits_.begin(), transits_.end(),
                              std::pair{since_ms, uint64_t{0}});
    return i != transits_.end() ? i->second : 0;
  }

private:
  link_quality quality_of(index from, index to) const {
    auto i = qualities_.find({data_centres_[from], data_centres_[to]});
    return i != qualities_.end() ? i->second : link_quality{};
  }

  std::vector<std::string> data_centres_;
  std::map<std::pair<std::string, std::string>, link_quality> qualities_;
  /// By sender and receiver.
  std::deque<std::deque<simulated_link>> links_;
  uint32_t longest_round_trip_ms_ = 0;
  /// Times of delivery, which rise, with transit times, which fall.
  std::vector<std::pair<uint64_t, uint64_t>> transits_;
};

} // namespace covey::test
