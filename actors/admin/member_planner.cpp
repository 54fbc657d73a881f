#include "covey/actors/admin/member_planner.hpp"

#include "covey/actors/admin/keyspace_changes.hpp"
#include "covey/core/cluster/changes/change_guard.hpp"
#include "covey/core/cluster/changes/change_moves.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/epoch_frames.hpp"
#include "covey/messages/member_changes.hpp"

#include <string>
#include <utility>

namespace covey {

namespace {

constexpr size_t member_table_nearly_full = core::max_members / 4 * 3;

const std::string& member_blocking_reuse(const cluster_snapshot& cluster) {
  auto index = core::vacancies::awaited(cluster.view.epoch(), cluster.liveness);
  return cluster.view.at(index).name;
}

void explain_failed_join(const wire::MemberRequest& in,
                         const epoch_outcome& outcome, wire::MemberReply& out) {
  const auto& epoch = *outcome.before;
  if (auto id = concerned(in, epoch); epoch.find_member(id)) {
    // Tells the joining node that its ID has already been used.
    out.set_member_id(core::to_string(id));
  } else if (outcome.code == errc::change_refused
             && core::count_changes(epoch) >= core::max_changes) {
    // A refusal would make the new node exit, but a full queue drains.
    out.set_code(static_cast<uint32_t>(errc::unavailable));
  }
}

bool is_batch_verb(const wire::MemberRequest& in) {
  return in.verb() >= wire::MemberRequest::LEAVE_SEVERAL
         && in.verb() <= wire::MemberRequest::START_JOINS;
}

/// What moves when the waiting members join, after all listed changes.
core::move_sizes moves_of_waiting(const core::epoch& x,
                                  const core::cluster_space& space) {
  auto then = x;
  while (!then.changes.empty())
    core::apply_first_change(then);
  core::start_joins all;
  for (auto m : core::waiting_members(then))
    all.ids.push_back(then.members[m].id);
  auto started = core::make_next(then, all, space).next;
  return started ? core::moves_of_change(*started, all.ids.front(), space)
                 : core::move_sizes{};
}

core::move_sizes describe_batch(const wire::MemberRequest& in,
                                const core::epoch& before,
                                const core::epoch& epoch,
                                const core::cluster_space& space,
                                wire::MemberReply& out) {
  if (in.verb() == wire::MemberRequest::START_JOINS) {
    auto waiting = core::waiting_members(before);
    for (auto m : waiting)
      out.add_member_ids(core::to_string(before.members[m].id));
    auto have_started = core::waiting_members(epoch).size() < waiting.size();
    return have_started
             ? core::moves_of_change(epoch, epoch.changes.front().member, space)
             : moves_of_waiting(epoch, space);
  }
  core::move_sizes moves;
  std::string error;
  for (const auto& id :
       members_named(in, before, error).value_or(std::vector<core::uuid>{})) {
    out.add_member_ids(core::to_string(id));
    if (moves.empty())
      moves = core::moves_of_change(epoch, id, space);
  }
  return moves;
}

} // namespace

void member_planner::adopt(const cluster_snapshot& cluster, uint64_t now_ms) {
  const auto& epoch = cluster.view.epoch();
  vacancies_.adopt(epoch);
  replacements_.adopt(epoch, now_ms);
  auto previous_size = std::exchange(table_size_, epoch.members.size());
  if (table_size_ > previous_size && table_size_ > member_table_nearly_full)
    cluster.node.log->warn(
      "admin: {} of {} member table entries are in use; entries of removed "
      "members cannot be reused until {} acknowledges the removals, so check "
      "that it is up and runs this version",
      table_size_, core::max_members, member_blocking_reuse(cluster));
}

size_t member_planner::free_entries(const cluster_snapshot& cluster) const {
  return core::max_members - cluster.view.members()
         + vacancies_.free_in(cluster.view.epoch(), cluster.liveness).size();
}

std::optional<core::vacancy>
member_planner::reusable_entry(const cluster_snapshot& cluster) const {
  const auto& epoch = cluster.view.epoch();
  if (epoch.members.size() <= cluster.node.members_before_reuse)
    return std::nullopt;
  auto liveness = cluster.liveness;
  if (is_planted(planted_, planted_bug::reuse_at_once))
    for (auto& member : liveness.members)
      member.moving.settled = UINT64_MAX;
  auto free = vacancies_.free_in(epoch, liveness);
  if (free.empty())
    return std::nullopt;
  return core::vacancy{epoch.id, free.front()};
}

change_plan member_planner::plan(const wire::MemberRequest& in,
                                 const cluster_snapshot& cluster,
                                 uint64_t now_ms) const {
  const auto& epoch = cluster.view.epoch();
  if (is_repeated_join(in, epoch)) {
    epoch_outcome unchanged;
    unchanged.before = cluster.view.epoch_handle();
    return unchanged;
  }
  auto joins = brings_a_node(in);
  std::string error;
  if (joins && !in.dry_run())
    error = replacements_.objection(in.who().name(), now_ms);
  if (!error.empty())
    return epoch_failure(errc::unavailable, error);
  std::optional<core::epoch_change> change;
  if (in.verb() != wire::MemberRequest::ACCEPT_LOSS)
    change = change_of(in, epoch, error);
  else if (auto named = members_named(in, epoch, error))
    change = core::accepted_loss(cluster.view, cluster.liveness, *named, error);
  if (change)
    error = core::objection(epoch, *change, cluster.liveness);
  if (!change || !error.empty())
    return epoch_failure(errc::change_refused, error);
  if (joins) {
    auto entry = reusable_entry(cluster);
    if (!entry && epoch.members.size() > member_table_nearly_full
        && vacancies_.will_be_free(epoch, cluster.liveness))
      return epoch_failure(
        errc::unavailable,
        "the member table is nearly full; waiting for "
          + member_blocking_reuse(cluster)
          + " to acknowledge a removal, which frees an entry");
    if (auto* join = std::get_if<core::add_member>(&*change))
      join->place = entry;
    else
      std::get<core::replace_member>(*change).place = entry;
  }
  return std::move(*change);
}

wire::MemberReply describe_member_change(const wire::MemberRequest& in,
                                         const epoch_outcome& outcome,
                                         uint64_t seed_hash,
                                         const core::cluster_space& space) {
  wire::MemberReply out;
  auto epoch = outcome.made;
  if (!epoch && outcome.before && is_repeated_join(in, *outcome.before)) {
    // The reply to the first attempt was lost.
    epoch = outcome.before;
    out.set_epoch_generation(epoch->id.generation);
    out.set_epoch_number(epoch->id.number);
    out.set_plan(in.who().name() + " is already a member");
  } else {
    to_wire(outcome, out);
  }
  out.set_id(in.id());
  if (!epoch) {
    if (outcome.before && brings_a_node(in))
      explain_failed_join(in, outcome, out);
    return out;
  }
  if (in.verb() >= wire::MemberRequest::PAUSE_SCALING
      && in.verb() <= wire::MemberRequest::END_SCALING)
    return out;
  if (is_batch_verb(in)) {
    auto moves = describe_batch(in, *outcome.before, *epoch, space, out);
    *out.mutable_moves() = to_wire(moves, *epoch);
    return out;
  }
  if (brings_a_node(in) && !in.dry_run()) {
    out.set_epoch(core::encode(*epoch));
    out.set_seed_hash(seed_hash);
  }
  auto member = concerned(in, *epoch);
  if (in.verb() == wire::MemberRequest::FORCE
      || in.verb() == wire::MemberRequest::ACCEPT_LOSS) {
    // Partitions can be refounded without a membership change.
    if (epoch->changes.empty())
      return out;
    add_losses(*epoch, out);
    member = epoch->changes.front().member;
  }
  out.set_member_id(core::to_string(member));
  *out.mutable_moves()
    = to_wire(core::moves_of_change(*epoch, member, space), *epoch);
  return out;
}

} // namespace covey
