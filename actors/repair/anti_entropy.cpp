#include "covey/actors/repair/anti_entropy.hpp"

#include "covey/actors/repair/hint_reporter.hpp"
#include "covey/actors/repair/manual_repair.hpp"
#include "covey/actors/repair/repair_responder.hpp"
#include "covey/core/flow/foreground.hpp"
#include "covey/core/leaderless/repair/same_replicas.hpp"

namespace covey {

/// Passes messages to the parts, and runs one session of its own at a time. A
/// manual repair precedes everything in the core::repair_schedule.
class anti_entropy_state {
public:
  explicit anti_entropy_state(repair_context cx)
    : cx_(std::move(cx)),
      purge_(cx_.self,
             {cx_.config.purge_margin_ms, cx_.config.proofs_per_tick,
              cx_.config.planted},
             cx_.node, cx_.with.shards, cx_.view) {
    cx_.last_op = random_() >> 1;
    adopt(cx_.view);
  }

  anti_entropy_actor::behavior_type make_behavior() {
    return {
      [this](const exchange_frame& in) {
        if (!take(in))
          cx_.node->log->warn(
            "anti-entropy: dropped a malformed message of {} bytes from {}",
            in.message.size(), cx_.view->at(in.peer).name);
      },
      [this](replica_answers& answers) {
        if (session_)
          session_->take(answers);
        pump();
      },
      [this](peer_up_atom, uint16_t member, const exchange_link_actor& link) {
        cx_.links.at(member) = link;
        cx_.connected.insert(member);
        schedule_.reconsider();
      },
      [this](peer_down_atom, uint16_t member) {
        disconnect(member);
      },
      [this](liveness_atom, liveness_ptr& liveness) {
        cx_.see(std::move(liveness));
        schedule_.reconsider();
      },
      [this](view_atom, view_ptr& next) {
        adopt(std::move(next));
      },
      [this](tick_atom) {
        tick();
      },
      [this](const comparison_asker_actor& from, const repair_request& what) {
        if (what.peer < cx_.view->members() && what.peer != cx_.me)
          request(from, {what.group, what.peer, what.gives}, what.slots);
      },
      [this](const wire::RepairRequest& in) {
        auto out = poll_manual_repair(in);
        out.set_id(in.id());
        return out;
      },
    };
  }

private:
  using reason = core::repair_reason;

  static constexpr std::chrono::seconds mark_timeout{10};
  static constexpr uint64_t doubt_interval_ms = 1'000;

  bool is_running(reason why) const {
    return session_ && session_->task.why == why;
  }

  /// Sessions and their results are valid for one set of replicas, and the slot
  /// mover's requests for one epoch.
  void adopt(view_ptr next) {
    auto keeps_progress = core::same_replicas(*cx_.view, *next);
    if (session_ && (!keeps_progress || is_running(reason::request)))
      end(errc::stale_epoch);
    if (!keeps_progress) {
      responder_.drop_all();
      schedule_.marks.clear();
      cx_.compared = cx_.received = cx_.checked = {};
    }
    cx_.adopt(std::move(next));
    purge_.adopt(cx_.view);
    schedule_.reconsider();
    schedule_.requests.clear();
    cx_.links.resize(std::max(cx_.links.size(), cx_.view->members()));
    for (auto m : cx_.view->renewed()) {
      disconnect(m);
      schedule_.forget(m);
    }
    for (core::member_index m = 0; m < cx_.view->members(); ++m)
      if (m != cx_.me)
        publish(m);
  }

  void disconnect(core::member_index m) {
    cx_.links.at(m) = exchange_link_actor{};
    cx_.connected.erase(m);
    cx_.incompatible.erase(m);
    responder_.drop(m);
    if (session_ && session_->task.peer == m)
      end(errc::connection_lost);
  }

  /// Updates the age of the repairs with `m` in the node's status.
  void publish(core::member_index m) {
    auto oldest = UINT64_MAX;
    for (const auto& [group, rings] : cx_.groups)
      if (auto slots = cx_.settled_with({group, m}); !slots->empty())
        oldest = std::min(oldest, cx_.compared.oldest_us(group, m, *slots));
    auto& shown = cx_.node->statistics.peers[m];
    shown.shares_slots = oldest != UINT64_MAX;
    shown.compared_us = oldest == UINT64_MAX ? 0 : oldest;
  }

  void tick() {
    const auto& config = cx_.config;
    auto rate = clients_.look(cx_.node->worker.operations())
                  ? config.busy_bytes_per_s.get()
                  : config.bytes_per_s.get();
    auto is_remote = session_
                     && cx_.view->at(session_->task.peer).data_centre
                          != cx_.node->me().data_centre;
    if (auto far = config.far_bytes_per_s.get(); is_remote && far != 0)
      rate = std::min(rate, far);
    cx_.budget.set_rate(rate);
    // Such a session could block the others for hours. Its results are kept.
    if (is_remote && is_running(reason::periodic)
        && cx_.now_ms() >= session_->began_ms + config.interval_ms)
      end(errc::timed_out);
    responder_.tick();
    if (manual_ && manual_->is_abandoned()) {
      if (is_running(reason::manual))
        end(errc::timed_out);
      manual_.reset();
    }
    read_marks();
    resolve_doubt();
    reporter_.tick(*cx_.node, cx_.view->members(), config.purge_margin_ms,
                   [this](core::member_index to, const std::string& report) {
                     if (to == cx_.me)
                       take_hint_report(to, report);
                     else
                       cx_.send(
                         to, frame_kind::exchange_end,
                         serialize(exchange_end{0, {}, false, {}, report}));
                   });
    purge_.tick(*cx_.liveness, cx_.compared, cx_.checked);
    if (session_ && !session_->tick())
      end(errc::timed_out);
    pump();
    start_next();
  }

  /// False if the message is malformed.
  bool take(const exchange_frame& in) {
    if (in.kind == frame_kind::exchange_ask) {
      auto ask = parse_exchange_ask(in.message);
      if (ask)
        responder_.take(in.peer, *ask);
      return ask.has_value();
    }
    if (in.kind == frame_kind::exchange_end) {
      auto result = parse_exchange_end(in.message);
      if (result && !result->hint_report.empty())
        return take_hint_report(in.peer, result->hint_report);
      if (result && responder_.take(in.peer, *result))
        publish(in.peer);
      return result.has_value();
    }
    auto answer = parse_exchange_answer(in.message);
    // A response from an earlier session may be out of date.
    if (answer && session_ && session_->task.peer == in.peer
        && session_->id == answer->exchange) {
      if (auto code = session_->take(*answer, in.message.size());
          code != errc::none)
        end(code);
      pump();
    }
    return answer.has_value();
  }

  bool take_hint_report(core::member_index from, std::string_view bytes) {
    auto report = core::decode_hint_report(bytes);
    if (report)
      purge_.take(from, std::move(*report));
    return report.has_value();
  }

  void start_next() {
    if (session_)
      return;
    auto task = manual_ ? manual_->next() : std::nullopt;
    if (!task)
      task = schedule_.next(cx_.now_ms(), cx_.node->disk.doubt.since_us(),
                            random_);
    if (task)
      session_.emplace(cx_, random_() | 1, std::move(*task));
  }

  /// Advances this node's session, and passes on its results.
  void pump() {
    if (!session_ || !session_->exchange)
      return;
    auto take_own = [this, id = session_->id](core::exchange_answer x) {
      if (!session_ || session_->id != id)
        return;
      session_->exchange->answered(core::side::own, std::move(x), cx_.now_ms());
      pump();
    };
    session_->pump([&](const core::exchange_question& question) {
      read_trees(cx_.self, cx_.with.trees, session_->scope, question, take_own);
    });
    for (const auto& found : session_->exchange->take_equal()) {
      tell_mover(found.slots);
      if (session_->task.gives)
        continue;
      // A new replica needs what its source has, not the other way round.
      tell_mover(found.received);
      auto as_of_us = session_->note_equal(found);
      if (found.slots.empty())
        continue;
      remove_marks(found.slots, as_of_us);
      purge_.raise(session_->task.group, found.watermarks);
      session_->tell_equal(found, false);
    }
    if (!session_->exchange->done())
      return;
    end(errc::none);
    // The slot mover is waiting, so its requests do not wait for the next tick.
    if (!schedule_.requests.empty())
      start_next();
  }

  void end(errc error) {
    session_->finish(error == errc::none);
    publish(session_->task.peer);
    schedule_.ended(session_->task, error == errc::none, cx_.now_ms());
    if (is_running(reason::manual))
      manual_->ended(*session_, error);
    session_.reset();
  }

  void request(const comparison_asker_actor& from,
               const core::comparison_job& job,
               const std::vector<uint16_t>& slots) {
    // A restarted slot mover does not wait for its predecessor's requests.
    if (std::exchange(mover_, from) != from) {
      schedule_.requests.clear();
      if (is_running(reason::request))
        end(errc::unavailable);
    }
    if (cx_.groups.count(job.group) == 0)
      return;
    schedule_.request(job, slots);
    start_next();
  }

  void tell_mover(const std::vector<uint16_t>& equal) {
    if (!is_running(reason::request))
      return;
    const auto& x = session_->task;
    if (auto slots = schedule_.requests.met(x, equal); !slots.empty())
      cx_.self->send(
        mover_, slots_compared{x.peer, x.group, std::move(slots), x.gives});
  }

  wire::RepairReply poll_manual_repair(const wire::RepairRequest& in) {
    wire::RepairReply out;
    if (in.run() == 0 || in.first_slot() > in.last_slot()
        || in.last_slot() >= core::slot_count) {
      out.set_code(static_cast<uint32_t>(errc::bad_message));
      out.set_text("invalid slot range: use slots from 0 to 16383, with the "
                   "first no greater than the last");
      return out;
    }
    if (manual_ && manual_->run != in.run() && !manual_->done()) {
      out.set_code(static_cast<uint32_t>(errc::overloaded));
      out.set_text(cx_.node->me().name
                   + " is already running a repair for another client; try "
                     "again when it finishes");
      return out;
    }
    if (!manual_ || manual_->run != in.run()) {
      manual_.emplace(cx_, in);
      start_next();
    }
    out = manual_->poll();
    if (is_running(reason::manual))
      session_->add_progress(out);
    return out;
  }

  void read_marks() {
    if (cx_.node->disk.repair_marks == 0
        || cx_.now_ms() < marks_read_ms_ + schedule_.marks_interval_ms)
      return;
    marks_read_ms_ = cx_.now_ms();
    schedule_.marks.clear();
    for (const auto& shard : cx_.with.shards)
      cx_.self->request(shard, mark_timeout, repair_mark_query{})
        .then(
          [this](const repair_mark_list& list) {
            take_marks(list.marks);
          },
          // The next interval reads them again.
          [](const caf::error&) {});
  }

  void take_marks(const std::vector<repair_mark>& marks) {
    repair_mark_removal useless{cx_.node->wall_us(), {}};
    for (const auto& mark : marks) {
      auto m = cx_.view->member_of(mark.target);
      // A mark for an unknown member is kept, as its hints are.
      if (!m || *m == cx_.me)
        continue;
      auto has = [&mark](const core::slot_list& slots) {
        return std::binary_search(slots->begin(), slots->end(), mark.slot);
      };
      // A moving slot is compared after its copy, and a slot of other nodes by
      // its replicas.
      if (has(cx_.settled_with({mark.group, *m})))
        schedule_.marks[{mark.group, *m}].insert(mark.slot);
      else if (!has(cx_.shared_with({mark.group, *m})))
        useless.marks.push_back(mark);
    }
    if (!useless.marks.empty())
      for (const auto& shard : cx_.with.shards)
        cx_.self->send(shard, useless);
  }

  void remove_marks(const std::vector<uint16_t>& equal, uint64_t before_us) {
    const auto& task = session_->task;
    auto i = schedule_.marks.find({task.group, task.peer});
    std::map<uint32_t, std::vector<repair_mark>> by_shard;
    for (auto slot : equal)
      if (i != schedule_.marks.end() && i->second.erase(slot) > 0)
        by_shard[core::shard_of(slot, cx_.node->shards)].push_back(
          {cx_.view->at(task.peer).id, task.group, slot});
    for (auto& [shard, marks] : by_shard)
      cx_.self->send(cx_.with.shards[shard],
                     repair_mark_removal{before_us, std::move(marks)});
  }

  /// Trusts this node's disk again once it lacks nothing.
  void resolve_doubt() {
    const uint64_t since_us = cx_.node->disk.doubt.since_us();
    if (since_us == 0 || cx_.now_ms() < doubt_checked_ms_ + doubt_interval_ms)
      return;
    doubt_checked_ms_ = cx_.now_ms();
    // The epoch must include the member that raised the doubt.
    const auto& members = cx_.view->epoch().members;
    if (std::count_if(members.begin(), members.end(), core::votes) >= 2
        && cx_.view->id().number >= cx_.node->disk.doubt.required_epoch()
        && cx_.has_caught_up(since_us))
      cx_.node->disk.doubt.resolve(cx_.node->hooks.on_disk_whole);
  }

  repair_context cx_;
  purge_driver purge_;
  hint_reporter reporter_;
  repair_responder responder_{cx_, purge_};
  core::repair_schedule schedule_{cx_, cx_.config.interval_ms,
                                  cx_.config.retry_ms};
  std::optional<repair_session> session_;
  /// Outlives the sessions for its tasks.
  std::optional<manual_repair> manual_;
  comparison_asker_actor mover_;
  core::foreground clients_;
  std::mt19937_64 random_{cx_.config.seed};
  uint64_t marks_read_ms_ = 0;
  uint64_t doubt_checked_ms_ = 0;
};

anti_entropy_actor::behavior_type
anti_entropy(loop_pointer<anti_entropy_actor, anti_entropy_holder> self,
             const anti_entropy_config& config, const node_context_ptr& node,
             const anti_entropy_collaborators& collaborators) {
  self->state.value = std::make_shared<anti_entropy_state>(repair_context{
    {node->self, node->newest_view()}, self, config, node, collaborators});
  self->send(collaborators.admin, repair_atom::value,
             caf::actor_cast<anti_entropy_actor>(self));
  return self->state.value->make_behavior();
}

} // namespace covey
