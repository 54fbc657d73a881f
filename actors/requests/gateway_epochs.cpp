// What the gateway hands to the epoch keeper.

#include "covey/actors/requests/gateway.hpp"
#include "covey/core/changes/change_moves.hpp"
#include "covey/messages/epoch_frames.hpp"

#include <algorithm>
#include <cstdlib>

namespace covey {

namespace {

/// The keeper answers at the deadline at the latest; this is only for one that
/// is started anew meanwhile.
constexpr auto grace = std::chrono::seconds(1);

/// More than the dates of two nodes differ whose clocks are right.
constexpr uint64_t usual_difference_us = 200'000;

/// Members that have not followed a new epoch by then are as good as down.
constexpr uint64_t adoption_patience_us = 5'000'000;

epoch_outcome refused(errc code, std::string text) {
  epoch_outcome out;
  out.code = code;
  out.text = std::move(text);
  return out;
}

} // namespace

void gateway_state::propose(
  std::optional<core::epoch_change> change, const std::string& error,
  bool dry_run, uint64_t deadline_us,
  const std::function<void(const epoch_outcome&)>& done) {
  auto now_us = node->wall_us();
  if (!change)
    return done(refused(errc::change_refused, error));
  if (draining)
    return done(refused(errc::shutting_down, {}));
  deadline_us = deadline_us == 0 ? now_us + config.default_timeout_us
                                 : own_deadline(deadline_us);
  if (deadline_us < now_us)
    return done(refused(errc::deadline_expired, {}));
  epoch_proposal what;
  what.deadline_us = std::min(deadline_us, now_us + config.max_timeout_us);
  what.change = std::move(*change);
  what.dry_run = dry_run;
  auto patience = std::chrono::microseconds{what.deadline_us - now_us} + grace;
  self->request(keeper, caf::timespan{patience}, std::move(what))
    .then(done, [done](const caf::error&) {
      done(refused(errc::timed_out, "the epoch keeper was started anew; the "
                                    "change may be made yet"));
    });
}

const core::member* gateway_state::too_old_for(uint32_t format) const {
  // Every member already has to read the current epoch.
  if (format <= core::format_of(view->epoch()))
    return nullptr;
  const auto& members = view->epoch().members;
  for (core::member_index m = 0; m < members.size(); ++m)
    if (members[m].state != core::member_state::removed && m != node->self
        && liveness->epoch_format(m) < format
        && node->cluster.peers[m].epoch_format < format)
      return &members[m];
  return nullptr;
}

uint64_t gateway_state::dates_differ_us() const {
  int64_t most = 0;
  for (core::member_index m = 0; m < view->members(); ++m)
    most = std::max(most, std::abs(node->clock_ahead_us(m)));
  return usual_difference_us + 2 * static_cast<uint64_t>(most);
}

bool gateway_state::all_go_by(uint64_t epoch) const {
  for (core::member_index m = 0; m < view->members(); ++m)
    if (core::holds_slots(view->at(m)) && m != node->self
        && liveness->state_of(m) != core::health::down
        && liveness->moving(m).adopted < epoch)
      return false;
  return view->id().number >= epoch;
}

caf::typed_response_promise<wire::KeyspaceReply>
gateway_state::change_keyspace(const wire::KeyspaceRequest& in) {
  auto promise = self->make_response_promise<wire::KeyspaceReply>();
  std::string error;
  auto change
    = in.cancel() ? cancel_of(in, view->epoch(), error) : change_of(in, error);
  const auto* known = view->find_keyspace(in.name());
  auto counts_anew = false;
  auto format = uint32_t{0};
  if (change) {
    auto now_us = node->date_us() + dates_differ_us();
    if (auto* x = std::get_if<core::empty_keyspace>(&*change)) {
      counts_anew = true;
      x->emptied_us = now_us;
    } else if (auto* added = std::get_if<core::add_keyspace>(&*change)) {
      counts_anew = known != nullptr && known->removed;
      added->what.emptied_us = now_us;
    } else if (auto* altered = std::get_if<core::alter_keyspace>(&*change)) {
      if (altered->replication && known != nullptr
          && *altered->replication != known->replication)
        format = core::replication_epoch_format;
    }
  }
  if (counts_anew)
    format = core::emptied_epoch_format;
  if (const auto* old = too_old_for(format)) {
    error = "member " + old->name
            + " is of an older version, or was not heard of: upgrade and start "
              "all members first";
    change.reset();
  }
  propose(std::move(change), error, in.dry_run(), in.deadline_us(),
          [this, promise, format, id = in.id(),
           keyspace = in.name()](const epoch_outcome& x) {
            wire::KeyspaceReply out;
            out.set_id(id);
            to_wire(x, out);
            answer_keyspace(keyspace, x, format, std::move(out), promise);
          });
  return promise;
}

void gateway_state::answer_keyspace(
  const std::string& keyspace, const epoch_outcome& outcome, uint32_t format,
  wire::KeyspaceReply out,
  caf::typed_response_promise<wire::KeyspaceReply> to) {
  if (outcome.code == errc::none && format == core::emptied_epoch_format) {
    delayed.push_back({outcome.id.number,
                       node->wall_us() + adoption_patience_us,
                       [to, out]() mutable {
                         to.deliver(std::move(out));
                       }});
    return;
  }
  const auto& made = outcome.made;
  const auto* ks = made ? made->find_keyspace(keyspace) : nullptr;
  auto change
    = ks != nullptr ? core::id_of_group(core::group_of(*ks)) : core::uuid{};
  // Of another node's epoch it may be known that this replication holds.
  if (ks == nullptr || format != core::replication_epoch_format
      || std::none_of(made->changes.begin(), made->changes.end(),
                      [&](const core::member_change& x) {
                        return x.member == change;
                      })) {
    to.deliver(std::move(out));
    return;
  }
  out.set_begins(true);
  estimate(core::moves_of_change(*made, change), made,
           [to, out](const move_rows& rows) mutable {
             *out.mutable_moves() = rows;
             to.deliver(std::move(out));
           });
}

void gateway_state::answer_delayed() {
  auto now_us = node->wall_us();
  auto due = std::partition(
    delayed.begin(), delayed.end(), [&](const delayed_answer& x) {
      return now_us < x.latest_us && !all_go_by(x.epoch);
    });
  for (auto i = due; i != delayed.end(); ++i)
    i->give();
  delayed.erase(due, delayed.end());
}

} // namespace covey
