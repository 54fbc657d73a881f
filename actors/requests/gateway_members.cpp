// The gateway's part in changes of the members.

#include "covey/actors/requests/gateway.hpp"
#include "covey/core/changes/change_guard.hpp"
#include "covey/core/changes/change_moves.hpp"
#include "covey/core/changes/copy_pace.hpp"
#include "covey/core/ring/epoch_codec.hpp"
#include "covey/messages/epoch_frames.hpp"
#include "covey/messages/member_changes.hpp"

#include <set>

namespace covey {

namespace {

/// Answers that wait for the engine's figures at once; others do without.
constexpr uint32_t max_estimates = 16;

constexpr auto estimate_timeout = std::chrono::seconds(2);

/// More than these an operator should know of.
constexpr size_t many_listed = core::max_members / 4 * 3;

/// What a slot takes here on average; zero if that cannot be told.
uint64_t bytes_per_slot(const core::cluster_view& view, core::member_index me,
                        const statistic_list& engine) {
  std::set<uint32_t> groups;
  uint64_t slots = 0;
  for (const auto& ks : view.keyspaces())
    if (groups.insert(ks.group).second)
      slots += ks.homes().slots_of(me);
  uint64_t bytes = 0;
  for (const auto& [name, value] : engine.values)
    // What was written since the last checkpoint is in the cache alone.
    if (name == "table_bytes" || name == "cache_dirty_bytes")
      bytes += value;
  return slots == 0 ? 0 : bytes / slots;
}

} // namespace

uint64_t gateway_state::now_ms() const {
  return static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(
      self->clock().now().time_since_epoch())
      .count());
}

void gateway_state::adopt(view_ptr next) {
  auto grows = !view || view->members() < next->members();
  view = std::move(next);
  const auto& epoch = view->epoch();
  vacancies.adopt(epoch);
  replacements.adopt(epoch, now_ms());
  if (grows && view->members() > many_listed)
    node->log->warn(
      "gateway: {} of {} places for members are taken, also those of removed "
      "ones, which are used again once {} has said that it can do with that: "
      "is it up, and of this version?",
      view->members(), core::max_members, awaited());
}

const std::string& gateway_state::awaited() const {
  return view->at(core::vacancies::awaited(view->epoch(), *liveness)).name;
}

size_t gateway_state::places_left() const {
  return core::max_members - view->members()
         + vacancies.free_in(view->epoch(), *liveness).size();
}

std::optional<core::vacancy> gateway_state::vacancy() const {
  const auto& epoch = view->epoch();
  if (epoch.members.size() <= node->members_before_reuse)
    return std::nullopt;
  auto seen = *liveness;
  if (config.planted == planted_bug::reuse_at_once)
    for (auto& m : seen.members)
      m.moving.settled = UINT64_MAX;
  auto free = vacancies.free_in(epoch, seen);
  if (free.empty())
    return std::nullopt;
  return core::vacancy{epoch.id, free.front()};
}

gateway_state::member_promise
gateway_state::change_members(const wire::MemberRequest& in) {
  auto promise = self->make_response_promise<wire::MemberReply>();
  auto answer = [this, promise, in](const epoch_outcome& outcome) {
    answer_members(in, outcome, promise);
  };
  const auto& newest = view->epoch_handle();
  if (is_repeated_join(in, *newest)) {
    epoch_outcome known;
    known.before = newest;
    answer(known);
    return promise;
  }
  std::string error;
  // Versions before that say nothing, and read the other ones.
  auto format = core::format_of(*newest);
  if (brings_a_node(in) && format >= core::replication_epoch_format
      && in.epoch_format() < format) {
    answer(epoch_failure(errc::change_refused,
                         "the new member is of an older version, which cannot "
                         "read what the members agree on: upgrade it first"));
    return promise;
  }
  if (brings_a_node(in) && !in.dry_run())
    error = replacements.objection(in.who().name(), now_ms());
  if (!error.empty()) {
    // Not refused: whoever looks for a place asks again.
    answer(epoch_failure(errc::unavailable, std::move(error)));
    return promise;
  }
  std::optional<core::epoch_change> change;
  if (in.verb() != wire::MemberRequest::ACCEPT_LOSS)
    change = change_of(in, *newest, error);
  else if (auto named = members_named(in, *newest, error))
    change = core::accepted_loss(*view, *liveness, *named, error);
  if (change)
    error = core::objection(*newest, *change, *liveness);
  if (!error.empty())
    change.reset();
  if (change && brings_a_node(in)) {
    auto place = vacancy();
    if (!place && newest->members.size() > many_listed
        && vacancies.will_be_free(*newest, *liveness)) {
      answer(epoch_failure(errc::unavailable,
                           "few places for members are left: it waits for one "
                           "of a removed member, which "
                             + awaited() + " has to forget first"));
      return promise;
    }
    if (auto* join = std::get_if<core::add_member>(&*change))
      join->place = place;
    else
      std::get<core::replace_member>(*change).place = place;
  }
  propose(std::move(change), error, in.dry_run(), in.deadline_us(), answer);
  return promise;
}

wire::MoveRateReply
gateway_state::set_move_rate(const wire::MoveRateRequest& in) const {
  wire::MoveRateReply out;
  out.set_id(in.id());
  out.set_node(node->me().name);
  if (in.mb_per_s() > core::max_copy_mb_per_s) {
    out.set_code(static_cast<uint32_t>(errc::bad_message));
    out.set_text("slots are copied at "
                 + std::to_string(core::max_copy_mb_per_s) + " MB/s at most");
    return out;
  }
  if (node->cluster.moves.set_mb_per_s.exchange(in.mb_per_s()) == in.mb_per_s())
    return out;
  if (in.mb_per_s() == 0)
    node->log->info("gateway is told to have slots copied as the configuration "
                    "says");
  else
    node->log->info("gateway is told to have slots copied at {} MB/s",
                    in.mb_per_s());
  return out;
}

void gateway_state::answer_members(const wire::MemberRequest& in,
                                   const epoch_outcome& outcome,
                                   member_promise promise) {
  auto epoch = outcome.made;
  wire::MemberReply out;
  if (!epoch && outcome.before && is_repeated_join(in, *outcome.before)) {
    // Its first answer was lost.
    epoch = outcome.before;
    out.set_epoch_generation(epoch->id.generation);
    out.set_epoch_number(epoch->id.number);
    out.set_plan("member " + in.who().name() + " is there already");
  } else {
    to_wire(outcome, out);
  }
  out.set_id(in.id());
  if (!epoch) {
    // A process that looks for a place has to know that its id is spent.
    if (auto known = outcome.before; known && brings_a_node(in))
      if (auto who = concerned(in, *known); known->find_member(who))
        out.set_member_id(core::to_string(who));
    // A refusal would make the new node exit, but a full queue drains.
    if (brings_a_node(in) && outcome.code == errc::change_refused
        && out.member_id().empty() && outcome.before
        && outcome.before->changes.size() >= core::max_changes)
      out.set_code(static_cast<uint32_t>(errc::unavailable));
    promise.deliver(std::move(out));
    return;
  }
  if (in.verb() >= wire::MemberRequest::PAUSE_SCALING
      && in.verb() <= wire::MemberRequest::END_SCALING) {
    promise.deliver(std::move(out));
    return;
  }
  if (brings_a_node(in) && !in.dry_run()) {
    out.set_epoch(core::encode(*epoch));
    out.set_seed_hash(node->seed_hash);
  }
  auto who = concerned(in, *epoch);
  if (in.verb() == wire::MemberRequest::FORCE
      || in.verb() == wire::MemberRequest::ACCEPT_LOSS) {
    add_losses(*epoch, out);
    who = epoch->changes.front().member;
  }
  out.set_member_id(core::to_string(who));
  auto moves = core::moves_of_change(*epoch, who);
  estimate(moves, epoch, [promise, out](const move_rows& rows) mutable {
    *out.mutable_moves() = rows;
    promise.deliver(std::move(out));
  });
}

void gateway_state::estimate(const core::move_counts& moves,
                             const std::shared_ptr<const core::epoch>& epoch,
                             std::function<void(const move_rows&)> done) {
  auto deliver = [this, done = std::move(done), epoch,
                  moves](const statistic_list& engine) {
    done(to_wire(moves, *epoch, bytes_per_slot(*view, node->self, engine)));
  };
  if (moves.empty() || estimates >= max_estimates) {
    deliver({});
    return;
  }
  ++estimates;
  auto answered = [this, deliver](const statistic_list& engine) {
    --estimates;
    deliver(engine);
  };
  self->request(flusher, estimate_timeout, stats_atom::value)
    .then(answered, [answered](const caf::error&) {
      answered({});
    });
}

} // namespace covey
