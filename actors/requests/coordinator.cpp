#include "covey/actors/requests/coordinator.hpp"

#include "covey/actors/node/outbox.hpp"

#include <algorithm>

namespace covey {

void coordinator_state::start(client_ops& ops) {
  now_us_ = node->wall_us();
  for (auto& op : ops.ops)
    start_one(ops.from, op);
}

void coordinator_state::start_one(const client_asker_actor& from,
                                  client_op& op) {
  if (op.deadline_us < now_us_) {
    refuse(from, op, errc::deadline_expired);
    return;
  }
  if (view->id() < op.epoch) {
    ++node->worker.counters.waited_for_epoch;
    ++node->cluster.epochs_missed;
    auto bytes = op.size();
    if (!early_.admit(from, op, bytes, now_us_))
      refuse(from, op, errc::behind);
    return;
  }
  if (op.is<client_write>()
      && (op.as<client_write>().asked_us == 0
          || op.as<client_write>().asked_us > now_us_))
    op.as<client_write>().asked_us = now_us_;
  ticket t;
  auto* r = table_.add(t);
  if (r == nullptr) {
    refuse(from, op, errc::overloaded);
    return;
  }
  r->own = t;
  r->from = from;
  begin(live_request{r}, op);
}

void coordinator_state::begin(live_request r, client_op& op) {
  auto refused = [&](errc code, std::string text = {}) {
    refuse(*r, op, code, std::move(text));
    forget(std::move(r));
  };
  r->id = op.id;
  r->verb = op.verb();
  r->local = op.local;
  // It may come back from a home that has executed it.
  if (op.is<client_write>())
    r->maybe_written = op.as<client_write>().repeated
      = r->maybe_written || op.as<client_write>().repeated;
  r->key = op.key;
  // Those of a scan begin at its slot.
  if (op.is<client_scan>())
    r->slot = op.as<client_scan>().slot;
  r->started_us = now_us_;
  r->deadline_us = op.deadline_us;
  if (!find_homes(*r, op.keyspace)) {
    refused(errc::unknown_keyspace);
    return;
  }
  r->level = op.level;
  if (r->level.level == core::consistency_level::keyspace_default)
    r->level = op.verb() == client_verb::put ? r->keyspace->default_write
                                             : r->keyspace->default_read;
  const auto* need = requirement_for(*r);
  if (need == nullptr) {
    refused(errc::unknown_level, core::to_string(r->level)
                                   + " cannot be met by the "
                                   + std::to_string(r->home_count())
                                   + " homes of keyspace " + r->keyspace->name);
    return;
  }
  r->latest_only = op.latest_only;
  r->records = op.is<client_read>() && op.as<client_read>().records;
  if (op.is<client_mutate>()) {
    start_update(*r, op);
    forget(std::move(r));
    return;
  }
  if (op.verb() == client_verb::get)
    start_get(std::move(r), *need);
  else if (op.verb() == client_verb::scan)
    start_scan(std::move(r), op, *need);
  else if (own_place(*r)
           && (op.as<client_write>().forwarded
               || (op.is<client_put>() && op.as<client_put>().tombstone)
               || !node->disk.full))
    start_put(std::move(r), op, *need, false);
  else if (op.as<client_write>().forwarded && op.as<client_write>().parked
           && own_fallback(*r))
    start_put(std::move(r), op, *need, true);
  else if (op.as<client_write>().forwarded)
    refused(errc::not_owner);
  else
    start_forward(std::move(r), op);
}

void coordinator_state::forget(live_request r) {
  // The ticket must outlive the request that has it.
  auto own = r->own;
  table_.remove(own);
}

void coordinator_state::on_answers(replica_answers& answers) {
  now_us_ = node->wall_us();
  for (auto& a : answers.answers) {
    if (update_runner::owns(a.id)) {
      updates_->on_answer(answers.from, a);
      continue;
    }
    auto t = ticket::unpack(a.id);
    live_request r{table_.find(t)};
    // Late: the request was answered and forgotten.
    if (!r || r->is<joined_get>())
      continue;
    r->contested = r->contested || a.contested;
    if (t.plan != r->plan) {
      earlier_answer(std::move(r), t, answers.from, a);
      continue;
    }
    if (t.place >= r->list.size)
      continue;
    // What comes while it waits is of a plan that is void. A put that others
    // may have goes on, and so does one that others are to execute.
    if (r->awaits_epoch && !r->is<pending_put>() && !r->is<forwarded_put>())
      continue;
    if (has_to_wait(*r, t, a)) {
      ++node->cluster.epochs_missed;
      await_epoch(std::move(r));
      continue;
    }
    if (a.kind == answer_kind::failed && a.code != errc::none
        && t.place < r->home_count() && t.purpose != keeping)
      r->failures[t.place] = a.code;
    match(
      r->kind,
      [&](const pending_put&) {
        put_answer(std::move(r), t, a);
      },
      [&](const forwarded_put&) {
        if (t.purpose == forwarding)
          forward_answer(std::move(r), t, a);
      },
      [&](const pending_get&) {
        get_answer(std::move(r), t, a);
      },
      [&](const pending_scan&) {
        scan_answer(std::move(r), t, a);
      },
      // These have asked nobody.
      [](const early_put&) {}, [](const joined_get&) {}, [](std::monostate) {});
  }
}

void coordinator_state::tick() {
  now_us_ = node->wall_us();
  update_usual();
  watch_slowdown();
  updates_->tick();
  if (!earlier_.empty())
    forget_views();
  if (table_.size() == 0)
    return;
  look_at_arrivals(std::nullopt);
  for_each([&](live_request r) {
    if (now_us_ >= r->deadline_us) {
      expire(std::move(r));
    } else if (r->is<pending_put>()) {
      lose_patience(std::move(r));
    } else if (!r->awaits_epoch
               && now_us_ >= r->started_us
                               + config.patience_us * (r->impatient + 1)) {
      ++r->impatient;
      ask_another(std::move(r));
    }
  });
}

void coordinator_state::ask_another(live_request r) {
  match(
    r->kind,
    [&](pending_get& get) {
      get_action(std::move(r), get.progress.slow());
    },
    [&](pending_scan& scan) {
      scan_action(std::move(r), scan.progress.slow());
    },
    [&](const forwarded_put&) {
      if (auto next = next_coordinator(*r))
        hand_to(std::move(r), *next);
    },
    // Others see to these.
    [](const pending_put&) {}, [](const early_put&) {},
    [](const joined_get&) {}, [](std::monostate) {});
}

void coordinator_state::lose(core::member_index m) {
  links.at(m) = replica_actor{};
  updates_->on_disconnect(m);
  replica_answers lost;
  lost.from = m;
  table_.each([&](const ticket&, const request& r) {
    for (uint8_t i = 0; i < r.list.size; ++i) {
      if (r.list[i] != m)
        continue;
      auto add = [&](purpose why) {
        lost.answers.push_back(
          refusal(r.ticket_for(i, why).pack(), errc::connection_lost));
      };
      match(
        r.kind,
        [&](const pending_put& put) {
          if (put.committed())
            add(i < r.home_count() ? asking : hinting);
        },
        [&](const forwarded_put&) {
          add(forwarding);
        },
        [&](const pending_get&) {
          add(asking);
          add(repairing);
        },
        [&](const pending_scan&) {
          add(asking);
        },
        // These have asked nobody.
        [](const early_put&) {}, [](const joined_get&) {},
        [](std::monostate) {});
    }
  });
  on_answers(lost);
}

void coordinator_state::flush() {
  if (advance_updates())
    self->delayed_send(self, std::chrono::microseconds{update_runner::pause_us},
                       go_atom::value);
  unsent_.sent();
  if (!unusual_.empty() && !hurrying_) {
    hurrying_ = true;
    auto due_us = unusual_.top().first;
    // A clock that was set back must not make it wait for long.
    auto wait_us
      = std::min(due_us > now_us_ ? due_us - now_us_ : 0, config.patience_us);
    self->delayed_send(
      self, std::chrono::microseconds(std::max(wait_us, config.hurry_us)),
      hurry_atom::value);
  }
  auto me = caf::actor_cast<replica_asker_actor>(self);
  // Others first: this node works while they do.
  for (size_t i = 0; i < to_links_.size(); ++i) {
    if (to_links_[i].empty())
      continue;
    auto ops = std::move(to_links_[i]);
    to_links_[i].clear();
    if (links[i] != nullptr) {
      self->send(links[i], replica_ops{me, std::move(ops)});
      continue;
    }
    // The link went down after these were gathered.
    replica_answers lost;
    lost.from = static_cast<core::member_index>(i);
    for (auto& op : ops)
      lost.answers.push_back(refusal(op.id, errc::connection_lost));
    self->send(self, std::move(lost));
  }
  for (size_t i = 0; i < to_replicas_.size(); ++i)
    if (!to_replicas_[i].empty()) {
      self->send(replicas[i], replica_ops{me, std::move(to_replicas_[i])});
      to_replicas_[i].clear();
    }
  to_clients_.take_all([this](const auto& to, auto answers) {
    self->send(to, client_answers{std::move(answers)});
  });
}

coordinator_actor::behavior_type
coordinator(loop_pointer<coordinator_actor, coordinator_state> self,
            const coordinator_config& config, const node_context_ptr& node,
            const std::vector<replica_actor>& replicas) {
  auto& st = self->state;
  st.config = config;
  st.node = node;
  st.replicas = replicas;
  st.view = node->newest_view();
  st.to_replicas_.resize(replicas.size());
  st.repairs_ = repairs_in_flight{config.max_background_repairs};
  st.slowdown_ = core::slowdown{config.least_copied_per_s};
  st.now_us_ = node->wall_us();
  const auto& id = node->me().id;
  st.updates_.emplace(node, config, (id.high ^ id.low) | 1);
  st.grow();
  auto done = [&st, self] {
    flush_when_idle(self, st.armed, [&st] {
      st.flush();
    });
  };
  return {
    [&st, done](client_ops& ops) {
      st.start(ops);
      done();
    },
    [&st, done](replica_answers& answers) {
      st.on_answers(answers);
      done();
    },
    [&st](replica_ops& ops) {
      st.hand_on(ops);
    },
    [&st, done](client_answers& answers) {
      st.on_own_answers(answers);
      done();
    },
    [&st, done](peer_up_atom, uint16_t member, const replica_actor& link) {
      st.reach(member, link);
      done();
    },
    [&st, done](peer_down_atom, uint16_t member) {
      st.lose(member);
      done();
    },
    [&st](liveness_atom, liveness_ptr& liveness) {
      st.liveness = std::move(liveness);
      st.look_at_formats();
    },
    [&st, done](view_atom, view_ptr& next) {
      st.adopt(std::move(next));
      st.look_at_formats();
      done();
    },
    [&st](go_atom) {
      st.armed = false;
      st.flush();
    },
    [&st, done](hurry_atom) {
      st.hurry();
      done();
    },
    [&st, done](tick_atom) {
      st.tick();
      done();
    },
  };
}

} // namespace covey
