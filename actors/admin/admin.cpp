#include "covey/actors/admin/admin.hpp"

#include "covey/actors/admin/keyspace_changes.hpp"
#include "covey/actors/admin/upgrade_changes.hpp"
#include "covey/actors/admin/user_changes.hpp"
#include "covey/actors/node/clients/client_labels.hpp"
#include "covey/actors/node/cluster_load.hpp"
#include "covey/core/base/printable.hpp"
#include "covey/core/cache/epoch_lease.hpp"
#include "covey/core/cluster/changes/change_warnings.hpp"
#include "covey/core/cluster/changes/described_state.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/cluster/rebalancing/copy_pace.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/messages/client_rules.hpp"
#include "covey/messages/epoch_frames.hpp"
#include "covey/messages/member_changes.hpp"
#include "covey/messages/status/cluster_top.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace covey {

namespace {

void audit(const node_context& node, const caller& by, std::string line,
           const char* outcome = "done") {
  node.log->info("admin: {}", line);
  record_audit(node, {audit_entry::kind::admin, "native", by.who.name(),
                      by.address, std::move(line), outcome});
}

std::string describe_change(const epoch_outcome& x) {
  if (!x.before || !x.made)
    return x.plan;
  auto values = core::changed_values(*x.before, *x.made);
  return values.empty()
           ? x.plan
           : fmt::format("{} ({})", x.plan, fmt::join(values, "; "));
}

constexpr auto engine_statistics_timeout = std::chrono::seconds(2);
constexpr auto repair_request_timeout = std::chrono::seconds(5);
constexpr auto backup_record_timeout = std::chrono::seconds(4);
/// The keeper responds by the deadline unless it is restarted.
constexpr auto keeper_timeout_margin = std::chrono::seconds(1);
/// A member that has not adopted an epoch after this long counts as down.
constexpr uint64_t adoption_timeout_us = 5'000'000;
/// A reply waits this long for the partitions of new keyspaces to be created.
constexpr uint64_t founding_timeout_us = 15'000'000;
/// Gossip brings the version of a member that is up well within this time.
constexpr uint64_t version_timeout_us = 10'000'000;
/// Beyond this limit, changes do not wait for versions.
constexpr size_t max_deferred_actions = 1024;
/// For a client to read a reply before its connection is closed.
constexpr uint64_t reply_linger_us = 2'000'000;

/// While the result exists, no change of users closes the sender's connections.
std::shared_ptr<void> hold_connection(const node_context_ptr& node,
                                      const caf::strong_actor_ptr& sender) {
  if (!sender || !node->cluster.callers.postpone_closing(sender->node()))
    return nullptr;
  return {nullptr, [node, process = sender->node()](void*) {
            node->cluster.callers.resume_closing(process);
          }};
}

template <class Reply>
Reply admin_error(uint64_t id, errc code, const std::string& text = {}) {
  Reply out;
  out.set_id(id);
  out.set_code(static_cast<uint32_t>(code));
  out.set_text(text);
  return out;
}

template <class Request, class Reply>
void add_dry_run_warnings(const Request& in, const epoch_outcome& outcome,
                          Reply& out) {
  if (in.dry_run() && outcome.before && outcome.made)
    for (const auto& line : core::warnings_of(*outcome.before, *outcome.made))
      out.add_warnings(line);
}

wire::RingReply locate_key(const wire::RingRequest& in,
                           const core::cluster_view& view) {
  const auto* ks = view.find_keyspace(in.keyspace());
  if (ks == nullptr || ks->removed)
    return admin_error<wire::RingReply>(in.id(), errc::unknown_keyspace);
  if (in.key().empty())
    return admin_error<wire::RingReply>(in.id(), errc::empty_key);
  auto slot = core::reported_slot(*ks, in.key());
  wire::RingReply out;
  out.set_id(in.id());
  out.set_slot(slot);
  if (ks->is_linearizable()) {
    auto partition = core::partition_at_reported_slot(*ks, slot);
    for (auto m : core::partition_placement{view}.holders(*ks, partition))
      out.add_homes(view.at(m).name);
    return out;
  }
  auto list = ks->at(slot);
  for (uint32_t i = 0; i < list.size; ++i) {
    const auto& member = view.at(list[i]);
    if (i < list.homes)
      out.add_homes(member.name);
    else if (!ks->is_cache())
      out.add_fallbacks(member.name);
  }
  return out;
}

wire::MoveRateReply set_rebalancing_rate(const wire::MoveRateRequest& in,
                                         const node_context& node,
                                         const caller& by) {
  wire::MoveRateReply out;
  out.set_id(in.id());
  out.set_node(node.me().name);
  auto rate = in.mb_per_s();
  if (rate > core::max_copy_mb_per_s) {
    out.set_code(static_cast<uint32_t>(errc::bad_message));
    out.set_text("the rebalancing rate must be at most "
                 + std::to_string(core::max_copy_mb_per_s) + " MB/s");
    return out;
  }
  auto old = node.cluster.moves.set_mb_per_s.exchange(rate);
  if (old == rate)
    return out;
  auto before = old == 0 ? "as configured" : std::to_string(old) + " MB/s";
  if (rate == 0)
    audit(node, by,
          fmt::format(
            "rebalancing rate reset to the configured value by {} (it was {})",
            by.describe(), before));
  else
    audit(node, by,
          fmt::format("rebalancing rate set to {} MB/s by {} (it was {})", rate,
                      by.describe(), before));
  return out;
}

} // namespace

cluster_snapshot admin_state::cluster() const {
  return {*node_, *view_, *liveness_};
}

uint64_t admin_state::now_ms() const {
  return static_cast<uint64_t>(self_->clock().now().time_since_epoch()
                               / std::chrono::milliseconds(1));
}

void admin_state::adopt(view_ptr next) {
  if (auto before = std::exchange(view_, std::move(next)))
    event_recorder::note_epoch(before->epoch(), cluster());
  members_.adopt(cluster(), now_ms());
}

template <class Reply, class Request, class Serve>
caf::result<Reply> admin_state::if_permitted(const Request& in, Serve serve) {
  sender_ = node_->cluster.callers.find(self_->current_sender());
  auto why = refusal(*sender_, in);
  if (why.empty())
    return serve();
  record_audit(*node_,
               {audit_entry::kind::refusal, "native", sender_->who.name(),
                sender_->address, Request::descriptor()->name() + ": " + why});
  if (refusal_lines_.allows({}, now_ms())) {
    refusal_lines_.charge({}, now_ms());
    node_->log->warn("access: refused a {} of {}: {}",
                     Request::descriptor()->name(), sender_->describe(), why);
  }
  return admin_error<Reply>(in.id(), errc::permission_denied, why);
}

void admin_state::read_engine(
  const std::function<void(const statistic_list&)>& done) {
  self_->request(flusher_, engine_statistics_timeout, stats_atom::value)
    .then(done, [done](const caf::error&) {
      done({});
    });
}

admin_state::promise<wire::StatusReply>
admin_state::status(const wire::StatusRequest& in,
                    const traffic_source_actor& gateway) {
  auto to = self_->make_response_promise<wire::StatusReply>();
  if (statuses_in_flight_ >= config_.max_statuses) {
    to.deliver(admin_error<wire::StatusReply>(
      in.id(), errc::overloaded,
      "the node has too many status requests in flight; retry later"));
    return to;
  }
  if (in.compact()) {
    audit(*node_, *sender_, "compaction by " + sender_->describe());
    erasure_.request();
  }
  ++statuses_in_flight_;
  awaiting_engine_.push_back({in, to, sender_});
  if (awaiting_engine_.size() == 1)
    read_engine([this, gateway](const statistic_list& engine) {
      finish_statuses(engine, gateway);
    });
  return to;
}

admin_state::promise<wire::StatusReply>
admin_state::record_backup(uint64_t id, backup_update update) {
  auto to = self_->make_response_promise<wire::StatusReply>();
  auto finish = [this, to, id](bool stored) {
    --statuses_in_flight_;
    auto reply = admin_error<wire::StatusReply>(
      id, stored ? errc::none : errc::unavailable,
      stored ? "" : "the node cannot store the record; check its log and disk");
    reply.set_backup_recorded(stored);
    promise<wire::StatusReply>{to}.deliver(std::move(reply));
  };
  if (++statuses_in_flight_ > config_.max_statuses || !surveyor_) {
    finish(false);
    return to;
  }
  // An archiver reports every few seconds, so only its last report is audited.
  const auto* report = std::get_if<points_report>(&update.body);
  if (report != nullptr && report->points.deadline_ms() == 0)
    audit(*node_, *sender_,
          "continuous backup ended by " + sender_->describe());
  if (std::holds_alternative<completed_backup>(update.body))
    audit(*node_, *sender_, "backup completed by " + sender_->describe());
  self_->request(surveyor_, backup_record_timeout, std::move(update))
    .then(finish, [finish](const caf::error&) {
      finish(false);
    });
  return to;
}

admin_state::promise<wire::StatusReply>
admin_state::top(const wire::StatusRequest& in) {
  // The surveyor itself waits 3 s for the members.
  constexpr auto top_survey_timeout = std::chrono::seconds{4};
  auto to = self_->make_response_promise<wire::StatusReply>();
  auto finish
    = [this, to, id = in.id(), by = sender_](const survey_ptr& survey) {
        --statuses_in_flight_;
        auto reply = admin_error<wire::StatusReply>(
          id, survey ? errc::none : errc::unavailable,
          survey ? "" : "the node cannot survey the members now; retry");
        if (survey) {
          reply.set_cluster(survey->status.cluster());
          reply.set_node(survey->status.node());
          *reply.mutable_top() = cluster_top(*survey, *by);
        }
        promise<wire::StatusReply>{to}.deliver(std::move(reply));
      };
  if (++statuses_in_flight_ > config_.max_statuses || !surveyor_)
    finish(nullptr);
  else
    self_->request(surveyor_, top_survey_timeout, survey_atom::value)
      .then(finish, [finish](const caf::error&) {
        finish(nullptr);
      });
  return to;
}

void admin_state::finish_statuses(const statistic_list& engine,
                                  const traffic_source_actor& gateway) {
  auto with_clients = false;
  for (const auto& waiter : awaiting_engine_)
    with_clients = with_clients || waiter.request.clients();
  auto waiters = std::make_shared<std::vector<status_waiter>>(
    std::exchange(awaiting_engine_, {}));
  auto finish = [this, engine, waiters](const traffic_report& traffic) {
    auto reply
      = status_report(cluster(), engine, members_.free_entries(cluster()));
    reply.set_uptime_s((node_->wall_us() - started_us_) / 1'000'000);
    reply.set_version(config_.version);
    reply.set_durability(config_.durability);
    statuses_in_flight_ -= waiters->size();
    for (auto& waiter : *waiters) {
      auto copy = reply;
      copy.set_id(waiter.request.id());
      if (waiter.by->may.has(core::cluster_role::monitor)) {
        *copy.mutable_erasure() = erasure_.status();
        copy.mutable_erasure()->set_result_retention_s(
          config_.result_retention_s);
        if (waiter.request.has_scaling())
          advise_on_scaling(waiter.request.scaling(), cluster(), copy);
        if (waiter.request.settings() && config_.list_settings)
          config_.list_settings(copy);
      }
      for (const auto& [setting, value] : view_->epoch().settings)
        (*copy.mutable_cluster_settings())[setting] = value;
      redact(copy, waiter.by->may);
      redact_tables(copy, *waiter.by);
      if (waiter.request.clients())
        reply_with_clients(std::move(copy), traffic.clients,
                           std::move(waiter.to));
      else
        waiter.to.deliver(std::move(copy));
    }
  };
  if (!with_clients)
    return finish({});
  constexpr size_t max_listed_clients = 1000;
  self_
    ->request(gateway, std::chrono::seconds{1},
              traffic_query{max_listed_clients})
    .then(finish, [finish](const caf::error&) {
      finish({});
    });
}

void admin_state::reply_with_clients(wire::StatusReply reply,
                                     const std::vector<client_summary>& clients,
                                     promise<wire::StatusReply> to) {
  for (const auto& client : clients) {
    auto* row = reply.add_clients();
    *row = client.row;
    if (!client.process)
      continue;
    const auto& callers = node_->cluster.callers;
    row->set_address(callers.endpoint_of(client.process));
    row->set_user(core::printable_text(callers.find(client.process)->who.name(),
                                       client_labels::max_bytes));
  }
  to.deliver(std::move(reply));
}

void admin_state::propose(
  change_plan plan, bool dry_run, const change_terms& terms,
  const std::function<void(const epoch_outcome&)>& done) {
  if (const auto* outcome = std::get_if<epoch_outcome>(&plan))
    return done(*outcome);
  if (terms.shutting_down)
    return done(epoch_failure(errc::shutting_down, {}));
  auto now_us = node_->wall_us();
  if (terms.deadline_us < now_us)
    return done(epoch_failure(errc::deadline_expired, {}));
  caf::timespan timeout = std::chrono::microseconds{terms.deadline_us - now_us}
                          + keeper_timeout_margin;
  epoch_proposal proposal{std::get<core::epoch_change>(std::move(plan)),
                          dry_run, terms.deadline_us};
  auto finish
    = [this, done, dry_run, by = sender_](const epoch_outcome& outcome) {
        if (outcome.made && outcome.made == outcome.before)
          return done(outcome);
        if (!dry_run && outcome.code == errc::none)
          audit(*node_, *by,
                fmt::format("epoch {}.{} by {}: {}", outcome.id.generation,
                            outcome.id.number, by->describe(),
                            describe_change(outcome)));
        else if (!dry_run && outcome.code != errc::change_refused)
          audit(*node_, *by,
                fmt::format("a change by {} failed or is undecided: {}",
                            by->describe(), outcome.text),
                "unknown");
        done(outcome);
      };
  self_->request(keeper_, timeout, std::move(proposal))
    .then(finish, [finish](const caf::error&) {
      finish(epoch_failure(
        errc::timed_out, "the epoch keeper restarted, and the change may still "
                         "take effect; check 'covey status' before retrying"));
    });
}

template <class Reply>
void admin_state::reply_once_adopted(Reply reply, promise<Reply> to,
                                     std::shared_ptr<void> connection,
                                     uint64_t emptied_us) {
  auto is_adopted = [this, number = reply.epoch_number(), emptied_us] {
    return adopted_by_live_members(number, cluster())
           && is_cutoff_safe(emptied_us, cluster());
  };
  auto deliver = [this, result = std::move(reply), to = std::move(to),
                  connection = std::move(connection)]() mutable {
    to.deliver(std::move(result));
    deferred_.add(
      node_->wall_us() + reply_linger_us,
      [] {
        return false;
      },
      [connection]() mutable {
        connection.reset();
      });
  };
  deferred_.add(node_->wall_us() + adoption_timeout_us, is_adopted,
                std::move(deliver));
}

void admin_state::once_ready(const std::function<bool()>& is_ready,
                             const change_terms& terms,
                             std::function<void()> serve) {
  auto now_us = node_->wall_us();
  if (is_ready() || terms.deadline_us <= now_us
      || deferred_.size() >= max_deferred_actions)
    return serve();
  // The rest of the time is for the change itself.
  auto wait_us
    = std::min((terms.deadline_us - now_us) / 4 * 3, version_timeout_us);
  deferred_.add(now_us + wait_us, is_ready,
                [this, by = sender_, serve = std::move(serve)] {
                  sender_ = by;
                  serve();
                });
}

admin_state::promise<wire::UserReply>
admin_state::change_users(const wire::UserRequest& in,
                          const change_terms& terms) {
  // The change may revoke the sender's own rights.
  auto connection = hold_connection(node_, self_->current_sender());
  auto to = self_->make_response_promise<wire::UserReply>();
  if (in.verb() == wire::UserRequest::LIST
      || in.verb() == wire::UserRequest::IDENTIFY) {
    to.deliver(list_users(in, *sender_, view_->epoch().access));
    return to;
  }
  if (in.verb() == wire::UserRequest::EXPORT) {
    audit(*node_, *sender_,
          "configuration and secrets read by " + sender_->describe());
    auto is_current = [this] {
      return !awaits_view(cluster());
    };
    once_ready(is_current, terms, [this, in, to]() mutable {
      to.deliver(export_configuration(in, *sender_, cluster()));
    });
    return to;
  }
  auto finish = [this, to, connection, id = in.id(),
                 dry_run = in.dry_run()](const epoch_outcome& outcome) {
    wire::UserReply reply;
    reply.set_id(id);
    to_wire(outcome, reply);
    // After the reply, no node that is up may still grant a revoked right.
    if (outcome.code == errc::none && !dry_run)
      reply_once_adopted(std::move(reply), to, connection);
    else
      promise<wire::UserReply>{to}.deliver(std::move(reply));
  };
  if (auto error = why_unsafe_from(in, *sender_, view_->epoch().access);
      !error.empty()) {
    finish(epoch_failure(errc::change_refused, error));
    return to;
  }
  if (in.verb() == wire::UserRequest::APPLY) {
    auto is_planned = [this, in] {
      return !awaits_view(cluster())
             || std::holds_alternative<core::epoch_change>(
               plan_change_set(in, cluster(), config_.check_settings)
                 .whole.plan);
    };
    once_ready(is_planned, terms, [this, in, terms, finish] {
      apply_change_set(in, terms, finish);
    });
    return to;
  }
  propose(plan_user_change(in, cluster()), false, terms, finish);
  return to;
}

void admin_state::apply_change_set(const wire::UserRequest& in,
                                   const change_terms& terms,
                                   const partition_waiters::callback& done) {
  auto planned = plan_change_set(in, cluster(), config_.check_settings);
  if (in.dry_run())
    return propose(std::move(planned.whole.plan), true, terms, done);
  auto settle = [this, done, removes_cache = planned.removes_cache](
                  const epoch_outcome& outcome) {
    if (outcome.code != errc::none)
      return done(outcome);
    auto now_us = node_->wall_us();
    auto lease_end_us
      = now_us + (removes_cache ? core::lease_wait_us(*outcome.made) : 0);
    // Each epoch creates the partitions of only one new keyspace.
    auto is_settled = [this, id = outcome.id, lease_end_us] {
      const auto& all = view_->epoch().keyspaces;
      return !(view_->id() < id) && node_->wall_us() >= lease_end_us
             && std::none_of(all.begin(), all.end(), core::awaits_founding);
    };
    deferred_.add(lease_end_us + founding_timeout_us, is_settled,
                  [done, outcome] {
                    done(outcome);
                  });
  };
  propose(std::move(planned.whole.plan), false, terms,
          [this, settle, awaited = std::move(planned.awaited),
           deadline_us = terms.deadline_us](const epoch_outcome& outcome) {
            awaiting_partitions_.add_all(outcome, awaited, deadline_us, settle);
          });
}

admin_state::promise<wire::KeyspaceReply>
admin_state::change_keyspace(const wire::KeyspaceRequest& in,
                             const change_terms& terms) {
  auto to = self_->make_response_promise<wire::KeyspaceReply>();
  auto is_ready = [this, in] {
    return !awaits_view(cluster())
           || std::holds_alternative<core::epoch_change>(
             plan_keyspace_change(in, cluster()).plan);
  };
  once_ready(is_ready, terms, [this, in, terms, to] {
    propose_keyspace_change(in, terms, to);
  });
  return to;
}

void admin_state::propose_keyspace_change(
  const wire::KeyspaceRequest& in, const change_terms& terms,
  const promise<wire::KeyspaceReply>& to) {
  auto request = in;
  if (is_planted(config_.planted, planted_bug::empty_without_closing))
    request.set_force(true);
  auto planned = plan_keyspace_change(request, cluster());
  auto finish = [this, to, in,
                 effect = planned.effect](const epoch_outcome& outcome) {
    wire::KeyspaceReply reply;
    reply.set_id(in.id());
    to_wire(outcome, reply);
    add_dry_run_warnings(in, outcome, reply);
    if (in.dry_run() && outcome.before && outcome.made)
      for (const auto& line :
           core::judge_ports(*outcome.before, *outcome.made, node_->ports)
             .warnings)
        reply.add_warnings(line);
    const auto* ks = outcome.made && !in.dry_run()
                       ? outcome.made->find_keyspace(in.name())
                       : nullptr;
    if (ks != nullptr && in.has_split() && ks->layout.pending) {
      reply.set_split_slot(ks->layout.pending->target.first_slot);
      reply.set_split_source(ks->layout.pending->source);
    }
    // An owner that misses this epoch serves its items until its lease ends.
    if (ks != nullptr && ks->is_cache() && effect == keyspace_effect::empties) {
      deferred_.add(
        node_->wall_us() + core::lease_wait_us(*outcome.made),
        [] {
          return false;
        },
        [reply, promise = to]() mutable {
          promise.deliver(std::move(reply));
        });
      return;
    }
    if (outcome.code == errc::none && !in.dry_run()
        && (effect == keyspace_effect::empties
            || effect == keyspace_effect::changes_admission)) {
      // Writes sent after the reply must survive, whichever node gets them.
      auto has_cutoff = effect == keyspace_effect::empties && ks != nullptr
                        && !ks->is_linearizable();
      reply_once_adopted(std::move(reply), to, nullptr,
                         has_cutoff ? ks->emptied_us : 0);
      return;
    }
    std::optional<core::move_sizes> moves;
    if (outcome.made && effect == keyspace_effect::changes_replication)
      moves = replication_moves(*outcome.made, in.name(),
                                cluster_space_of(*node_, *view_));
    reply.set_begins(moves.has_value());
    if (moves)
      *reply.mutable_moves() = to_wire(*moves, *outcome.made);
    promise<wire::KeyspaceReply>{to}.deliver(std::move(reply));
  };
  propose(std::move(planned.plan), in.dry_run(), terms,
          [this, finish, name = in.name(), deadline_us = terms.deadline_us,
           awaits = planned.awaits_partitions](const epoch_outcome& outcome) {
            if (awaits)
              awaiting_partitions_.add(outcome, name, deadline_us, finish);
            else
              finish(outcome);
          });
}

admin_state::promise<wire::MemberReply>
admin_state::change_members(const wire::MemberRequest& in,
                            const change_terms& terms) {
  auto to = self_->make_response_promise<wire::MemberReply>();
  auto finish = [this, to, in](const epoch_outcome& outcome) {
    auto reply = describe_member_change(in, outcome, node_->seed_hash,
                                        cluster_space_of(*node_, *view_));
    add_dry_run_warnings(in, outcome, reply);
    promise<wire::MemberReply>{to}.deliver(std::move(reply));
  };
  propose(members_.plan(in, cluster(), now_ms()), in.dry_run(), terms, finish);
  return to;
}

admin_state::promise<wire::MemberReply>
admin_state::finish_upgrade(const wire::MemberRequest& in,
                            const change_terms& terms) {
  auto to = self_->make_response_promise<wire::MemberReply>();
  auto finish = [this, to, in](const epoch_outcome& outcome) mutable {
    // After the reply, a client can use the new features through any node.
    if (outcome.made && !in.dry_run())
      reply_once_adopted(describe_upgrade(in, outcome), to);
    else
      to.deliver(describe_upgrade(in, outcome));
  };
  // The last member to be upgraded may still be connecting.
  auto is_ready = [this] {
    return !upgrade_awaits_connections(cluster());
  };
  once_ready(is_ready, terms, [this, in, terms, finish] {
    propose(plan_upgrade(in, cluster()), in.dry_run(), terms, finish);
  });
  return to;
}

admin_state::promise<wire::RepairReply>
admin_state::repair(const wire::RepairRequest& in) {
  if (std::exchange(last_repair_run_, in.run()) != in.run())
    audit(*node_, *sender_,
          fmt::format("repair of slots {} to {} by {}", in.first_slot(),
                      in.last_slot(), sender_->describe()));
  auto to = self_->make_response_promise<wire::RepairReply>();
  auto refuse = [to, id = in.id()](const caf::error&) mutable {
    to.deliver(admin_error<wire::RepairReply>(
      id, errc::unavailable,
      "anti-entropy repair is not running on this node; retry later"));
  };
  if (!repairs_) {
    refuse(caf::error{});
    return to;
  }
  self_->request(repairs_, repair_request_timeout, in)
    .then(
      [to](wire::RepairReply& reply) mutable {
        to.deliver(std::move(reply));
      },
      refuse);
  return to;
}

admin_actor::behavior_type
admin_state::start(const admin_config& config, const node_context_ptr& node,
                   const flusher_actor& flusher,
                   const epoch_keeper_actor& keeper) {
  config_ = config;
  node_ = node;
  flusher_ = flusher;
  keeper_ = keeper;
  members_ = member_planner{config.replacements, config.planted};
  erasure_ = erasure_driver{config.erasure};
  started_us_ = node->wall_us();
  adopt(node->newest_view());
  return {
    [this](const wire::StatusRequest& in, const traffic_source_actor& gateway) {
      return if_permitted<wire::StatusReply>(in, [&] {
        if (auto update = decode_backup_update(in))
          return record_backup(in.id(), std::move(*update));
        return in.top() ? top(in) : status(in, gateway);
      });
    },
    [this](const wire::RingRequest& in) {
      return if_permitted<wire::RingReply>(in, [&] {
        return locate_key(in, *view_);
      });
    },
    [this](const wire::KeyspaceRequest& in, const change_terms& terms) {
      return if_permitted<wire::KeyspaceReply>(in, [&] {
        return change_keyspace(in, terms);
      });
    },
    [this](const wire::MemberRequest& in, const change_terms& terms) {
      return if_permitted<wire::MemberReply>(in, [&] {
        return in.verb() == wire::MemberRequest::FINISH_UPGRADE
                 ? finish_upgrade(in, terms)
                 : change_members(in, terms);
      });
    },
    [this](const wire::UserRequest& in, const change_terms& terms) {
      return if_permitted<wire::UserReply>(in, [&] {
        return change_users(in, terms);
      });
    },
    [this](const wire::RepairRequest& in) {
      return if_permitted<wire::RepairReply>(in, [&] {
        return repair(in);
      });
    },
    [this](const wire::MoveRateRequest& in) {
      return if_permitted<wire::MoveRateReply>(in, [&] {
        return set_rebalancing_rate(in, *node_, *sender_);
      });
    },
    [this](liveness_atom, liveness_ptr& liveness) {
      auto before = std::exchange(liveness_, std::move(liveness));
      event_recorder::note_liveness(*before, cluster());
    },
    [this](repair_atom, const anti_entropy_actor& repairs) {
      repairs_ = repairs;
    },
    [this](survey_atom, const surveyor_actor& surveyor) {
      surveyor_ = surveyor;
    },
    [this](view_atom, view_ptr& next) {
      adopt(std::move(next));
    },
    [this](tick_atom) {
      awaiting_partitions_.poll(cluster(), now_ms());
      deferred_.run_due(node_->wall_us());
      events_.tick(cluster(), now_ms());
      erasure_.tick(*node_, now_ms());
    },
  };
}

admin_actor::behavior_type
administrator(loop_pointer<admin_actor, admin_state> self,
              const admin_config& config, const node_context_ptr& node,
              const flusher_actor& flusher, const epoch_keeper_actor& keeper) {
  return self->state.start(config, node, flusher, keeper);
}

} // namespace covey
