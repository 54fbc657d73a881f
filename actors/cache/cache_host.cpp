#include "covey/actors/cache/cache_host.hpp"

namespace covey {

namespace {

using owner_request = core::cache_request::kind;

/// More than the gateway and the links admit by default.
constexpr size_t max_held_cache_requests = 100'000;
/// A link responds by the deadline; this covers the restart of a link.
constexpr uint64_t lost_response_us = 1'000'000;
/// An invalidation is then sent again, because a link can lose its first batch.
constexpr uint64_t invalidation_timeout_us = 1'000'000;
/// A node accepts clients a moment before its peers have connected.
constexpr uint64_t first_connection_us = 2'000'000;
constexpr size_t invalidations_per_batch = 1024;

} // namespace

void cache_host_state::add(client_op& op, const client_asker_actor& from) {
  auto verb = op.verb();
  auto& counters = node_->worker.counters;
  ++(verb == client_verb::put ? counters.puts : counters.gets);
  const auto* ks = cache_->view().find(op.keyspace);
  auto translated = ks != nullptr ? translate_for_cache(op, *ks->settings)
                                  : error_response(errc::unknown_keyspace);
  if (auto* x = std::get_if<translated_cache_op>(&translated))
    return dispatch({std::move(*x), from, {}, verb});
  auto& error = std::get<client_answer>(translated);
  error.id = op.id;
  error.verb = verb;
  to_clients_.add(from, std::move(error));
}

void cache_host_state::dispatch(request&& x) {
  auto body = core::decode_cache_request(x.op.payload());
  if (!body)
    return refuse(x, errc::bad_message);
  if (body->what == owner_request::confirm) {
    cache_->shared().hear(core::port_report::unpack(body->expected.value_or(0)),
                          cache_->now_us());
    return respond(x, confirmation(*node_, x.op.epoch));
  }
  const auto* ks = cache_->view().find(x.op.keyspace);
  // Removing an item is safe at any time, and needs no lease.
  if (body->what == owner_request::invalidate && ks != nullptr)
    return respond(x, execute(x, *body, *ks));
  if (x.client && body->what == owner_request::item_call && body->is_read)
    x.miss_at_us = std::min(x.miss_at_us,
                            cache_->now_us() + cache_->settings().timeout_us);
  if (std::min(x.op.deadline_us, x.miss_at_us) < cache_->now_us())
    return refuse(x, errc::unavailable,
                  "the owner of the key's slot was not ready in time; retry, "
                  "or see 'covey status'");
  if (cache_->view().cluster->id() < x.op.epoch) {
    ++node_->cluster.epochs_missed;
    return hold(std::move(x));
  }
  if (ks == nullptr)
    return refuse(x, errc::unknown_keyspace);
  if (body->what == owner_request::flush
      && body->expected != ks->settings->placements)
    return refuse(x, errc::unavailable,
                  "the members have changed during the flush; retry it");
  if (ks->settings->is_client_sharded())
    return dispatch_local(x, *body, *ks);
  auto owner = ks->slots.at(x.op.slot).owner;
  if (owner == node_->self)
    dispatch_owned(std::move(x), *body, *ks);
  else if (x.peer)
    refuse(x, errc::not_owner);
  else
    forward(std::move(x), owner);
}

void cache_host_state::dispatch_local(const request& x,
                                      const core::cache_request& body,
                                      const cache_keyspace& ks) {
  // The peer has an older epoch. It serves the request once it has this one.
  if (x.peer)
    refuse(x, errc::not_owner);
  else if (body.what == owner_request::item_call)
    respond(x, execute(x, body, ks));
  else
    refuse(x, errc::bad_message,
           "keyspace " + ks.settings->name
             + " has the sharding client, so only Memcached clients know which "
               "node has a key; use the Memcached port, or another keyspace");
}

void cache_host_state::dispatch_owned(request&& x,
                                      const core::cache_request& body,
                                      const cache_keyspace& ks) {
  using state = cache_access::slot_state;
  auto slot = cache_->state_of(ks, x.op.slot);
  if ((slot == state::renewing || slot == state::unconfirmed)
      && !can_get_lease(*node_, cache_->view().cluster->epoch()))
    return refuse(
      x, errc::unavailable,
      node_->me().name
        + " owns the key's slot, but reaches fewer than half of the "
          "members; start or reconnect them, or run 'covey remove --force' if "
          "they are lost");
  if ((slot == state::taking_over || slot == state::unconfirmed) && body.is_read
      && body.is_on_key())
    return refuse(x, errc::unavailable,
                  "the owner of the key's slot is not ready; retry");
  // A flush must also outlast the former owners of other slots.
  if (slot != state::ready
      || (body.what == owner_request::scan && !cache_->has_taken_over(ks))
      || (body.what == owner_request::flush
          && cache_->now_us() < ks.slots.ready_us()))
    return hold(std::move(x));
  respond(x, execute(x, body, ks));
}

replica_answer cache_host_state::execute(const request& x,
                                         const core::cache_request& body,
                                         const cache_keyspace& ks) {
  using status = core::cache_result::status;
  const auto& memory = node_->worker.answers;
  if (body.is_read && !memory->admits(1))
    return refusal(0, errc::overloaded);
  // Only these can run a script, or many commands at once.
  auto is_timed = body.what == owner_request::call
                  || body.what == owner_request::transaction;
  auto began_us = is_timed ? node_->exact_us() : 0;
  auto result = cache_->execute(ks, x.op, body, random_());
  if (result.what == status::too_large)
    return refusal(0, errc::value_too_large,
                   "the value is too large for the cache " + ks.settings->name
                     + "; raise its cache-mb, or check limits.value-bytes");
  if (result.what == status::malformed)
    return refusal(0, errc::bad_message, "the command is malformed");
  replica_answer response;
  response.kind = answer_kind::record;
  response.stamp = is_timed ? node_->exact_us() - began_us : 0;
  if (!result.bytes.empty())
    response.bytes = std::move(result.bytes);
  response.charge = {memory, response.bytes.size()};
  return response;
}

void cache_host_state::forward(request&& x, core::member_index owner) {
  x.owner = owner;
  auto link = links_.find(owner);
  if (link == links_.end() && x.client && awaits_link(x))
    return hold(std::move(x));
  // A miss now is better than a hit that may never come.
  if (link == links_.end()
      || (x.verb == client_verb::get && node_->cluster.peers[owner].health != 0
          && !is_responding(owner)))
    return refuse(x, errc::unavailable,
                  cache_->view().cluster->at(owner).name
                    + " owns the key's slot and is unreachable; "
                    + (can_fail_over(*node_, cache_->view().cluster->epoch())
                         ? "retry in a few seconds"
                         : "start the missing members, or run 'covey remove "
                           "--force' if they are lost"));
  ticket id;
  auto op = x.op;
  *forwarded_.add(id) = std::move(x);
  op.id = id.pack();
  op.epoch = cache_->view().cluster->id();
  ++node_->worker.counters.forwards;
  to_owners_.add(link->second.newest, std::move(op));
}

void cache_host_state::hold(request&& x) {
  if (held_.size() >= max_held_cache_requests)
    return refuse(x, errc::overloaded);
  held_.push_back(std::move(x));
}

bool cache_host_state::awaits_link(const request& x) const {
  if (cache_->now_us() < connecting_until_us_
      && node_->cluster.peers[x.owner].health == 0)
    return true;
  // Quick failures would use up the retries of a client, such as those for the
  // lock of a PHP session, before the slot has moved.
  return cache_->now_us() < suspending_until_us_ && x.verb == client_verb::put
         && !x.op.key.empty() && cache_->settings().fails_over
         && can_fail_over(*node_, cache_->view().cluster->epoch());
}

bool cache_host_state::is_responding(core::member_index owner) const {
  auto link = links_.find(owner);
  return link != links_.end()
         && cache_->now_us()
              < link->second.responded_us + cache_->settings().timeout_us;
}

void cache_host_state::invalidate(const request& x) {
  auto body = core::decode_cache_request(x.op.payload());
  const auto* ks = cache_->view().find(x.op.keyspace);
  if (!body || !body->is_on_key() || body->is_read || ks == nullptr)
    return;
  auto owner = cache_->owner_of(*ks, x.op.slot);
  if (owner == node_->self)
    execute(x, {owner_request::invalidate, x.op.payload()}, *ks);
  if (!x.client || ks->settings->is_client_sharded())
    return;
  failed_writes_.add(owner,
                     {x.op.keyspace, x.op.slot, x.op.key.str(),
                      core::invalidation_of(x.op.payload(), x.op.key.size())});
  // It must precede the client's next write of the key.
  send_invalidations(owner);
}

void cache_host_state::send_invalidations(core::member_index owner) {
  const auto& member = cache_->view().cluster->at(owner);
  auto has_lost_slots
    = member.is_cache_suspended || member.state == core::member_state::removed;
  // Without a lease, this node may not know that its slots have moved.
  auto is_reachable
    = owner == node_->self ? cache_->has_lease() : links_.count(owner) != 0;
  if (!has_lost_slots && !is_reachable)
    return;
  for (auto& write : failed_writes_.take(owner, invalidations_per_batch)) {
    const auto* ks = cache_->view().find(write.keyspace);
    auto to = ks != nullptr && !write.key.empty()
                ? cache_->owner_of(*ks, write.slot)
                : owner;
    // This node has applied it already, or has taken the slot over since.
    if (to == node_->self || (to == owner && !is_reachable))
      continue;
    request x;
    x.op.emplace<replica_cache>().request = std::move(write.request);
    x.op.keyspace = write.keyspace;
    x.op.slot = write.slot;
    x.op.key = write.key;
    x.op.deadline_us = cache_->now_us() + invalidation_timeout_us;
    forward(std::move(x), to);
  }
}

void cache_host_state::respond(const request& x, replica_answer&& result) {
  auto has_failed = core::is_owner_unavailable(result.code);
  if (!x.peer && !x.client) {
    if (has_failed || result.code == errc::overloaded)
      failed_writes_.add(x.owner, {x.op.keyspace, x.op.slot, x.op.key.str(),
                                   std::string{x.op.payload()}});
    return;
  }
  if (has_failed)
    invalidate(x);
  if (x.peer) {
    result.id = x.op.id;
    return to_peers_.add(x.peer, std::move(result));
  }
  if (has_failed)
    ++node_->worker.counters.cache_unavailable;
  auto response = to_cache_answer(result, x.form, x.verb);
  response.id = x.op.id;
  response.execution.set_usual(result.stamp * 1000);
  to_clients_.add(x.client, std::move(response));
}

void cache_host_state::refuse(const request& x, errc code, std::string text) {
  respond(x, refusal(0, code, std::move(text)));
}

void cache_host_state::receive(replica_answers& batch) {
  auto has_responded = false;
  for (auto& result : batch.answers) {
    auto id = ticket::unpack(result.id);
    if (lease_ && failover_ && lease_keeper::is_request(result.id)) {
      lease_->receive(cache_->view().cluster->epoch(), batch.from, result);
      if (result.stamp != 0)
        failover_->heard_from(batch.from);
    } else if (auto* found = forwarded_.find(id)) {
      // A failure may add to the table.
      auto x = std::move(*found);
      forwarded_.remove(id);
      has_responded = has_responded || result.code == errc::none;
      // A link that refuses the response to an applied write gives a reason.
      if (result.code == errc::overloaded && !result.text.empty()
          && x.verb == client_verb::put)
        result.code = errc::timed_out;
      if (result.code == errc::not_owner && x.client) {
        ++node_->cluster.epochs_missed;
        hold(std::move(x));
      } else {
        respond(x, std::move(result));
      }
    }
  }
  if (auto link = links_.find(batch.from);
      has_responded && link != links_.end())
    link->second.responded_us = node_->wall_us();
  recycle(batch.answers);
}

void cache_host_state::renew_lease() {
  const auto& view = cache_->view();
  // Members without a vote are asked too, to learn that they are running.
  if (auto op = lease_->next_request(view.cluster->epoch(),
                                     cache_->now_us() < view.ready_us))
    for (const auto& [member, link] : links_)
      to_owners_.add(link.first, replica_op{*op});
}

void cache_host_state::tick() {
  cache_->refresh();
  cache_->sweep();
  auto now_us = cache_->now_us();
  if (lease_ && cache_->view().has_owners)
    renew_lease();
  if (failover_)
    failover_->tick(cache_->view(), now_us);
  for (auto owner : failed_writes_.owners())
    send_invalidations(owner);
  for (auto& x : std::exchange(held_, {}))
    dispatch(std::move(x));
  std::vector<request> overdue;
  forwarded_.each([&](const ticket& id, const request& x) {
    auto misses = x.miss_at_us < now_us && !is_responding(x.owner)
                  && !cache_->has_just_resumed();
    if (!misses && x.op.deadline_us + lost_response_us >= now_us)
      return;
    overdue.push_back(x);
    forwarded_.remove(id);
  });
  for (const auto& x : overdue)
    refuse(x, errc::timed_out);
}

void cache_host_state::flush() {
  to_owners_.take_all([this](const auto& to, auto ops) {
    self_->send(to, replica_ops{caf::actor_cast<replica_asker_actor>(self_),
                                std::move(ops)});
  });
  to_clients_.take_all([this](const auto& to, auto responses) {
    self_->send(to, client_answers{std::move(responses)});
  });
  to_peers_.take_all([this](const auto& to, auto responses) {
    self_->send(to, replica_answers{node_->self, std::move(responses)});
  });
}

cache_host_actor::behavior_type
cache_host_state::start(const cache_host_config& config,
                        const node_context_ptr& node) {
  node_ = node;
  random_.seed(config.seed);
  cache_.emplace(node, config.cache);
  connecting_until_us_ = node->wall_us() + first_connection_us;
  if (node->worker.index == 0) {
    lease_.emplace(node, config.cache);
    failover_.emplace(self_, node, config.cache, config.keeper);
  }
  return {
    [this](client_ops& batch) {
      cache_->refresh();
      // No read may overtake the invalidations that a new epoch has released.
      if (cache_->view().cluster->at(node_->self).is_cache_suspended)
        send_invalidations(node_->self);
      for (auto& op : batch.ops)
        add(op, batch.from);
      recycle(batch.ops);
      flush();
    },
    [this](replica_ops& batch) {
      cache_->refresh();
      for (auto& op : batch.ops)
        dispatch({{{}, std::move(op)}, {}, batch.from});
      recycle(batch.ops);
      flush();
    },
    [this](replica_answers& batch) {
      receive(batch);
      flush();
    },
    [this](peer_up_atom, uint16_t peer, const replica_actor& link) {
      links_.try_emplace(peer, connections{link, link}).first->second.newest
        = link;
      cache_->refresh();
      if (failover_)
        failover_->heard_from(peer);
      send_invalidations(peer);
      flush();
    },
    [this](peer_down_atom, uint16_t peer) {
      cache_->refresh();
      if (links_.erase(peer) != 0)
        suspending_until_us_
          = cache_->now_us()
            + core::lease_duration_us(cache_->view().cluster->epoch());
    },
    [this](drain_atom) {
      cache_->shared().set_port_closed(*node_, true);
      auto promise = self_->make_response_promise<bool>();
      auto done = [promise]() mutable {
        promise.deliver(true);
      };
      if (failover_ && cache_->view().has_owners)
        failover_->hand_over(done);
      else
        done();
      return promise;
    },
    [this](tick_atom) {
      tick();
      flush();
    },
  };
}

cache_host_actor::behavior_type
cache_host(loop_pointer<cache_host_actor, cache_host_state> self,
           const cache_host_config& config, const node_context_ptr& node) {
  return self->state.start(config, node);
}

} // namespace covey
