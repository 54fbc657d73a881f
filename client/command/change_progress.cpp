#include "covey/client/command/change_progress.hpp"

#include "covey/client/common/table.hpp"

#include <algorithm>
#include <set>

namespace covey::client {

namespace {

/// A rate over less than this says nothing.
constexpr uint64_t least_ms = 2000;
/// A partition that has no leader for longer is not just holding an election.
constexpr uint64_t election_allowance_ms = 5000;

const wire::MemberStatus* member_of(const wire::StatusReply& s,
                                    const std::string& id) {
  for (const auto& m : s.members())
    if (m.id() == id)
      return &m;
  return nullptr;
}

const char* batch_text(const wire::MemberChange& x) {
  switch (static_cast<core::change_kind>(x.kind())) {
    case core::change_kind::join:
      return " join";
    case core::change_kind::leave:
      return " leave";
    case core::change_kind::remove:
      return " are removed";
    default:
      return " are changed";
  }
}

/// The kind of an entry in a batch changes if its member dies.
bool includes(const wire::MemberChange& x, const std::string& name,
              core::change_kind kind) {
  return std::count(x.members().begin(), x.members().end(), name) != 0
         || (x.member() == name && x.kind() == static_cast<uint32_t>(kind));
}

} // namespace

std::string change_text(const wire::MemberChange& x) {
  if (x.for_room())
    return "slots move to disks with more room";
  if (x.members_size() > 1)
    return x.member() + batch_text(x);
  switch (static_cast<core::change_kind>(x.kind())) {
    case core::change_kind::join:
      return x.member() + " joins";
    case core::change_kind::leave:
      return x.member() + " leaves";
    case core::change_kind::remove:
      return x.member() + " is removed";
    case core::change_kind::replace:
      return x.member() + " is replacing " + x.other();
    case core::change_kind::weight:
      return x.member() + " is changing to weight "
             + std::to_string(x.weight());
    case core::change_kind::recover:
      return "restoring replicas after the forced removal of " + x.member()
             + " and any other lost members";
    default:
      break;
  }
  if (!x.replication().empty())
    return "keyspace " + x.member() + " gets replication " + x.replication();
  return x.member() + " is changed";
}

std::string change_state_text(const wire::StatusReply& s, int index) {
  if (s.changes(index).waiting()
      && (s.joins_held() || s.join_doubts_size() > 0))
    return "held until 'covey joins start'";
  if (s.changes(index).waiting() && s.room_problems_size() > 0)
    return "held for lack of disk space";
  if (index > 0)
    return "queued behind the change to " + s.changes(0).member();
  return s.changes(0).waiting() ? "waiting for all new nodes to be up"
                                : copied_text(copied_in(s));
}

std::string changes_text(const wire::StatusReply& s) {
  std::string result;
  for (int i = 0; i < s.changes_size(); ++i)
    result += change_text(s.changes(i)) + ": " + change_state_text(s, i) + '\n';
  if (s.joins_held())
    result += "joins are held: new nodes wait for 'covey joins start'\n";
  return result.empty() ? result : '\n' + result;
}

change_progress::change_progress(std::string keyspace,
                                 const std::string& replication,
                                 core::epoch_id decided)
  : kind_(core::change_kind::replication), ids_{std::move(keyspace)},
    newest_(decided) {
  if (auto spec = core::parse_replication(replication))
    replication_ = core::to_string(*spec);
}

copied_slots copied_in(const wire::StatusReply& s) {
  copied_slots result;
  if (s.changes_size() > 0) {
    result.partitions = s.changes(0).partitions();
    result.expected_bytes = s.changes(0).bytes();
  }
  for (const auto& m : s.members()) {
    result.slots += m.slots_to_copy();
    result.done += m.slots_copied();
    result.bytes += m.bytes_copied();
    auto& set = result.set_mb_per_s;
    if (m.slots_copied() < m.slots_to_copy() && m.copy_mb_per_s() != 0)
      set = set == 0 ? m.copy_mb_per_s() : std::min(set, m.copy_mb_per_s());
  }
  return result;
}

std::string copied_text(const copied_slots& x) {
  std::string result;
  if (x.slots != 0 || x.partitions == 0)
    result
      = std::to_string(x.done) + " of " + std::to_string(x.slots) + " slots, ";
  if (x.partitions != 0)
    result += std::to_string(x.partitions)
              + (x.partitions == 1 ? " partition, " : " partitions, ");
  result += show_bytes(x.bytes);
  if (x.expected_bytes > x.bytes)
    result += " of about " + show_bytes(x.expected_bytes);
  if (x.set_mb_per_s != 0)
    result += " (rate set to " + std::to_string(x.set_mb_per_s) + " MB/s)";
  return result;
}

change_progress::phase
change_progress::look_at_replication(const wire::StatusReply& s) const {
  for (int i = 0; i < s.changes_size(); ++i) {
    const auto& names = s.changes(i).keyspaces();
    if (std::find(names.begin(), names.end(), ids_.front()) != names.end())
      return i == 0 ? phase::moves : phase::waits;
  }
  auto has_it = [&](const wire::KeyspaceStatus& x) {
    return x.name() == ids_.front() && x.replication() == replication_;
  };
  return std::any_of(s.keyspaces().begin(), s.keyspaces().end(), has_it)
           ? phase::finished
           : phase::given_up;
}

change_progress::phase change_progress::look(const wire::StatusReply& s) const {
  if (kind_ == core::change_kind::replication)
    return look_at_replication(s);
  // It is about members that are not there any more.
  if (kind_ == core::change_kind::recover)
    return s.changes_size() > 0
               && s.changes(0).kind() == static_cast<uint32_t>(kind_)
             ? phase::moves
             : phase::finished;
  std::set<phase> found;
  for (const auto& id : ids_)
    found.insert(look_at_member(s, id));
  for (auto x : {phase::moves, phase::waits, phase::given_up})
    if (found.count(x) != 0)
      return x;
  return phase::finished;
}

change_progress::phase
change_progress::look_at_member(const wire::StatusReply& s,
                                const std::string& id) const {
  const auto* m = member_of(s, id);
  for (int i = 0; m != nullptr && i < s.changes_size(); ++i)
    if (includes(s.changes(i), m->name(), kind_))
      return i == 0 ? phase::moves : phase::waits;
  if (kind_ == core::change_kind::join)
    return m != nullptr ? phase::finished : phase::given_up;
  if (kind_ == core::change_kind::weight)
    return m != nullptr && m->weight() == weight_ ? phase::finished
                                                  : phase::given_up;
  return m == nullptr ? phase::finished : phase::given_up;
}

change_progress::phase change_progress::update(const wire::StatusReply& s,
                                               uint64_t now_ms) {
  core::epoch_id epoch{s.epoch_generation(), s.epoch_number()};
  if (epoch < newest_)
    return phase_;
  newest_ = epoch;
  phase_ = look(s);
  if (phase_ == phase::waits)
    other_ = s.changes(0).member();
  if (phase_ == phase::moves)
    measure(copied_in(s), now_ms);
  const auto& replicas = s.partitions();
  if (std::all_of(replicas.begin(), replicas.end(), [](const auto& x) {
        return !x.leader().empty();
      }))
    had_leaders_ms_ = now_ms;
  is_leaderless_ = now_ms >= had_leaders_ms_ + election_allowance_ms;
  return phase_;
}

void change_progress::measure(const copied_slots& now, uint64_t now_ms) {
  // The members' figures begin anew with each change.
  if (first_ms_ == 0 || now.slots != last_.slots || now.done < last_.done
      || now.bytes < last_.bytes) {
    first_ = now;
    first_ms_ = now_ms;
  }
  last_ = now;
  last_ms_ = now_ms;
}

std::string change_progress::text() const {
  switch (phase_) {
    case phase::unknown:
      return "waiting for the change to reach the nodes";
    case phase::waits:
      return "queued behind the change to " + other_;
    case phase::finished:
      return "done";
    case phase::given_up:
      return "cancelled";
    case phase::moves:
      break;
  }
  if (is_leaderless_)
    return "waiting for a partition that has no leader; see 'covey status'";
  // All done and nothing done since we look: that was the change before.
  if (last_.partitions == 0
      && (last_.slots == 0
          || (last_.done >= last_.slots && last_.done == first_.done)))
    return "starting to rebalance";
  auto result = copied_text(last_);
  auto took_ms = last_ms_ - first_ms_;
  // Partitions have no slots to count.
  auto by_bytes = last_.partitions != 0;
  auto all = by_bytes ? last_.expected_bytes : last_.slots;
  auto done = by_bytes ? last_.bytes : last_.done;
  auto done_at_first = by_bytes ? first_.bytes : first_.done;
  if (done >= all)
    return last_.done >= last_.slots ? result + ", finishing" : result;
  if (took_ms < least_ms || done <= done_at_first)
    return result;
  result
    += ", " + show_bytes((last_.bytes - first_.bytes) * 1000 / took_ms) + "/s";
  auto left_s = static_cast<double>(all - done) * static_cast<double>(took_ms)
                / static_cast<double>(done - done_at_first) / 1000;
  return result + ", about " + show_seconds(static_cast<uint64_t>(left_s))
         + " left";
}

} // namespace covey::client
