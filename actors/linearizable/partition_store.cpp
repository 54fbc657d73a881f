#include "covey/actors/linearizable/partition_store.hpp"

#include "covey/actors/linearizable/partition_keys.hpp"
#include "covey/storage/layout.hpp"

#include <utility>

namespace covey {

namespace {

constexpr auto raft_log = storage::partition_log_table;

// DO NOT CHANGE: the first byte of a state. Release 0.3 refuses the second.
constexpr uint8_t state_with_all_rows = 1;
constexpr uint8_t state_with_unwritten_rows = 2;

constexpr size_t max_entry_header_bytes = 32;
constexpr size_t max_kept_buffer_bytes = 256 << 10;

std::string encode_partition_id(const core::partition_id& id) {
  std::string result;
  core::byte_writer out{result};
  out.u64(id.instance);
  out.u32(id.index);
  return result;
}

/// Empty bytes give partition 0 of instance 0.
core::partition_id decode_partition_id(std::string_view bytes) {
  core::byte_reader in{bytes};
  return {in.u64(), in.u32()};
}

std::string state_key(const core::partition_id& id) {
  return partition_key::state_tag + encode_partition_id(id);
}

} // namespace

partition_store::partition_store(storage::engine& engine,
                                 core::host_share share,
                                 const applied_rows_options& options)
  : engine_(engine), share_(share), rows_(options) {
  check(engine.add_partition_tables());
  session_ = engine.open_partition_session();
}

partition_store::~partition_store() {
  fence_->close();
  if (!failed() && !in_transaction_)
    store_progress();
}

void partition_store::check(storage::status result) {
  if (!failed())
    failure_ = result;
}

bool partition_store::require(bool is_valid) {
  if (!is_valid)
    check(storage::status::failed);
  return is_valid;
}

void partition_store::scan_log(std::string_view from, std::string_view to,
                               const core::row_visitor& visit) {
  if (!failed())
    check(session_->scan(raft_log, from, to, visit));
}

void partition_store::load_sequence() {
  std::string_view bytes;
  auto found
    = session_->get(storage::system_table,
                    storage::partition_sequence_row(share_.worker), bytes);
  if (found == storage::status::ok) {
    sequence_ = core::byte_reader{bytes}.u64();
  } else if (found != storage::status::not_found) {
    check(found);
  } else if (share_.worker == 0) {
    // Offline tools learn from this row that the store has partition tables.
    put_sequence(0);
    commit();
  }
}

std::vector<partition_store::stored_replica> partition_store::load_states() {
  std::vector<stored_replica> result;
  std::string prefix{partition_key::state_tag};
  scan_log(prefix, core::prefix_end(prefix),
           [&](std::string_view key, std::string_view value) {
             stored_replica x;
             x.id = decode_partition_id(key.substr(1));
             core::byte_reader in{value};
             auto format = in.u8();
             x.space = in.u32();
             last_space_ = std::max(last_space_, x.space);
             auto is_valid = (format == state_with_all_rows
                              || format == state_with_unwritten_rows)
                             && core::raft::read_state(in, x.state);
             auto written
               = format == state_with_all_rows ? x.state.applied : in.varint();
             if (share_.has(x.id)) {
               copies_[x.space] = {x.id, x.state};
               settings_.add(x.space, false);
               rows_.ledger().reset(x.space, written);
               rows_.ledger().released(x.space, x.state.base.index);
               result.push_back(std::move(x));
             }
             return require(is_valid && in.ok());
           });
  return result;
}

void partition_store::load_entries(stored_replica& x) {
  // Raft discards what an unfinished snapshot has left.
  if (x.state.missing || failed())
    return;
  rows_.usage().track(x.space);
  // The table may have any of the later effects. Repeating them is harmless.
  auto written = rows_.ledger().written(x.space);
  auto last = std::min(written, x.state.base.index);
  // The applied pieces, and finally the entry that decides them.
  core::raft::log staged;
  auto is_staging = false;
  auto replay = [&](const core::raft::entry& entry) {
    if (entry.index <= written
        || (entry.index > x.state.applied && !is_staging))
      return;
    if (!is_staging)
      staged.reset({entry.index - 1, 0, {}});
    staged.append(entry);
    is_staging = entry.is_piece;
    auto end = is_staging ? 0 : std::min(entry.index, x.state.applied);
    for (auto i = staged.base().index + 1; i <= end; ++i)
      apply(x.space, i < entry.index ? staged.decided_piece(i) : entry, {});
  };
  scan_log(partition_key::entry(x.space, last + 1),
           partition_key::entry(x.space, UINT64_MAX),
           [&](std::string_view, std::string_view value) {
             core::shared_bytes buffer{std::string{value}};
             core::byte_reader in{buffer.view()};
             core::raft::entry entry;
             if (!require(core::raft::read_entry(in, buffer, entry)
                          && entry.index == ++last))
               return false;
             replay(entry);
             if (last > x.state.base.index)
               x.entries.push_back(std::move(entry));
             return true;
           });
  require(x.state.applied >= std::max(written, x.state.base.index)
          && x.state.applied <= last && !is_staging);
}

std::vector<partition_store::stored_replica> partition_store::load() {
  engine_.sync();
  load_sequence();
  // In this order, a space that another host discards meanwhile is not missed.
  auto result = load_states();
  std::string prefix{partition_key::garbage_tag};
  scan_log(prefix, core::prefix_end(prefix),
           [this](std::string_view key, std::string_view value) {
             auto space = core::byte_reader{key.substr(1)}.u32();
             last_space_ = std::max(last_space_, space);
             if (share_.has(decode_partition_id(value)))
               rows_.discard(space);
             return true;
           });
  for (auto& x : result)
    load_entries(x);
  rows_.commit();
  return result;
}

void partition_store::load_settings(job_queue& jobs) {
  if (settings_.unread().empty())
    return;
  auto x = std::make_shared<applied_settings::reading>(
    applied_settings::reading{rows_.view(), settings_.unread()});
  auto read = [x](storage::session& table) {
    x->run(table);
  };
  auto adopt = [this, x] {
    check(x->failure);
    settings_.adopt(*x);
  };
  if (!engine_.partition_tables_are_cached())
    return jobs.add({0, false, std::move(read)}, std::move(adopt));
  read(*session_);
  adopt();
}

uint32_t partition_store::new_space(const core::partition_id& id) {
  ++last_space_;
  while (last_space_ % share_.workers != share_.worker)
    ++last_space_;
  copies_[last_space_].id = id;
  settings_.add(last_space_, true);
  rows_.ledger().reset(last_space_, 0);
  return last_space_;
}

const partition_store::copy* partition_store::copy_in(uint32_t space) const {
  auto i = copies_.find(space);
  return i != copies_.end() ? &i->second : nullptr;
}

bool partition_store::claim_unused(uint32_t space) {
  if (space % share_.workers != share_.worker || copies_.count(space) != 0)
    return false;
  // An earlier process with other workers may have chosen it.
  auto is_used = false;
  std::string prefix{partition_key::state_tag};
  scan_log(prefix, core::prefix_end(prefix),
           [&](std::string_view, std::string_view value) {
             core::byte_reader in{value};
             in.u8();
             is_used = in.u32() == space;
             return !is_used;
           });
  last_space_ = std::max(last_space_, space);
  return !is_used && !failed();
}

void partition_store::put_sequence(uint64_t value) {
  std::string row;
  core::byte_writer{row}.u64(value);
  put(storage::system_table, storage::partition_sequence_row(share_.worker),
      row);
}

void partition_store::put(storage::table_id table, std::string_view key,
                          std::optional<std::string_view> value) {
  if (!in_transaction_ && !failed()) {
    check(session_->begin());
    in_transaction_ = !failed();
    // The leader decides what a nearly full disk admits. A replica that refused
    // an entry could not take the deletes that follow it either.
    session_->make_room();
  }
  if (!failed())
    check(value ? session_->put(table, key, *value)
                : session_->remove(table, key));
}

void partition_store::put_state(uint32_t space) {
  unstored_.erase(space);
  const auto& [id, state] = copies_.at(space);
  auto written = rows_.ledger().written(space);
  auto has_all_rows = written >= state.applied;
  value_.clear();
  core::byte_writer out{value_};
  out.u8(has_all_rows ? state_with_all_rows : state_with_unwritten_rows);
  out.u32(space);
  core::raft::write_state(out, state);
  if (!has_all_rows)
    out.varint(written);
  put(raft_log, state_key(id), value_);
}

void partition_store::put_entry(uint32_t space, const core::raft::entry& x) {
  value_.clear();
  value_.reserve(x.effects.size() + max_entry_header_bytes);
  core::byte_writer out{value_};
  core::raft::write_entry(out, x);
  put(raft_log, partition_key::entry(space, x.index), value_);
  if (value_.capacity() > max_kept_buffer_bytes)
    std::string{}.swap(value_);
}

void partition_store::apply(uint32_t space, const core::raft::entry& x,
                            std::string_view end) {
  // A restart must replay all fragments of a piece, or none.
  if (x.is_fragment)
    return;
  require(rows_.apply(space, x.effects.view(), end));
  rows_.ledger().applied(space, x.index);
  if (x.effects.size() <= core::max_settings_effects_bytes)
    settings_.note(space, x.effects.view());
}

void partition_store::put_snapshot_step(uint32_t space,
                                        const core::raft::snapshot_step& step) {
  rows_.usage().forget(space);
  if (step.cursor.empty())
    rows_.ledger().reset(space, step.to.index);
  // These change scattered rows, so they take the way of all other entries. The
  // page lies beyond all rows of the space, so writing it reads nothing.
  for (const auto& entry : step.entries) {
    put_entry(space, entry);
    apply(space, entry, step.cursor);
  }
  require(core::for_each_effect(
    step.page.view(), [&](std::string_view key, auto value) {
      put(storage::partition_rows_table, partition_key::row(space, key, key_),
          value);
    }));
  settings_.note(space, step.page.view());
  rows_.ledger().released(space, step.to.index);
}

void partition_store::discard(uint32_t space) {
  put(raft_log, partition_key::tagged(partition_key::garbage_tag, space),
      encode_partition_id(copies_.at(space).id));
  copies_.erase(space);
  settings_.remove(space);
  unstored_.erase(space);
  rows_.discard(space);
}

void partition_store::write(uint32_t& space, const core::raft::output& out) {
  if (out.copy.discard)
    discard(std::exchange(space, new_space(copies_.at(space).id)));
  for (const auto& step : out.copy.steps)
    put_snapshot_step(space, step);
  // Trimmed entries stay until they are written out.
  for (auto [first, last] : out.erased)
    if (!out.state || last > out.state->base.index)
      for (auto index = first; index <= last; ++index)
        put(raft_log, partition_key::entry(space, index), std::nullopt);
  for (const auto& entry : out.appended)
    put_entry(space, entry);
  for (const auto& entry : out.committed)
    apply(space, entry, {});
  if (out.state) {
    auto& state = copies_.at(space).state;
    auto is_only_progress
      = !state.missing && !out.state->missing && state.term == out.state->term
        && state.vote == out.state->vote && out.copy.steps.empty();
    state = *out.state;
    if (!out.state->missing) {
      rows_.ledger().released(space, out.state->base.index);
      rows_.usage().track(space);
    }
    if (is_only_progress)
      unstored_.insert(space);
    else
      put_state(space);
  }
  needs_flush_ = needs_flush_ || out.write != 0;
}

void partition_store::remove(uint32_t space) {
  put(raft_log, state_key(copies_.at(space).id), std::nullopt);
  discard(space);
}

void partition_store::commit() {
  auto counts = std::exchange(needs_flush_, false);
  if (counts)
    put_sequence(sequence_ + 1);
  if (std::exchange(in_transaction_, false)) {
    if (failed())
      session_->rollback();
    else
      check(session_->commit());
  }
  rows_.commit();
  sequence_ += counts && !failed() ? 1 : 0;
}

bool partition_store::store_progress() {
  if (unstored_.empty())
    return true;
  auto spaces = unstored_;
  for (auto space : spaces)
    put_state(space);
  commit();
  // Nothing is lost, so reads go on while this waits for space.
  if (failure_ == storage::status::disk_full) {
    failure_ = storage::status::ok;
    unstored_ = std::move(spaces);
  }
  return !failed() && unstored_.empty();
}

void partition_store::schedule_upkeep(job_queue& jobs) {
  if (failed())
    return;
  auto step = rows_.next_step();
  // The table must not get ahead of the stored applied index, and the log must
  // keep all entries after the stored base.
  auto is_stored = (rows_.take_tick() || step) && store_progress();
  if (!step)
    return;
  if (!is_stored) {
    step->outcome = storage::status::disk_full;
    rows_.finish(*step);
    return;
  }
  auto run = [step, fence = fence_](storage::session& tables) {
    step->run(tables, *fence);
  };
  jobs.add({0, true, std::move(run)}, [this, step, &jobs] {
    // The log has the rows, so reads go on while the step waits for space.
    if (step->outcome != storage::status::disk_full)
      check(step->outcome);
    if (failed())
      return;
    for (auto space : rows_.finish(*step))
      put_state(space);
    commit();
    schedule_upkeep(jobs);
  });
}

bool write_out_partitions(storage::engine& engine,
                          const std::function<bool()>& has_time) {
  // A store would create the tables, so look for their first commit.
  std::string_view sequence;
  if (engine.open_session()->get(storage::system_table,
                                 storage::partition_sequence_row(), sequence)
      == storage::status::not_found)
    return true;
  applied_rows_options options;
  options.cache_bytes = 1;
  options.count_pace = 0;
  partition_store store{engine, {}, options};
  store.load();
  job_queue jobs;
  // The second pass deletes the entries that the first has written out.
  for (int pass = 0; pass < 2; ++pass) {
    store.rows().tick(0, true);
    store.schedule_upkeep(jobs);
    while (jobs.has_jobs() && has_time())
      for (const auto& job : jobs.take()) {
        job.run(store.session());
        jobs.finish(job.id);
      }
    if (pass == 0 && !store.rows().is_written_out())
      return false;
  }
  return !store.failed();
}

} // namespace covey
