// Whether this node's disk is suspected of having lost data, and by whom.

#pragma once

#include "covey/actors/node/guarded.hpp"
#include "covey/core/cluster/gossip/copy_check.hpp"
#include "covey/core/cluster/ring/epoch.hpp"

#include <atomic>
#include <bitset>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace covey {

/// A disk is either trusted or in doubt. A doubt is raised on evidence that the
/// disk lacks data that it once held, and is resolved by anti-entropy repair.
/// `disk_trust.hpp` says what the node may do in between. A *witness* is a
/// member that has seen a later state of this node than the disk holds.
///
/// A copy of a data directory starts in a doubt without evidence, as an
/// *unconfirmed copy*. It has the same restrictions, but keeps its voter ID and
/// its votes. Either evidence raises an ordinary doubt, or the members confirm
/// the copy, which is then trusted. A copy of a running node stays unconfirmed
/// until it has also been repaired.
///
/// Any thread may call any method. The transitions (`resume`, `suspect_copy`,
/// `review_copy`, `raise` and `resolve`) and the methods that use the witnesses
/// or the confirmations take a lock. The other readers do not, so two reads can
/// fall on different sides of a transition. Each transition checks these
/// invariants:
///
/// 1. A disk in doubt has either a start time of its doubt or a check of a
///    copy. Without those, nothing would ever resolve the doubt.
/// 2. A trusted disk has no witnesses. They would otherwise count towards the
///    majority that confirms a later doubt.
class doubt_state {
public:
  /// Records a transition on disk, or is empty. It runs under the lock, so that
  /// transitions are recorded in order, and must not take that lock again.
  using recorder = std::function<void()>;

  /// Whether the disk is in doubt, also as an unconfirmed copy.
  bool is_raised() const {
    return trust_ != trust::trusted;
  }
  /// Once false, this stays false in this process. A caller that also needs
  /// `is_raised` must read this first.
  bool is_unconfirmed_copy() const {
    return trust_ == trust::unconfirmed_copy;
  }
  /// How often `raise` has made the disk need repair in this process. A
  /// caller that also needs `is_raised` must read this count first.
  uint64_t times_raised() const {
    return doubts_;
  }
  /// When the present doubt began, in microseconds of `node_context::wall_us`.
  /// 0 while the disk needs no repair.
  uint64_t since_us() const {
    return since_us_;
  }
  /// The number of the epoch that repair must use before it resolves the doubt.
  uint64_t required_epoch() const {
    return required_epoch_;
  }
  bool has_witness(core::member_index member) const {
    return witnesses_.lock()->test(member);
  }
  /// Whether a majority of the voters other than `self` are witnesses. One
  /// witness may be wrong, so the node keeps its data until this is true.
  bool is_confirmed(const core::epoch& current, core::member_index self) const;

  /// Continues a doubt that an earlier process recorded, without counting it in
  /// `times_raised`. The runtime calls this before the actors start.
  void resume(uint64_t now_us);
  /// Adds `witness`, if there is one, and returns whether that witness is new.
  /// Unless the disk needs repair already, puts the disk in doubt and then
  /// calls `record`.
  bool raise(std::optional<core::member_index> witness, uint64_t now_us,
             const recorder& record = {});
  /// Trusts the disk again, and then calls `record`. The disk must hold all
  /// that the other replicas held at `since_us`.
  void resolve(const recorder& record = {});

  /// Makes a trusted disk an unconfirmed copy. The runtime calls this before
  /// the actors start.
  void suspect_copy(core::copy_check check);
  /// As `core::copy_check::confirm`. Only an unconfirmed copy takes note.
  void confirm_copy(const core::uuid& member, const core::epoch_id& its_epoch);
  /// As `core::copy_check::awaited`. Empty unless this is an unconfirmed copy.
  std::vector<core::member_index>
  awaited_members(const core::epoch& current) const;
  /// If the check of an unconfirmed copy is complete, starts its repair, or
  /// else calls `record` and then trusts the disk.
  void review_copy(const core::epoch& current,
                   const std::function<bool(core::member_index)>& is_connected,
                   uint64_t now_us, const recorder& record);

  /// Must precede `raise` if the evidence comes from a member of a later epoch,
  /// because repair has to include that member.
  void require_epoch(uint64_t number) {
    required_epoch_ = number;
  }
  /// Called when a new member reuses the index. The doubt itself remains.
  void forget_witness(core::member_index member) {
    witnesses_.lock()->reset(member);
  }

private:
  enum class trust : uint8_t { trusted, unconfirmed_copy, needs_repair };

  /// By member.
  using witness_set = std::bitset<core::max_members>;

  void check_invariants(const witness_set& witnesses) const;

  /// Written by: the transitions. Peer links, the supervisor and the epoch
  /// keeper raise a doubt, and anti-entropy repair resolves it.
  /// `trust_` is set before `doubts_` rises. A partition host that saw the new
  /// count with a trusted disk could keep a voter ID that it must replace.
  std::atomic<trust> trust_{trust::trusted};
  std::atomic<uint64_t> doubts_{0};
  std::atomic<uint64_t> since_us_{0};
  /// Written by: the supervisor, before it raises the doubt. Repair reads
  /// `since_us_` first, and so never pairs a new doubt with an old epoch.
  std::atomic<uint64_t> required_epoch_{0};
  /// Each transition holds the lock of this field from its start to its end.
  /// Written by: the transitions, and the supervisor with `forget_witness`.
  mutable guarded<witness_set> witnesses_;
  /// Present until the members have confirmed a copy. Guarded by the lock
  /// above. Written by: the transitions, and peer links with `confirm_copy`.
  std::optional<core::copy_check> copy_;
};

} // namespace covey
