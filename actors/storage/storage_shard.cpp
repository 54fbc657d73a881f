#include "covey/actors/storage/storage_shard.hpp"

#include "covey/actors/node/outbox.hpp"
#include "covey/actors/storage/system_rows.hpp"
#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/storage/caching_session.hpp"
#include "covey/storage/layout.hpp"

#include <algorithm>
#include <utility>

namespace covey {

using storage::status;

namespace {

/// How long a silent executor keeps others waiting for a key.
constexpr uint64_t turn_timeout_us = 500'000;
/// Executors of release 056316c have no ballots, and rely on this much time.
constexpr uint64_t legacy_turn_timeout_us = 2'000'000;

bool is_read(answer_kind kind) {
  return kind == answer_kind::record || kind == answer_kind::digest;
}

} // namespace

void storage_shard_state::start(storage_shard_config cfg, node_context_ptr ctx,
                                flusher_actor f, table_reader_actor r) {
  config = cfg;
  node = std::move(ctx);
  view = node->newest_view();
  flusher = std::move(f);
  reader_ = std::move(r);
  clock = core::hybrid_clock{config.max_drift_us};
  session = storage::remember_rows(config.engine->open_session(), config.shard,
                                   config.row_cache_bytes);
  identity = shard_identity{config.shard, config.seed, config.planted};
  std::string_view bytes;
  auto found = session->get(storage::system_table,
                            storage::sequence_row(config.shard), bytes);
  // A disk that fails this read is not an empty disk.
  COVEY_CHECK(found == status::ok || found == status::not_found);
  if (found == status::ok)
    sequence_ = core::byte_reader{bytes}.u64();
  flushed_ = sequence_;
  forgotten_ = core::forgotten_requests{node->wall_us()};
  COVEY_CHECK(promises_.load(*session, config.shard));
  std::vector<std::string> forgotten;
  COVEY_CHECK(visit_prefix(*session, storage::forgotten_prefix(config.shard),
                           [&](std::string_view, std::string_view value) {
                             forgotten.emplace_back(value);
                           }));
  forgotten_.restore(forgotten);
  // What it writes is on disk with the identity.
  shard_trees_config trees;
  trees.shard = config.shard;
  trees.enabled = config.trees;
  COVEY_CHECK(trees_.load(*session, trees, node));
  COVEY_CHECK(
    watermarks_.load(*session, config.shard, config.expiry_delay_ms, node));
  // Slots may have gone since they were written.
  watermarks_.adopt(*session, *view);
  // A shard without an identity on disk must not run: its dots would repeat.
  COVEY_CHECK(identity.start(*session, *config.engine));
  COVEY_CHECK(hints_.load(*session,
                          {config.shard, config.seed ^ 0x68696e7473,
                           config.hint_bytes, config.hint_age_ms},
                          node));
  node->disk.incarnations[config.shard] = identity.incarnation();
  if (!identity.was_clean())
    ++node->worker.counters.incarnations;
  // A filter saved before an unclean stop may lack keys: it must go as well.
  filter_ready_ = load_filter() && identity.was_clean();
  if (!filter_ready_) {
    filter_ = core::bloom_filter{};
    filter_position_.emplace();
  }
  disk_full_ = config.engine->disk_is_full();
  node->disk.full = disk_full_;
}

const core::placed_keyspace*
storage_shard_state::keyspace_of(const replica_op& op) const {
  return view->find_keyspace(op.keyspace);
}

std::string storage_shard_state::key_of(const core::placed_keyspace& ks,
                                        const replica_op& op) {
  return storage::record_key(ks.group, op.slot, op.keyspace, op.key);
}

void storage_shard_state::run_batch() {
  if (queue.empty() && reads_.empty() && resumed_.empty())
    return;
  ++node->worker.counters.batches;
  answer_groups now;
  auto writes = std::exchange(resumed_, {});
  size_t bytes = 0;
  auto write = [&] {
    if (!writes.empty())
      write_all(writes, now);
    writes.clear();
    bytes = 0;
  };
  for (auto& ops : std::exchange(queue, {}))
    for (auto& op : ops.ops) {
      if (drained) {
        now.add(ops.from, refusal(op.id, errc::shutting_down));
      } else if (op.verb() == replica_verb::read
                 || op.verb() == replica_verb::scan) {
        reads_.push_back({ops.from, std::move(op)});
      } else {
        bytes += op.payload().size();
        if (op.is<round_step>())
          take_turn({ops.from, std::move(op)}, writes, now);
        else
          writes.push_back({ops.from, std::move(op)});
        // The cache of the engine has to hold a transaction.
        if (bytes >= config.max_batch_bytes)
          write();
      }
    }
  queued = 0;
  write();
  if (drained)
    for (auto& x : std::exchange(reads_, {}))
      now.add(x.from, refusal(x.op.id, errc::shutting_down));
  // Reads come after the commit: they never see what may yet be undone.
  read_some(now);
  send_answers(now);
  ask_flush();
  if (!reads_.empty() && !armed) {
    armed = true;
    // Not a message that is handled at once: others have their turn first.
    self->delayed_send(self, std::chrono::microseconds{1}, go_atom::value);
  }
}

void storage_shard_state::ask_flush() {
  if (sequence_ <= flush_asked_)
    return;
  flush_asked_ = sequence_;
  unflushed_commits_.push_back({sequence_, node->wall_us()});
  node->disk.unflushed_since_us[config.shard]
    = unflushed_commits_.front().committed_us;
  self->send(flusher, flush_atom::value, config.shard, sequence_);
}

void storage_shard_state::read_some(answer_groups& now) {
  if (reads_.empty())
    return;
  auto now_us = node->wall_us();
  read_bytes_ = 0;
  while (!reads_.empty() && read_bytes_ < config.read_bytes_per_turn) {
    auto x = std::move(reads_.front());
    reads_.pop_front();
    if (x.op.deadline_us < now_us)
      now.add(x.from, refusal(x.op.id, errc::deadline_expired));
    else if (x.op.verb() == replica_verb::scan)
      scan(x, now);
    else
      read(x, now);
  }
}

bool storage_shard_state::has_room(const asked& x, size_t bytes,
                                   answer_groups& now) const {
  if (node->worker.answers->admits_first(bytes))
    return true;
  ++node->worker.counters.answers_refused;
  now.add(x.from, refusal(x.op.id, errc::overloaded,
                          node->me().name
                            + " has as many bytes of answers in memory as it "
                              "may"));
  return false;
}

void storage_shard_state::send_answers(answer_groups& now) {
  now.take_all([this](const auto& to, auto answers) {
    self->send(to, replica_answers{node->self, std::move(answers)});
  });
}

void storage_shard_state::renew(const char* why) {
  node->log->warn("storage-shard {} starts a new incarnation: {}", config.shard,
                  why);
  // Going on under the old one could give a dot twice.
  COVEY_CHECK(identity.renew(*session, *config.engine));
  node->disk.incarnations[config.shard] = identity.incarnation();
  ++node->worker.counters.incarnations;
}

void storage_shard_state::answer_flushed(uint64_t key_hash, const asked& x,
                                         replica_answer answer,
                                         answer_groups& now) {
  auto i = unflushed_.find(key_hash);
  if (i == unflushed_.end())
    now.add(x.from, std::move(answer));
  else
    waiting_.push_back(
      {i->second, x.op.deadline_us, x.from, std::move(answer)});
}

void storage_shard_state::take_turn(asked x, std::vector<asked>& writes,
                                    answer_groups& now) {
  auto key = key_of(*keyspace_of(x.op), x.op);
  core::turn who{
    x.op.is<replica_prepare>() ? x.op.as<replica_prepare>().executor : 0,
    x.op.as<round_step>().round, x.op.as<round_step>().ballot, turn_timeout_us};
  if (x.op.verb() != replica_verb::prepare) {
    writes.push_back(std::move(x));
    turns_.leave(key, who.round, node->wall_us(), writes);
  } else {
    turns_.renew(key, who.round, node->wall_us());
    const auto* holder = turns_.holder(key);
    auto held = holder != nullptr ? holder->ballot : 0;
    if (who.ballot == 0) {
      who.ballot = std::max(node->date_us(), held + 1);
      who.timeout_us = legacy_turn_timeout_us;
    }
    if (who.ballot <= held) {
      now.add(x.from, ballot_refusal(x.op.id, held));
      return;
    }
    turns_.enter(key, who, std::move(x), node->wall_us(), writes);
  }
  for (const auto& late : turns_.take_cancelled())
    now.add(late.from, ballot_refusal(late.op.id, 0));
}

void storage_shard_state::read(const asked& x, answer_groups& now) {
  const auto& op = x.op;
  auto key = key_of(*keyspace_of(op), op);
  std::string_view bytes;
  auto found = load(key, bytes);
  if (found != status::ok && found != status::not_found) {
    now.add(x.from, refusal(op.id, errc::storage_failed));
    return;
  }
  replica_answer answer;
  answer.id = op.id;
  answer.kind = answer_kind::record;
  auto digest
    = found == status::ok
      && op.as<replica_read>().digest_number == core::version_hash_number
      && bytes.size() > op.as<replica_read>().digest_above;
  if (digest) {
    auto record = core::decode_record(bytes);
    if (!record) {
      now.add(x.from, refusal(op.id, errc::storage_failed));
      return;
    }
    answer.kind = answer_kind::digest;
    answer.digest = core::version_hash(*record);
  } else if (found == status::ok) {
    if (!has_room(x, bytes.size(), now))
      return;
    answer.bytes.assign(bytes);
    answer.charge = {node->worker.answers, bytes.size()};
    read_bytes_ += bytes.size();
  }
  if (auto open = promises_.find(key); open.ballot != 0 && found == status::ok)
    if (auto record = core::decode_record(bytes))
      answer.contested = core::is_contested(*record, *record, open);
  if (op.as<replica_read>().flushed
      && config.planted != planted_bug::read_unflushed)
    answer_flushed(core::hash64(key), x, std::move(answer), now);
  else
    now.add(x.from, std::move(answer));
}

void storage_shard_state::flushed(uint64_t up_to) {
  flushed_ = std::max(flushed_, up_to);
  release_pages();
  while (!written_.empty() && written_.front().sequence <= up_to) {
    auto i = unflushed_.find(written_.front().key_hash);
    if (i != unflushed_.end() && i->second <= up_to)
      unflushed_.erase(i);
    unflushed_bytes_ -= written_.front().bytes;
    written_.pop_front();
  }
  while (!unflushed_commits_.empty()
         && unflushed_commits_.front().sequence <= up_to)
    unflushed_commits_.pop_front();
  node->disk.unflushed_since_us[config.shard]
    = unflushed_commits_.empty() ? 0 : unflushed_commits_.front().committed_us;
  answer_groups now;
  auto now_us = waiting_.empty() ? 0 : node->wall_us();
  // Reads may wait for an older commit than what was queued before them.
  std::deque<waiting> rest;
  for (auto& x : waiting_) {
    if (x.sequence > up_to)
      rest.push_back(std::move(x));
    else if (is_read(x.answer.kind) && x.deadline_us < now_us)
      now.add(x.to, refusal(x.answer.id, errc::deadline_expired));
    else
      now.add(x.to, std::move(x.answer));
  }
  waiting_.swap(rest);
  send_answers(now);
}

storage_shard_actor::behavior_type
storage_shard(loop_pointer<storage_shard_actor, storage_shard_state> self,
              const storage_shard_config& config, const node_context_ptr& node,
              const flusher_actor& flusher, const table_reader_actor& reader) {
  auto& st = self->state;
  st.start(config, node, flusher, reader);
  return {
    [&st](const kept_rows_query& query) {
      return st.read_rows(query);
    },
    [&st](const kept_rows& rows) {
      return st.keep_rows(rows);
    },
    [&st, self](replica_ops& ops) {
      st.queued += ops.ops.size();
      st.queue.push_back(std::move(ops));
      if (st.queued >= st.config.max_batch)
        st.run_batch();
      else
        flush_when_idle(self, st.armed, [&st] {
          st.run_batch();
        });
    },
    [&st](view_atom, view_ptr& next) {
      st.adopt(std::move(next));
    },
    [&st](flushed_atom, uint64_t up_to) {
      st.flushed(up_to);
    },
    [&st](renew_atom) {
      st.renew("a peer has met a later run");
    },
    [&st](known_atom, const known_counters& known) {
      for (const auto& d : known.dots)
        if (d.inc == st.identity.incarnation()
            && d.counter > st.identity.counter())
          st.renew("a peer has seen writes of its own that it does not know");
    },
    [&st](known_atom, const incarnation_list& list) {
      known_counters result;
      for (auto inc : list.incarnations)
        if (auto counter = st.counter_of(inc); counter > 0)
          result.dots.push_back({inc, counter});
      return result;
    },
    [&st](go_atom) {
      st.armed = false;
      st.run_batch();
    },
    [&st](tick_atom) {
      st.tick();
    },
    [&st](const hint_query& query) {
      return st.read_hints(query);
    },
    [&st](const hint_removal& what) {
      st.forget_hints(what);
    },
    [&st](const repair_mark_query&) {
      return st.read_marks();
    },
    [&st](const repair_mark_removal& what) {
      st.forget_marks(what);
    },
    [&st](const held_slots_query&) {
      return st.list_slots();
    },
    [&st](const slot_removal& what) {
      return st.remove_slot(what);
    },
    [&st](const watermark_list& proven) {
      st.raise_watermarks(proven);
    },
    [&st](const roots_query& query) {
      return st.tell_roots(query);
    },
    [&st](const leaves_query& query) {
      return st.tell_leaves(query);
    },
    [&st](const versions_query& query) {
      return st.tell_versions(query);
    },
    [&st](drain_atom) {
      return st.drain();
    },
  };
}

} // namespace covey
