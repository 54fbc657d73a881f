#include "covey/actors/storage/storage_shard.hpp"

#include "covey/actors/storage/batch_scheduler.hpp"
#include "covey/actors/storage/damage/record_patcher.hpp"
#include "covey/actors/storage/shard_upkeep.hpp"
#include "covey/actors/storage/shard_versions.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/storage/caching_session.hpp"
#include "covey/storage/layout.hpp"

#include <set>
#include <utility>

namespace covey {

using storage::status;

namespace {

/// Whether the shard replicates a slot that it did not in `previous`.
bool gains_slots(const shard_context& context,
                 const core::cluster_view& previous) {
  const auto& node = *context.node;
  std::set<uint32_t> checked;
  for (const auto& old : previous.keyspaces()) {
    const auto* current = context.find_group(old.group);
    if (current == nullptr || current->slots == old.slots
        || !checked.insert(old.group).second)
      continue;
    for (uint32_t i = 0; i < core::slot_count; ++i) {
      auto slot = static_cast<uint16_t>(i);
      if (core::shard_of(slot, node.shards) == context.config.shard
          && current->at(slot).is_home(node.self)
          && !old.at(slot).is_home(node.self))
        return true;
    }
  }
  return false;
}

} // namespace

/// Passes messages to the parts of the shard.
class shard_dispatcher {
public:
  shard_dispatcher(storage_shard_actor::pointer self, shard_context context,
                   const flusher_actor& flusher, shard_readers readers)
    : self_(self), readers_(std::move(readers)), context_(std::move(context)),
      transaction_(storage::remember_rows(
                     context_.config.engine->open_session(),
                     context_.config.shard, context_.config.row_cache_bytes),
                   context_.config.shard),
      durability_(
        context_, transaction_.sequence(),
        [self, flusher, shard = context_.config.shard](uint64_t up_to) {
          self->send(flusher, flush_atom::value, shard, up_to);
        }) {}

  storage_shard_actor::behavior_type make_behavior();

private:
  void tick();
  caf::result<hint_page> read_hints(const hint_query& query);
  caf::result<versions_page> list_versions(const versions_query& query);
  void adopt(view_ptr next);
  /// Reads and writes rows of the system table for other actors.
  caf::result<kept_rows> read_rows(const kept_rows_query& query);
  caf::result<bool> write_rows(const kept_rows& rows);
  /// Stops serving. True if the shutdown was recorded as clean.
  bool drain();

  /// While false, anti-entropy is told that no slot is ready.
  bool serves_repair() const {
    return !scheduler_.is_closed() && !durability_.is_congested();
  }
  /// Delays a response until all commits so far are on disk, because
  /// anti-entropy must compare only durable data.
  template <class Page>
  void deliver_after_flush(caf::typed_response_promise<Page> promise,
                           Page page) {
    durability_.after_flush(transaction_.sequence(),
                            [promise, held = std::move(page)]() mutable {
                              promise.deliver(std::move(held));
                            });
  }
  template <class Page>
  caf::typed_response_promise<Page> after_flush(Page page) {
    auto promise = self_->make_response_promise<Page>();
    deliver_after_flush(promise, std::move(page));
    return promise;
  }

  storage_shard_actor::pointer self_;
  shard_readers readers_;
  shard_context context_;
  shard_transaction transaction_;
  durability_queue durability_;
  shard_metadata metadata_{context_, transaction_};
  record_store records_{context_, transaction_, metadata_};
  batch_writer writer_{context_,
                       transaction_,
                       metadata_,
                       records_,
                       durability_,
                       [this](answer_groups& ready) {
                         scheduler_.send_answers(ready);
                       }};
  read_queue reads_{context_, metadata_, records_, durability_};
  batch_scheduler scheduler_{
    self_, {context_, readers_, transaction_, durability_, reads_, writer_}};
  range_reads ranges_{self_, readers_.ranges};
  shard_upkeep upkeep_{self_,
                       readers_.table,
                       {context_, transaction_, durability_, metadata_,
                        records_, scheduler_, ranges_}};
  record_patcher patcher_{context_, transaction_, metadata_};
  uint64_t last_kept_commit_ = 0;
  bool closed_cleanly_ = false;
};

caf::result<hint_page> shard_dispatcher::read_hints(const hint_query& query) {
  if (ranges_.is_full())
    return caf::make_error(errc::overloaded);
  auto promise = self_->make_response_promise<hint_page>();
  ranges_.prefetch(
    metadata_.hints.reads_of(query), [this, promise, query]() mutable {
      promise.deliver(scheduler_.is_closed() ? hint_page{}
                                             : writer_.hints().read(query));
    });
  return promise;
}

caf::result<versions_page>
shard_dispatcher::list_versions(const versions_query& query) {
  auto promise = self_->make_response_promise<versions_page>();
  // The watermark must not be newer than the records that it is sent with.
  auto respond = [this, promise,
                  watermark_ms = metadata_.watermarks.of(
                    {query.group, query.slot})](versions_page page) {
    if (!serves_repair())
      page = {};
    page.watermark_ms = watermark_ms;
    deliver_after_flush(promise, std::move(page));
  };
  auto table = context_.config.shard;
  if (!serves_repair() || ranges_.is_full())
    respond({});
  else if (ranges_.has_reader())
    ranges_.read_versions(table, query, respond);
  else
    respond(read_versions(transaction_.session(), table, query));
  return promise;
}

void shard_dispatcher::adopt(view_ptr next) {
  auto previous = std::exchange(context_.view, std::move(next));
  if (scheduler_.is_closed())
    return;
  // The records of a returning slot may contain dots of this incarnation that
  // the shard no longer stores.
  if (gains_slots(context_, *previous))
    metadata_.renew_incarnation("it was assigned new slots");
  upkeep_.view_changed(*previous);
}

caf::result<kept_rows>
shard_dispatcher::read_rows(const kept_rows_query& query) {
  kept_rows result;
  for (const auto& name : query.names) {
    std::string_view bytes;
    auto found = transaction_.session().get(storage::system_table,
                                            storage::kept_row(name), bytes);
    if (found == status::ok)
      result.rows.emplace_back(name, bytes);
    else if (found != status::not_found)
      return caf::make_error(errc::storage_failed);
  }
  if (durability_.is_flushed(last_kept_commit_))
    return result;
  // An actor that has restarted must not rely on a vote that may still be lost.
  if (durability_.is_congested())
    return caf::make_error(errc::overloaded);
  durability_.request_flush(transaction_.sequence());
  return after_flush(std::move(result));
}

caf::result<bool> shard_dispatcher::write_rows(const kept_rows& rows) {
  if (scheduler_.is_closed() || durability_.is_congested())
    return false;
  auto write_all = [&] {
    transaction_.advance();
    auto result = status::ok;
    for (const auto& [name, bytes] : rows.rows)
      if (result == status::ok)
        result = transaction_.session().put(storage::system_table,
                                            storage::kept_row(name), bytes);
    return result;
  };
  if (transaction_.run(write_all) != status::ok)
    return false;
  // The rows hold votes, which must be durable even if fsync is disabled.
  ++context_.node->disk.kept_commits;
  last_kept_commit_ = transaction_.sequence();
  durability_.request_flush(last_kept_commit_);
  return after_flush(true);
}

bool shard_dispatcher::drain() {
  auto was_open = !scheduler_.is_closed();
  scheduler_.close();
  if (was_open && metadata_.close()) {
    scheduler_.flushed(transaction_.sequence());
    closed_cleanly_ = true;
  }
  return closed_cleanly_;
}

void shard_dispatcher::tick() {
  scheduler_.tick();
  if (scheduler_.is_closed())
    return;
  metadata_.fence_lost_promises();
  writer_.remove_obsolete_promises();
  upkeep_.continue_rebuild();
  writer_.hints().publish_oldest(durability_);
  upkeep_.sweep();
  upkeep_.count_usage();
}

storage_shard_actor::behavior_type shard_dispatcher::make_behavior() {
  return {
    [this](const kept_rows_query& query) {
      return read_rows(query);
    },
    [this](const kept_rows& rows) {
      return write_rows(rows);
    },
    [this](replica_ops& ops) {
      scheduler_.enqueue(std::move(ops));
    },
    [this](view_atom, view_ptr& next) {
      scheduler_.run_arrivals();
      adopt(std::move(next));
      scheduler_.view_changed();
    },
    [this](flushed_atom, uint64_t sequence) {
      scheduler_.flushed(sequence);
    },
    [this](renew_atom) {
      metadata_.renew_incarnation(
        "a peer has seen a later boot generation of this node");
    },
    [this](known_atom, const known_counters& known) {
      for (const auto& dot : known.dots)
        if (dot.inc == metadata_.identity.incarnation()
            && dot.counter > metadata_.identity.counter())
          metadata_.renew_incarnation(
            "a peer has seen writes that this shard has no record of");
    },
    [this](known_atom, const incarnation_list& list) {
      return metadata_.peers.find(list);
    },
    [this](go_atom) {
      scheduler_.resume();
    },
    [this](tick_atom) {
      tick();
    },
    [this](const hint_query& query) {
      return read_hints(query);
    },
    [this](const hint_removal& removal) {
      if (!scheduler_.is_closed())
        metadata_.hints.remove(transaction_, removal);
    },
    [this](const repair_mark_query&) {
      return scheduler_.is_closed()
               ? repair_mark_list{}
               : metadata_.hints.marks(transaction_.session());
    },
    [this](const repair_mark_removal& removal) {
      if (!scheduler_.is_closed())
        metadata_.hints.unmark(transaction_, removal);
    },
    [this](const held_slots_query&) {
      return scheduler_.is_closed() ? held_slots{} : metadata_.trees.held();
    },
    [this](const slot_removal& removal) {
      return upkeep_.remove_slot(removal);
    },
    [this](record_patch& patch) {
      if (scheduler_.is_closed()
          || transaction_.session().pace(context_.config.shard).stopped)
        return std::string{};
      auto end = patcher_.apply(std::move(patch));
      durability_.request_flush(transaction_.sequence());
      return end;
    },
    [this](const watermark_list& proven) {
      upkeep_.raise_watermarks(proven);
    },
    [this](const roots_query& query) {
      return after_flush(serves_repair() ? metadata_.trees.roots(query)
                                         : roots_page{});
    },
    [this](const leaves_query& query) {
      return after_flush(serves_repair() ? metadata_.trees.leaves(query)
                                         : leaves_page{});
    },
    [this](const versions_query& query) {
      return list_versions(query);
    },
    [this](drain_atom) {
      return drain();
    },
  };
}

storage_shard_state::storage_shard_state() = default;
storage_shard_state::~storage_shard_state() = default;

storage_shard_actor::behavior_type
storage_shard(loop_pointer<storage_shard_actor, storage_shard_state> self,
              const storage_shard_config& config, const node_context_ptr& node,
              const flusher_actor& flusher, const shard_readers& readers) {
  self->state.dispatcher = std::make_unique<shard_dispatcher>(
    self, shard_context{config, node, node->newest_view()}, flusher, readers);
  return self->state.dispatcher->make_behavior();
}

} // namespace covey
