// Virtual time, and the frames that simulated members send each other.

#pragma once

#include "covey/bench/members/epoch_catalog.hpp"
#include "covey/core/cluster/changes/paxos.hpp"
#include "covey/core/cluster/gossip/gossip.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <random>
#include <variant>
#include <vector>

namespace covey::bench {

/// Frames that links handle themselves. The last two come from the kernel.
enum class link_signal : uint8_t {
  hello,
  welcome,
  knock,
  ping,
  pong,
  reset,
  refused
};

struct epoch_notice {
  const decided_epoch* newest = nullptr;
  /// Otherwise the frame holds only the epoch's number.
  bool has_bytes = false;
};

using gossip_ptr = std::shared_ptr<const core::gossip_message>;
using paxos_ptr = std::shared_ptr<const core::paxos_message>;
using payload = std::variant<link_signal, core::probe, core::probe_answer,
                             gossip_ptr, paxos_ptr, epoch_notice>;

struct frame {
  core::member_index from = 0;
  core::member_index to = 0;
  uint32_t session = 0;
  payload content;
};

/// Totals over all members.
struct sent_frames {
  uint64_t all = 0;
  uint64_t pings_and_pongs = 0;
  uint64_t dials = 0;
  /// Counted only while `network::counts_gossip_bytes` is set.
  uint64_t gossip_bytes = 0;
  uint64_t epoch_bytes = 0;
};

/// Each pair of members has a fixed delay of 1 to 15 ms, so frames stay in
/// order. Frames between different sides of a partition are lost.
class network {
public:
  /// Drops `loss_percent` of the probes, probe responses and gossip messages.
  /// TCP loses no frames, so this models stalls of the gossiper.
  network(uint64_t seed, double loss_percent)
    : seed_(seed), random_(seed), loss_(loss_percent / 100),
      sides_(core::max_members) {}

  uint64_t now_ms() const {
    return now_ms_;
  }
  void send(frame x);
  /// Advances by 1 ms, and returns the frames that arrive then.
  std::vector<frame> advance();

  void set_side(core::member_index m, uint8_t side) {
    sides_[m] = side;
  }
  const sent_frames& sent() const {
    return sent_;
  }

  /// Serializing every message would triple the run time.
  bool counts_gossip_bytes = false;

private:
  static constexpr uint64_t max_delay_ms = 15;

  void count(const payload& x);
  bool drops(const payload& x);

  uint64_t seed_;
  std::mt19937_64 random_;
  std::bernoulli_distribution loss_;
  uint64_t now_ms_ = 1'000'000;
  std::vector<uint8_t> sides_;
  /// By arrival time, modulo the size.
  std::array<std::vector<frame>, max_delay_ms + 1> in_flight_;
  sent_frames sent_;
};

} // namespace covey::bench
