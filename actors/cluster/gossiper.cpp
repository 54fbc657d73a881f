#include "covey/actors/cluster/gossiper.hpp"

#include "covey/actors/node/clock_ms.hpp"
#include "covey/actors/node/disk_trust.hpp"
#include "covey/core/leaderless/records/context_token.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/gossip.hpp"

#include <algorithm>

namespace covey {

namespace {

/// Between two notes on disk of how much a peer has written.
constexpr uint64_t keep_ms = 10'000;

void note_redis_address(const core::member_row& row, peer_state& peer) {
  peer.redis_port = row.redis_port;
  auto known = std::atomic_load(&peer.redis_host);
  if (row.redis_host.empty() && known)
    std::atomic_store(&peer.redis_host, {});
  else if (!row.redis_host.empty() && (!known || *known != row.redis_host))
    std::atomic_store(&peer.redis_host,
                      std::make_shared<const std::string>(row.redis_host));
}

} // namespace

uint64_t gossiper_state::now_ms() const {
  return clock_ms(self->clock());
}

void gossiper_state::start(const gossiper_config& config,
                           const node_context_ptr& ctx) {
  node = ctx;
  planted = config.planted;
  auto newest = node->newest_view();
  std::vector<core::uuid> ids;
  for (const auto& m : newest->epoch().members)
    ids.push_back(m.id);
  membership.emplace(config.membership, ids, node->self, node->run, config.seed,
                     now_ms());
  owed.emplace(ids.size(), config.membership.heartbeat_ms);
  settled.emplace(node->first_epoch, config.settle_ms);
  check.emplace(node, config.sickness, config.membership.stalled_ms);
  if (config.reports_usage)
    usage.emplace(node, [this](core::member_index to, frame_kind kind,
                               std::string message) {
      send(to, kind, std::move(message));
    });
  adopt(std::move(newest));
  watch_clocks();
}

void gossiper_state::adopt(view_ptr next) {
  view = std::move(next);
  std::vector<core::uuid> ids;
  std::vector<bool> removed;
  std::vector<bool> voters;
  std::vector<std::string> centres;
  for (const auto& m : view->epoch().members) {
    ids.push_back(m.id);
    voters.push_back(core::votes(m));
    centres.push_back(m.data_centre);
    removed.push_back(m.state == core::member_state::removed);
  }
  membership->grow(ids, removed, now_ms());
  membership->count_only(std::move(voters));
  membership->place(std::move(centres));
  owed->grow(ids.size());
  links.resize(ids.size());
  noted.resize(ids.size());
  published.members.resize(ids.size());
  for (auto m : view->renewed()) {
    disconnected(m);
    published.members[m] = {};
    noted[m] = {};
  }
  for (core::member_index m = 0; m < ids.size(); ++m)
    if (removed[m])
      disconnected(m);
}

bool gossiper_state::keeps_for_removed() const {
  // A shard that has not said yet what it keeps may keep anything.
  for (const uint64_t since : node->disk.oldest_hint_ms)
    if (since == 0)
      return true;
  for (core::member_index m = 0; m < view->members(); ++m)
    if (view->at(m).state == core::member_state::removed
        && node->disk.hints[m].rows > 0)
      return true;
  return false;
}

core::own_state gossiper_state::own() {
  core::own_state out;
  uint64_t oldest = 0;
  for (const uint64_t since : node->disk.unflushed_since_us)
    if (since != 0 && (oldest == 0 || since < oldest))
      oldest = since;
  auto now_us = node->wall_us();
  if (oldest != 0 && now_us > oldest)
    out.unflushed_ms = (now_us - oldest) / 1000;
  out.load = static_cast<uint32_t>(std::min<uint64_t>(
    node->worker.total(&node_counters::inflight), UINT32_MAX));
  // Others do not ask it for what it may not tell.
  out.catching_up = node->disk.catching_up || node->disk.doubt.is_raised();
  out.moving = moving();
  out.written = node->disk.written;
  out.disk_full = node->disk.full;
  out.told = node->cluster.peers[node->self].told.get();
  out.told.disk_room = node->disk.room;
  out.redis_host = node->announced_redis_host;
  out.redis_port = node->announced_redis_port;
  out.build = node->build;
  const auto& me = view->at(node->self);
  const auto& here = node->cluster.addresses.own;
  if (here.host != me.host || here.port != me.port) {
    out.host = here.host;
    out.port = here.port;
  }
  // Whatever else may bring an old record later has to count here, too.
  out.carriers_ms = UINT64_MAX;
  for (const uint64_t since : node->disk.oldest_hint_ms)
    out.carriers_ms = std::min(out.carriers_ms, since);
  if (const uint64_t since = node->cluster.moves.left_over_since_ms; since != 0)
    out.carriers_ms = std::min(out.carriers_ms, since);
  return out;
}

core::move_state gossiper_state::moving() {
  const auto& x = node->cluster.moves;
  core::move_state out;
  out.adopted = *std::min_element(x.adopted.begin(), x.adopted.end());
  out.copied = x.copied;
  out.configured = x.configured;
  out.set_mb_per_s = x.set_mb_per_s;
  const auto& progress = node->statistics.moves;
  out.slots = progress.slots;
  out.slots_done = progress.slots_done;
  out.bytes = progress.bytes + x.partition_bytes;
  out.settled = settled->look(out.adopted, !keeps_for_removed(), now_ms());
  return out;
}

void gossiper_state::send(core::member_index to, frame_kind kind,
                          std::string message) {
  if (!links[to])
    return;
  ++node->worker.counters.gossip_messages;
  node->worker.counters.gossip_bytes += message.size();
  self->send(links[to], gossip_frame{to, kind, std::move(message)});
}

void gossiper_state::tell_owed(core::member_index to) {
  auto word = owed->word_for(to, node->disk.hints[to].rows > 0, now_ms());
  if (!word)
    return;
  wire::HintsOwed out;
  out.set_owed(*word);
  send(to, frame_kind::hints_owed, out.SerializeAsString());
}

void gossiper_state::connected(core::member_index m,
                               const gossip_link_actor& link, uint64_t run) {
  links[m] = link;
  membership->connected(m, run, now_ms());
  owed->connected(m, node->disk.hints[m].rows > 0);
  tell_owed(m);
}

void gossiper_state::disconnected(core::member_index m) {
  links[m] = gossip_link_actor{};
  owed->disconnected(m);
}

void gossiper_state::tick() {
  watch_clocks();
  review_copy(*node);
  node->disk.catching_up = owed->catching_up(now_ms());
  std::vector<core::member_index> reachable;
  for (size_t i = 0; i < links.size(); ++i)
    if (links[i])
      reachable.push_back(static_cast<core::member_index>(i));
  auto state = own();
  state.condition = check->tick(*view, *membership, now_ms());
  auto out = membership->tick(now_ms(), state, reachable);
  for (const auto& x : out.probes)
    send(x.to, frame_kind::probe, serialize(x.what));
  for (const auto& x : out.letters)
    send(x.to, frame_kind::gossip, serialize(x.what));
  for (auto m : reachable)
    if (owed->is_owed(m))
      tell_owed(m);
  publish();
  if (usage)
    usage->tick(*view, now_ms());
  show_heartbeat_ages();
  log_far_changes();
}

void gossiper_state::take(const gossip_frame& in) {
  auto sound = true;
  if (in.kind == frame_kind::gossip) {
    auto message = parse_gossip(in.message);
    sound = message.has_value();
    if (sound) {
      auto reply = membership->receive(*message, now_ms());
      // What others say of it is no word of theirs on its disk.
      for (const auto& row : message->rows)
        if (row.id == view->at(in.peer).id)
          remember(in.peer, row);
      if (!reply.empty())
        send(in.peer, frame_kind::gossip, serialize(reply));
      publish();
    }
  } else if (in.kind == frame_kind::probe) {
    auto probe = parse_probe(in.message);
    sound = probe.has_value();
    if (sound)
      send(in.peer, frame_kind::probe_answer,
           serialize(membership->answer(*probe)));
  } else if (in.kind == frame_kind::hints_owed) {
    wire::HintsOwed word;
    sound = parse(in.message, word);
    if (sound)
      owed->told(in.peer, word.owed(), now_ms());
  } else if (in.kind == frame_kind::usage_report
             || in.kind == frame_kind::usage_totals) {
    sound = !usage || usage->receive(*view, in.peer, in.kind, in.message);
  } else {
    auto answer = parse_probe_answer(in.message);
    sound = answer.has_value();
    if (sound)
      membership->answered(in.peer, *answer, now_ms());
  }
  if (!sound)
    node->log->warn("gossiper: dropped a malformed message of {} bytes from {}",
                    in.message.size(), view->at(in.peer).name);
}

void gossiper_state::publish() {
  auto changed = membership->refresh(now_ms(), node->wall_us());
  count();
  for (auto m : membership->refreshed())
    share_row(m);
  if (!changed && published.epoch == view->id().number)
    return;
  log_changes();
  published = membership->view();
  published.epoch = view->id().number;
  auto liveness = std::make_shared<const core::liveness_view>(published);
  for (const auto& coordinator : coordinators)
    self->send(coordinator, liveness_atom::value, liveness_ptr{liveness});
  self->send(admin, liveness_atom::value, liveness_ptr{liveness});
  self->send(hints, liveness_atom::value, liveness_ptr{liveness});
  self->send(repairs, liveness_atom::value, liveness_ptr{liveness});
  self->send(mover, liveness_atom::value, liveness_ptr{liveness});
}

void gossiper_state::remember(core::member_index m,
                              const core::member_row& row) {
  auto& known = node->cluster.peers[m];
  // Once we have greeted its new run it knows itself what we remembered.
  auto greeted = known.run == row.run && known.written_run != row.run;
  if (row.written <= known.written && !greeted)
    return;
  // In this order, so that whoever reads both the other way round takes no
  // figure of now for one of an earlier run.
  known.written_run = row.run;
  known.written = row.written;
  // Such a note is a write itself, at most one for each member: these alone are
  // no reason for others, or an idle cluster would never rest.
  auto& kept = noted[m];
  auto now = now_ms();
  auto due = row.run != kept.run
             || (now >= kept.at_ms + keep_ms
                 && row.written >= kept.written + links.size());
  if (!due || !node->hooks.on_written_met)
    return;
  kept = {now, row.run, row.written};
  node->hooks.on_written_met(row.id, row.run, row.written);
}

void gossiper_state::count() {
  const auto& from = membership->counters();
  auto& to = node->worker.counters;
  to.member_suspects += from.suspects - counted.suspects;
  to.member_downs += from.downs - counted.downs;
  to.accusations += from.accusations - counted.accusations;
  to.refutations += from.refutations - counted.refutations;
  to.pauses += from.pauses - counted.pauses;
  to.gossip_refused += from.refused_rows - counted.refused_rows;
  counted = from;
}

void gossiper_state::show_heartbeat_ages() {
  auto now = now_ms();
  for (core::member_index m = 0; m < view->members(); ++m) {
    const auto& life = membership->table().life_of(m);
    auto age = life.run == 0 || m == node->self ? 0 : now - life.learnt_ms;
    if (view->at(m).state != core::member_state::removed)
      node->statistics.peers[m].heartbeat_age_ms.store(
        age, std::memory_order_relaxed);
  }
}

void gossiper_state::share_row(core::member_index m) {
  // Others may have its place already, by a view that is on its way.
  if (view->at(m).state == core::member_state::removed)
    return;
  auto& shown = node->statistics.peers[m];
  shown.heartbeat = membership->table().life_of(m).heartbeat;
  const auto& row = membership->table().row(m);
  shown.load = row.load;
  shown.unflushed_ms = row.unflushed_ms;
  shown.slots_to_copy = row.moving.slots;
  shown.slots_copied = row.moving.slots_done;
  shown.bytes_copied = row.moving.bytes;
  shown.copy_mb_per_s = row.moving.set_mb_per_s;
  // Before it goes by our epoch it cannot know which slots it has left over.
  auto knows = row.moving.adopted >= view->id().number;
  auto& peer = node->cluster.peers[m];
  peer.carriers_ms = knows ? row.carriers_ms : 0;
  const auto& verdict = membership->view().members[m].verdict;
  peer.sickness = verdict.sick;
  peer.fitness = verdict.as_leader();
  if (m == node->self)
    return;
  if (!row.host.empty())
    node->cluster.addresses.tell(m, {row.id, row.host, row.port});
  peer.health = static_cast<uint8_t>(membership->view().state_of(m));
  peer.told.set(row.told);
  note_redis_address(row, peer);
}

gossiper_actor::behavior_type
gossiper(gossiper_actor::stateful_pointer<gossiper_state> self,
         const gossiper_config& config, const node_context_ptr& node,
         const std::vector<coordinator_actor>& coordinators,
         const liveness_listener_actor& admin, const hint_store_actor& hints,
         const anti_entropy_actor& repairs, const slot_mover_actor& mover) {
  auto& st = self->state;
  st.coordinators = coordinators;
  st.admin = admin;
  st.hints = hints;
  st.repairs = repairs;
  st.mover = mover;
  st.start(config, node);
  return {
    [&st](const gossip_frame& in) {
      st.take(in);
    },
    [&st](peer_up_atom, uint16_t member, const gossip_link_actor& link,
          uint64_t run) {
      st.connected(member, link, run);
    },
    [&st](peer_down_atom, uint16_t member) {
      st.disconnected(member);
    },
    [&st](refused_atom, uint16_t member, bool refused) {
      st.membership->refused(member, refused);
    },
    [&st](view_atom, view_ptr& next) {
      st.adopt(std::move(next));
    },
    [&st](tick_atom) {
      st.tick();
    },
  };
}

} // namespace covey
