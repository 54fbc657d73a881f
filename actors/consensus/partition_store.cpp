#include "covey/actors/consensus/partition_store.hpp"

#include "covey/storage/layout.hpp"

#include <utility>

namespace covey {

namespace {

constexpr auto raft_log = storage::partition_log_table;
constexpr auto raft_rows = storage::partition_rows_table;

// DO NOT CHANGE: the first bytes of the keys in the log table.
constexpr char state_tag = 'p';
constexpr char entry_tag = 'l';
constexpr char garbage_tag = 'g';
constexpr uint8_t state_format = 1;

constexpr size_t max_entry_header_bytes = 32;
constexpr size_t max_kept_buffer_bytes = 256 << 10;
constexpr size_t max_page_rows = 4096;
constexpr size_t max_collected_rows = 2000;

std::string space_key(char tag, uint32_t space) {
  std::string result(1, tag);
  core::byte_writer{result}.u32(space);
  return result;
}

std::string entry_key(uint32_t space, uint64_t index) {
  auto result = space_key(entry_tag, space);
  core::byte_writer{result}.u64(index);
  return result;
}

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
  return state_tag + encode_partition_id(id);
}

} // namespace

std::optional<std::string_view>
partition_store::rows::get(std::string_view key) {
  std::string_view value;
  auto result
    = store_.session_->get(raft_rows, store_.key_in(space_, key), value);
  if (result == storage::status::ok)
    return value;
  if (result != storage::status::not_found)
    store_.check(result);
  return std::nullopt;
}

void partition_store::rows::scan(std::string_view from, std::string_view to,
                                 const core::row_visitor& visit) {
  std::string first{store_.key_in(space_, from)};
  store_.scan(raft_rows, first, std::string{store_.key_in(space_, to)},
              [&](std::string_view key, std::string_view value) {
                return visit(key.substr(sizeof(space_)), value);
              });
}

partition_store::partition_store(storage::engine& engine,
                                 core::host_share share)
  : engine_(engine), share_(share) {
  check(engine.add_partition_tables());
  session_ = engine.open_session();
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

std::string_view partition_store::key_in(uint32_t space, std::string_view key) {
  key_.clear();
  core::byte_writer{key_}.u32(space);
  return key_.append(key);
}

void partition_store::scan(storage::table_id table, std::string_view from,
                           std::string_view to,
                           const core::row_visitor& visit) {
  if (!failed())
    check(session_->scan(table, from, to, visit));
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
  std::string prefix{state_tag};
  scan(raft_log, prefix, core::prefix_end(prefix),
       [&](std::string_view key, std::string_view value) {
         stored_replica x;
         x.id = decode_partition_id(key.substr(1));
         core::byte_reader in{value};
         auto format = in.u8();
         x.space = in.u32();
         last_space_ = std::max(last_space_, x.space);
         auto is_valid
           = format == state_format && core::raft::read_state(in, x.state);
         if (share_.has(x.id))
           result.push_back(std::move(x));
         return require(is_valid);
       });
  return result;
}

void partition_store::load_garbage() {
  std::string prefix{garbage_tag};
  scan(raft_log, prefix, core::prefix_end(prefix),
       [this](std::string_view key, std::string_view value) {
         auto space = core::byte_reader{key.substr(1)}.u32();
         last_space_ = std::max(last_space_, space);
         if (share_.has(decode_partition_id(value)))
           garbage_.push_back(space);
         return true;
       });
}

void partition_store::load_entries(stored_replica& x) {
  auto last = x.state.base.index;
  scan(raft_log, entry_key(x.space, last + 1), entry_key(x.space, UINT64_MAX),
       [&](std::string_view, std::string_view value) {
         core::shared_bytes buffer{std::string{value}};
         core::byte_reader in{buffer.view()};
         auto& entry = x.entries.emplace_back();
         return require(core::raft::read_entry(in, buffer, entry)
                        && entry.index == ++last);
       });
  require(x.state.applied >= x.state.base.index && x.state.applied <= last);
}

std::vector<partition_store::stored_replica> partition_store::load() {
  engine_.sync();
  load_sequence();
  // In this order, a space that another host discards meanwhile is not missed.
  auto result = load_states();
  load_garbage();
  for (auto& x : result)
    load_entries(x);
  return result;
}

uint32_t partition_store::new_space() {
  ++last_space_;
  while (last_space_ % share_.workers != share_.worker)
    ++last_space_;
  return last_space_;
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

void partition_store::apply(uint32_t space, std::string_view effects,
                            std::string_view end) {
  auto is_valid = core::for_each_effect(
    effects, [&](std::string_view key, std::optional<std::string_view> value) {
      if (end.empty() || key < end)
        put(raft_rows, key_in(space, key), value);
    });
  require(is_valid);
}

void partition_store::discard(const core::partition_id& id, uint32_t space) {
  put(raft_log, space_key(garbage_tag, space), encode_partition_id(id));
  garbage_.push_back(space);
}

void partition_store::write(const core::partition_id& id, uint32_t& space,
                            const core::raft::output& out) {
  if (out.copy.discard)
    discard(id, std::exchange(space, new_space()));
  for (const auto& step : out.copy.steps) {
    for (const auto& entry : step.entries)
      apply(space, entry.effects.view(), step.cursor);
    apply(space, step.page.view(), {});
  }
  for (auto [first, last] : out.erased)
    for (auto index = first; index <= last; ++index)
      put(raft_log, entry_key(space, index), std::nullopt);
  auto& bytes = row_buffer_;
  core::byte_writer writer{bytes};
  for (const auto& entry : out.appended) {
    bytes.clear();
    bytes.reserve(entry.effects.size() + max_entry_header_bytes);
    core::raft::write_entry(writer, entry);
    put(raft_log, entry_key(space, entry.index), bytes);
  }
  for (const auto& entry : out.committed)
    apply(space, entry.effects.view(), {});
  if (out.state) {
    bytes.clear();
    writer.u8(state_format);
    writer.u32(space);
    core::raft::write_state(writer, *out.state);
    put(raft_log, state_key(id), bytes);
  }
  if (bytes.capacity() > max_kept_buffer_bytes)
    std::string{}.swap(bytes);
  needs_flush_ = needs_flush_ || out.write != 0;
}

void partition_store::remove(const core::partition_id& id, uint32_t space) {
  put(raft_log, state_key(id), std::nullopt);
  discard(id, space);
}

void partition_store::commit() {
  auto counts = std::exchange(needs_flush_, false);
  if (counts)
    put_sequence(sequence_ + 1);
  if (!std::exchange(in_transaction_, false))
    return;
  if (failed())
    session_->rollback();
  else
    check(session_->commit());
  sequence_ += counts && !failed() ? 1 : 0;
}

void partition_store::fill_page(uint32_t space,
                                core::raft::snapshot_step& step) {
  std::string page;
  size_t count = 0;
  rows{*this, space}.scan(
    step.cursor, "\xff", [&](std::string_view key, std::string_view value) {
      if (page.size() >= page_bytes || ++count > max_page_rows) {
        step.next_cursor = key;
        return false;
      }
      core::append_effect(page, key, value);
      return true;
    });
  step.page = std::move(page);
}

void partition_store::collect_garbage() {
  std::vector<std::pair<storage::table_id, std::string>> doomed;
  while (!garbage_.empty() && doomed.size() < max_collected_rows) {
    auto space = garbage_.front();
    for (auto table : {raft_log, raft_rows}) {
      auto prefix = table == raft_log ? space_key(entry_tag, space)
                                      : std::string{key_in(space, {})};
      auto& cursor = garbage_cursors_[table == raft_log ? 0 : 1];
      scan(table, std::string{std::max(prefix, cursor)},
           core::prefix_end(prefix),
           [&](std::string_view key, std::string_view) {
             doomed.emplace_back(table, cursor = key);
             return doomed.size() < max_collected_rows;
           });
    }
    if (doomed.size() >= max_collected_rows)
      break;
    doomed.emplace_back(raft_log, space_key(garbage_tag, space));
    garbage_.pop_front();
    for (auto& cursor : garbage_cursors_)
      cursor.clear();
  }
  for (const auto& [table, key] : doomed)
    put(table, key, std::nullopt);
  commit();
}

} // namespace covey
