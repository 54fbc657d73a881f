// Consistency levels and their arithmetic.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/home_order.hpp"
#include "covey/core/cluster/ring/home_set.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// What a level asks of the homes of one slot: `count` answers from each of
/// some sets. Values of at most 16 homes. Copying allocates nothing.
class requirement {
public:
  struct part {
    home_set among = 0;
    uint32_t count = 0;
  };

  /// Needs no response.
  requirement() = default;
  explicit requirement(std::vector<part> parts, bool overlaps_itself = false);

  /// True once the homes in `answered` are enough.
  bool met(home_set answered) const {
    return count(first_.among & answered) >= first_.count
           && (parts_ == nullptr || unmet(answered) == nullptr);
  }
  /// The first part that the homes in `answered` leave unmet; null if they meet
  /// all.
  const part* unmet(home_set answered) const;
  /// True while it can still be met when the homes in `failed` never answer.
  bool possible(home_set failed) const {
    return met(~failed);
  }
  /// A smallest set of homes that meets it, chosen from the front of `order`
  /// (places in the preference list, best first). Empty if none does.
  home_set choose(const home_order& order) const;
  /// How many homes have to answer at least, for messages to people.
  uint32_t needed() const {
    return needed_;
  }
  /// True for a level at which two requirements of the same keyspace always
  /// share a home: reads then see what was acknowledged, never go backwards,
  /// and are repaired before they are answered.
  bool overlaps_itself() const {
    return overlaps_itself_;
  }

  /// The parts, of which there is at least one.
  const part* begin() const {
    return parts_ ? parts_->data() : &first_;
  }
  const part* end() const {
    return begin() + (parts_ ? parts_->size() : 1);
  }

private:
  part first_;
  /// Null if `first_` is the only part.
  std::shared_ptr<const std::vector<part>> parts_;
  uint32_t needed_ = 0;
  bool overlaps_itself_ = false;
};

/// The requirement of `level` for homes in the data centres `data_centres` (one
/// entry a home, in order) as seen from `local`. Nothing if it cannot be met by
/// design: a number above the homes, or a LOCAL level where no home is local.
/// QUORUM is a majority of all homes, EACH_QUORUM one of each data centre,
/// LOCAL_QUORUM one of the local. `level` must not be `keyspace_default`.
std::optional<requirement>
requirement_of(const consistency& level,
               const std::vector<std::string>& data_centres,
               std::string_view local);

/// The requirement of a request for a slot that moves: `level` among the homes
/// of before, and `level` among those of after, as the joint consensus of
/// Ongaro and Ousterhout (Raft) 2014, section 6. One answer more than usual
/// would not do: when two homes change, all may be of before. The sets are of
/// places of `data_centres`. Nothing if it cannot be met by design in one of
/// them. Fewer homes before than there were (`former`) are what is left: as
/// many answers are asked for as if none was lost, or all there are.
std::optional<requirement> requirement_of_move(
  const consistency& level, const std::vector<std::string>& data_centres,
  home_set before, home_set after, std::string_view local, uint32_t former = 0);

} // namespace covey::core
