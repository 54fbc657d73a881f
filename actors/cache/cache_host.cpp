#include "covey/actors/cache/cache_host.hpp"

namespace covey {

namespace {

using owner_request = core::cache_request::kind;

/// More than the gateway and the links admit by default.
constexpr size_t max_held_cache_requests = 100'000;
/// A link responds by the deadline; this covers the restart of a link.
constexpr uint64_t lost_response_us = 1'000'000;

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
  if (body->what == owner_request::confirm)
    return respond(x, confirmation(*node_, x.op.epoch));
  if (x.op.deadline_us < cache_->now_us())
    return refuse(x, errc::unavailable,
                  "the owner of the key's slot was not ready in time; retry, "
                  "or see 'covey status'");
  if (cache_->view().cluster->id() < x.op.epoch) {
    ++node_->cluster.epochs_missed;
    return hold(std::move(x));
  }
  const auto* ks = cache_->view().find(x.op.keyspace);
  if (ks == nullptr)
    return refuse(x, errc::unknown_keyspace);
  if (body->what == owner_request::flush
      && body->expected != ks->settings->placements)
    return refuse(x, errc::unavailable,
                  "the members have changed during the flush; retry it");
  auto owner = ks->slots.at(x.op.slot).owner;
  if (owner == node_->self)
    dispatch_owned(std::move(x), *body, *ks);
  else if (x.peer)
    refuse(x, errc::not_owner);
  else
    forward(std::move(x), owner);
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
          "members; start or reconnect them");
  if ((slot == state::taking_over || slot == state::unconfirmed)
      && body.is_read)
    return refuse(x, errc::unavailable,
                  "the owner of the key's slot is not ready; retry");
  // A flush must also outlast the former owners of other slots.
  if (slot != state::ready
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
  core::cache_result result;
  if (body.what == owner_request::flush) {
    cache_->flush(ks, body.expires_at_ms);
    result.bytes = encode(core::reply::ok());
  } else {
    cache_->visit(ks, x.op.slot, x.op.key, [&](core::item_access& key) {
      result = core::execute(body, key, *node_->procedures, random_());
    });
  }
  if (result.what == status::too_large)
    return refusal(0, errc::value_too_large,
                   "the value is too large for the cache " + ks.settings->name
                     + "; raise its cache-mb, or check limits.value-bytes");
  if (result.what == status::malformed)
    return refusal(0, errc::bad_message, "the command is malformed");
  replica_answer response;
  response.kind = answer_kind::record;
  if (!result.bytes.empty())
    response.bytes = std::move(result.bytes);
  response.charge = {memory, response.bytes.size()};
  return response;
}

void cache_host_state::forward(request&& x, core::member_index owner) {
  auto link = links_.find(owner);
  // A miss now is better than a hit that may never come.
  if (link == links_.end()
      || (x.verb == client_verb::get
          && node_->cluster.peers[owner].health != 0))
    return refuse(x, errc::unavailable,
                  cache_->view().cluster->at(owner).name
                    + " owns the key's slot and is unreachable; start it, or "
                      "run 'covey remove' if it is lost");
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

void cache_host_state::respond(const request& x, replica_answer&& result) {
  if (x.peer) {
    result.id = x.op.id;
    return to_peers_.add(x.peer, std::move(result));
  }
  if (core::is_owner_unavailable(result.code))
    ++node_->worker.counters.cache_unavailable;
  auto response = to_cache_answer(result, x.form, x.verb);
  response.id = x.op.id;
  to_clients_.add(x.client, std::move(response));
}

void cache_host_state::refuse(const request& x, errc code, std::string text) {
  respond(x, refusal(0, code, std::move(text)));
}

void cache_host_state::receive(replica_answers& batch) {
  for (auto& result : batch.answers) {
    auto id = ticket::unpack(result.id);
    if (lease_ && lease_keeper::is_request(result.id)) {
      lease_->receive(cache_->view().cluster->epoch(), batch.from, result);
    } else if (auto* x = forwarded_.find(id)) {
      // A link that refuses the response to an applied write gives a reason.
      if (result.code == errc::overloaded && !result.text.empty()
          && x->verb == client_verb::put)
        result.code = errc::timed_out;
      if (result.code == errc::not_owner) {
        ++node_->cluster.epochs_missed;
        hold(std::move(*x));
      } else {
        respond(*x, std::move(result));
      }
      forwarded_.remove(id);
    }
  }
  recycle(batch.answers);
}

void cache_host_state::renew_lease() {
  const auto& epoch = cache_->view().cluster->epoch();
  const auto& all = cache_->view().keyspaces;
  auto is_taking_over
    = std::any_of(all.begin(), all.end(), [this](const auto& x) {
        return cache_->now_us() < x.slots.ready_us();
      });
  auto op = lease_->next_request(epoch, is_taking_over);
  for (const auto& [member, link] : links_)
    if (op && member < epoch.members.size()
        && core::votes(epoch.members[member]))
      to_owners_.add(link.first, replica_op{*op});
}

void cache_host_state::tick() {
  cache_->refresh();
  cache_->sweep();
  if (lease_ && !cache_->view().keyspaces.empty())
    renew_lease();
  for (auto& x : std::exchange(held_, {}))
    dispatch(std::move(x));
  forwarded_.each([this](const ticket& id, const request& x) {
    if (x.op.deadline_us + lost_response_us >= cache_->now_us())
      return;
    refuse(x, errc::timed_out);
    forwarded_.remove(id);
  });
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
  if (node->worker.index == 0)
    lease_.emplace(node, config.cache);
  return {
    [this](client_ops& batch) {
      cache_->refresh();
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
    },
    [this](peer_down_atom, uint16_t peer) {
      links_.erase(peer);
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
