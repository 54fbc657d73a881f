// Tracks the acknowledgements of one put, and decides when it has met its
// consistency level.

#pragma once

#include "covey/core/leaderless/quorums/consistency.hpp"

#include <array>
#include <cstdint>

namespace covey::core {

/// A replica that fails or is slow gets a fallback, which stores a hint for it:
/// another node, or the coordinator itself (`here`). The caller must:
/// 1. before the local write, report unreachable replicas as `failed`, set
///    their fallbacks, and refuse the put unless it is `possible()`;
/// 2. report each replica as `durable`, `failed` or `slow`, and then set
///    fallbacks for the `unattended()` replicas;
/// 3. report each hint as `hinted` or `hint_failed` (`kept` if it is `here`);
/// 4. call `judge()` after each report, and answer the client when told to;
/// 5. keep the request until it is `settled()`.
/// A place is an index in the preference list: replicas first, then fallbacks.
class put_core {
public:
  enum class verdict : uint8_t {
    /// Nothing new to say to the client.
    wait,
    /// The level is met: every node counted has it on disk.
    succeed,
    /// The level can no longer be met. What was written stays, since others
    /// may have read it.
    fail,
  };
  /// A fallback that never counts: the coordinating node keeps the hint.
  static constexpr uint8_t here = 0xff;
  static constexpr uint8_t max_homes = 16;
  /// Places in a preference list.
  static constexpr uint8_t max_places = 32;

  /// Sloppy puts count fallbacks, `strict` ones do not.
  put_core(requirement need, bool strict, uint8_t homes);

  void durable(uint8_t home) {
    acked_ |= only(home);
    // A home that was given up and answers late has it all the same.
    failed_ &= ~acked_;
  }
  void failed(uint8_t home);
  void slow(uint8_t home);
  /// Homes that need a fallback and have none under way.
  home_set unattended() const {
    home_set result = 0;
    for (auto i : places_in((failed_ | slow_) & unsettled()))
      if (fallback_[i] == nobody)
        result |= only(i);
    return result;
  }
  /// `place` is asked to store a hint for `home`, and for no other replica.
  /// `counts`: the hint may count towards the consistency level.
  void set_fallback(uint8_t home, uint8_t place, bool counts);
  /// The hint is on disk at the fallback `place`, or will not be.
  void hinted(uint8_t place);
  void hint_failed(uint8_t place);
  /// The hint is on disk here.
  void kept(uint8_t home);
  /// No hint is stored for `home`, so repair must deliver the write.
  void give_up(uint8_t home);
  verdict judge() {
    if (answered_)
      return verdict::wait;
    auto is_met = need_.met(counted());
    answered_ = is_met || !possible();
    if (!answered_)
      return verdict::wait;
    return is_met ? verdict::succeed : verdict::fail;
  }

  /// True unless the level is out of reach.
  bool possible() const {
    auto hopeless = failed_;
    for (auto i : places_in(strict_ ? 0 : failed_ & counting_))
      if (fallback_[i] != nobody && fallback_[i] != here)
        hopeless &= ~only(i);
    return need_.possible(hopeless);
  }
  bool used(uint8_t place) const {
    return place < max_places && contains(used_, place);
  }
  uint8_t fallback_of(uint8_t home) const {
    return fallback_[home];
  }
  /// True if homes alone have met the level.
  bool met_by_homes() const {
    return need_.met(acked_);
  }
  bool answered() const {
    return answered_;
  }
  /// Marks the client as answered for a reason from outside (deadline).
  void close() {
    answered_ = true;
  }
  bool settled() const {
    return unsettled() == 0;
  }
  /// Replicas without the write or a stored hint, for which one is still due.
  home_set unsettled() const {
    return all_ & ~(acked_ | hinted_ | given_up_);
  }
  home_set all() const {
    return all_;
  }
  home_set acked() const {
    return acked_;
  }
  home_set failures() const {
    return failed_;
  }
  /// The replicas that have the write. A sloppy put adds those with a hint, if
  /// the replicas alone will not meet the level in time.
  home_set counted() const {
    auto by_homes = strict_ || counted_hints_ == 0
                    || need_.possible((failed_ | slow_) & ~acked_);
    return by_homes ? acked_ : acked_ | counted_hints_;
  }
  const requirement& need() const {
    return need_;
  }
  bool strict() const {
    return strict_;
  }

private:
  static constexpr uint8_t nobody = 0xfe;

  requirement need_;
  bool strict_;
  bool answered_ = false;
  home_set all_;
  home_set acked_ = 0;
  home_set failed_ = 0;
  home_set slow_ = 0;
  /// Replicas with a stored hint, and those whose hint counts.
  home_set hinted_ = 0;
  home_set counted_hints_ = 0;
  /// Replicas whose fallback may count.
  home_set counting_ = 0;
  home_set given_up_ = 0;
  /// Fallbacks that were asked.
  home_set used_ = 0;
  std::array<uint8_t, max_homes> fallback_{};
};

} // namespace covey::core
