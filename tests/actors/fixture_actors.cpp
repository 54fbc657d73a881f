// The actors of a node that tests play.

#include "covey/tests/actors/fixture.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <algorithm>

namespace covey::test {

played_replica& node_fixture::play_replica() {
  auto* x = &replicas_.emplace_back();
  auto behave = [x]() -> replica_actor::behavior_type {
    return {
      [x](replica_ops& in) {
        x->from = in.from;
        for (auto& op : in.ops)
          x->ops.push_back(std::move(op));
      },
      [](view_atom, const view_ptr&) {},
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_shard& node_fixture::play_shard() {
  auto* x = &shards_.emplace_back();
  auto behave = [x]() -> storage_shard_actor::behavior_type {
    return {
      [x](const kept_rows_query& query) {
        kept_rows out;
        for (const auto& name : query.names)
          if (auto i = x->rows.find(name); i != x->rows.end())
            out.rows.emplace_back(*i);
        return out;
      },
      [x](const kept_rows& in) {
        ++x->saves;
        if (!x->saves_rows)
          return false;
        for (const auto& [name, bytes] : in.rows)
          x->rows[name] = bytes;
        return true;
      },
      [x](replica_ops& in) {
        x->from = in.from;
        for (auto& op : in.ops)
          x->ops.push_back(std::move(op));
      },
      [](view_atom, const view_ptr&) {},
      [x](flushed_atom, uint64_t sequence) {
        x->flushed.push_back(sequence);
      },
      [x](renew_atom) {
        ++x->renewals;
      },
      [x](known_atom, const known_counters& in) {
        x->told.insert(x->told.end(), in.dots.begin(), in.dots.end());
      },
      [x](known_atom, const incarnation_list& in) {
        x->asked = in.incarnations;
        return known_counters{x->known};
      },
      [](go_atom) {},
      [](tick_atom) {},
      [x](const hint_query& query) {
        hint_page page;
        if (query.max_bytes > 0 && query.after.empty())
          page.rows = x->hints;
        return page;
      },
      [x](const hint_removal& done) {
        for (const auto& [row, version] : done.rows)
          for (size_t i = 0; i < x->hints.size(); ++i)
            if (x->hints[i].row == row && x->hints[i].version == version)
              x->hints.erase(x->hints.begin() + static_cast<ptrdiff_t>(i--));
      },
      [x](const repair_mark_query&) {
        return repair_mark_list{x->marks};
      },
      [x](const repair_mark_removal& done) {
        x->unmarked.push_back(done);
        for (const auto& mark : done.marks)
          for (size_t i = 0; i < x->marks.size(); ++i)
            if (x->marks[i].slot == mark.slot)
              x->marks.erase(x->marks.begin() + static_cast<ptrdiff_t>(i--));
      },
      [x](const held_slots_query&) {
        return held_slots{x->held};
      },
      [x](const slot_removal& what) {
        x->removed.push_back(what);
        x->held.erase(std::remove(x->held.begin(), x->held.end(),
                                  std::pair{what.group, what.slot}),
                      x->held.end());
        return true;
      },
      [](const record_patch& patch) {
        return patch.to;
      },
      [x](const watermark_list& proven) {
        x->watermarks.insert(x->watermarks.end(), proven.slots.begin(),
                             proven.slots.end());
      },
      [](const roots_query&) {
        return roots_page{};
      },
      [](const leaves_query&) {
        return leaves_page{};
      },
      [](const versions_query&) {
        return versions_page{};
      },
      [x](drain_atom) {
        ++x->drains;
        return x->clean;
      },
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_flusher& node_fixture::play_flusher() {
  auto* x = &flushers_.emplace_back();
  auto behave
    = [x](flusher_actor::pointer ptr) -> flusher_actor::behavior_type {
    return {
      [x, ptr](flush_atom, uint32_t shard, uint64_t sequence) {
        x->wishes.push_back({ptr->current_sender(), shard, sequence});
      },
      [](go_atom) {},
      [x](stats_atom) {
        ++x->statuses;
        return x->figures;
      },
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_coordinator& node_fixture::play_coordinator() {
  auto* x = &coordinators_.emplace_back();
  auto behave = [x]() -> coordinator_actor::behavior_type {
    return {
      [x](client_ops& in) {
        x->from = in.from;
        for (auto& op : in.ops)
          x->ops.push_back(std::move(op));
      },
      [](client_answers&) {},
      [](replica_answers&) {},
      [](replica_ops&) {},
      [x](peer_up_atom, uint16_t member, const replica_actor& link) {
        x->links.push_back("+" + std::to_string(member));
        x->link = link;
      },
      [x](peer_down_atom, uint16_t member) {
        x->links.push_back("-" + std::to_string(member));
      },
      [](liveness_atom, const liveness_ptr&) {},
      [](view_atom, const view_ptr&) {},
      [](go_atom) {},
      [](hurry_atom) {},
      [x](tick_atom) {
        ++x->ticks;
      },
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_anti_entropy& node_fixture::play_anti_entropy() {
  auto* x = &anti_entropies_.emplace_back();
  auto behave = [x]() -> anti_entropy_actor::behavior_type {
    return {
      [x](const exchange_frame& frame) {
        x->frames.push_back(frame);
      },
      [](replica_answers&) {},
      [x](peer_up_atom, uint16_t member, const exchange_link_actor& link) {
        x->links.push_back("+" + std::to_string(member));
        x->link = link;
      },
      [x](peer_down_atom, uint16_t member) {
        x->links.push_back("-" + std::to_string(member));
      },
      [](liveness_atom, const liveness_ptr&) {},
      [](view_atom, const view_ptr&) {},
      [](tick_atom) {},
      [x](const comparison_asker_actor& from, const repair_request& what) {
        x->asker = from;
        x->comparisons.push_back(what);
      },
      [x](const wire::RepairRequest& in) {
        x->wishes.push_back(in);
        wire::RepairReply out;
        out.set_id(in.id());
        out.set_compared(7);
        return out;
      },
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

slot_mover_actor node_fixture::play_slot_mover() {
  return keep(sys.spawn([]() -> slot_mover_actor::behavior_type {
    return {
      [](replica_answers&) {},
      [](peer_up_atom, uint16_t, const replica_actor&) {},
      [](peer_down_atom, uint16_t) {},
      [](liveness_atom, const liveness_ptr&) {},
      [](view_atom, const view_ptr&) {},
      [](const slots_compared&) {},
      [](tick_atom) {},
    };
  }));
}

played_hint_store& node_fixture::play_hint_store() {
  auto* x = &hint_stores_.emplace_back();
  auto behave = [x]() -> hint_store_actor::behavior_type {
    return {
      [](replica_answers&) {},
      [x](peer_up_atom, uint16_t member, const replica_actor&) {
        x->links.push_back("+" + std::to_string(member));
      },
      [x](peer_down_atom, uint16_t member) {
        x->links.push_back("-" + std::to_string(member));
      },
      [](liveness_atom, const liveness_ptr&) {},
      [](view_atom, const view_ptr&) {},
      [](tick_atom) {},
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_epoch_keeper& node_fixture::play_epoch_keeper() {
  auto* x = &keepers_.emplace_back();
  auto behave = [x]() -> epoch_keeper_actor::behavior_type {
    return {
      [x](const gossip_frame& in) {
        x->frames.push_back(in);
      },
      [x](peer_up_atom, uint16_t member, const gossip_link_actor&, uint64_t) {
        x->links.push_back("+" + std::to_string(member));
      },
      [x](peer_down_atom, uint16_t member) {
        x->links.push_back("-" + std::to_string(member));
      },
      [](caf::subscribe_atom, const epoch_sink_actor&) {},
      [x](const epoch_proposal& what) {
        x->proposals.push_back(what);
        return x->outcome;
      },
      [](tick_atom) {},
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

played_gossiper& node_fixture::play_gossiper() {
  auto* x = &gossipers_.emplace_back();
  auto behave = [x]() -> gossiper_actor::behavior_type {
    return {
      [x](const gossip_frame& frame) {
        x->frames.push_back(frame);
      },
      [x](peer_up_atom, uint16_t m, const gossip_link_actor& link,
          uint64_t run) {
        x->news.push_back("+" + std::to_string(m) + " run "
                          + std::to_string(run));
        x->link = link;
      },
      [x](peer_down_atom, uint16_t m) {
        x->news.push_back("-" + std::to_string(m));
      },
      [x](refused_atom, uint16_t m, bool refused) {
        x->news.push_back(std::to_string(m)
                          + (refused ? " refuses" : " does not refuse"));
      },
      [](view_atom, const view_ptr&) {},
      [](tick_atom) {},
    };
  };
  x->handle = keep(sys.spawn(behave));
  return *x;
}

} // namespace covey::test
