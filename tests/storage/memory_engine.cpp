#include "covey/tests/storage/memory_engine.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <deque>
#include <mutex>
#include <optional>

namespace covey::storage {

namespace {

/// What a transaction writes: a value, or nothing for a removal.
using change = std::optional<std::string>;
using row_id = std::pair<table_id, std::string>;
using change_set = std::map<row_id, change>;

/// Returns the growth in bytes, modulo 2^64.
uint64_t write_to(std::map<table_id, memory_disk::table>& tables,
                  const change_set& changes) {
  uint64_t growth = 0;
  for (const auto& [row, value] : changes) {
    auto& table = tables[row.first];
    auto [stored, is_new] = table.try_emplace(row.second);
    growth -= is_new ? 0 : row.second.size() + stored->second.size();
    if (value) {
      stored->second = *value;
      growth += row.second.size() + value->size();
    } else {
      table.erase(stored);
    }
  }
  return growth;
}

/// What the engine and its sessions share. Kept alive by both, so that a
/// session destroyed late touches no freed memory.
struct shared_state {
  std::mutex mutex;
  std::shared_ptr<memory_disk> disk;
  std::map<table_id, memory_disk::table> committed;
  /// Committed and not flushed, oldest first.
  std::deque<change_set> unflushed;
  /// Rows written by an open transaction, and whose it is.
  std::map<row_id, const session*> locked;
  bad_blocks damage;
  std::optional<simulated_runs> runs;
  uint32_t failing_commits = 0;
  uint32_t failing_reads = 0;
  bool disk_full = false;
  uint64_t used_bytes = 0;
  /// Bytes beyond the capacity, as of the last call of `disk_is_full`.
  uint64_t excess_bytes = 0;
  /// The excess when the disk was first found full. A real reserve is so much
  /// larger than what arrives between two checks that this uses none of it.
  uint64_t unnoticed_bytes = 0;
  uint64_t commits = 0;
  uint64_t flushes = 0;

  uint64_t used_reserve() const {
    return excess_bytes - unnoticed_bytes;
  }

  bool exists(table_id table) const {
    return !holds_records(table) || table < disk->shards;
  }

  void flush() {
    for (const auto& changes : unflushed)
      write_to(disk->durable, changes);
    unflushed.clear();
    disk->damage = damage;
  }
};

using guard = std::lock_guard<std::mutex>;

class memory_session final : public session {
public:
  explicit memory_session(std::shared_ptr<shared_state> state)
    : state_(std::move(state)) {}

  ~memory_session() override {
    rollback();
  }

  status begin() override {
    COVEY_CHECK(!active_);
    active_ = true;
    makes_room_ = false;
    outcome_ = status::ok;
    return status::ok;
  }

  status commit() override {
    COVEY_CHECK(active_);
    guard lock{state_->mutex};
    if (outcome_ == status::ok && state_->failing_commits > 0) {
      --state_->failing_commits;
      outcome_ = status::failed;
    }
    if (outcome_ == status::ok && !changes_.empty()) {
      state_->used_bytes += write_to(state_->committed, changes_);
      for (const auto& [row, value] : changes_)
        state_->damage.note_write(row.first, row.second);
      ++state_->commits;
      end_locked(true);
    } else {
      end_locked(false);
    }
    return outcome_;
  }

  void rollback() override {
    if (!active_)
      return;
    guard lock{state_->mutex};
    end_locked(false);
  }

  void make_room() override {
    makes_room_ = true;
  }

  status get(table_id table, std::string_view key,
             std::string_view& value) override {
    COVEY_CHECK(!key.empty());
    guard lock{state_->mutex};
    COVEY_CHECK(state_->exists(table));
    if (active_) {
      auto own = changes_.find(row_id{table, std::string{key}});
      if (own != changes_.end())
        return found(own->second, value);
    }
    if (table != system_table && state_->failing_reads > 0) {
      --state_->failing_reads;
      if (active_)
        outcome_ = status::failed;
      return status::failed;
    }
    const std::string name{key};
    if (auto result = state_->damage.read(table, name); result != status::ok)
      return result;
    const auto& rows = state_->committed[table];
    auto row = rows.find(name);
    return found(row != rows.end() ? change{row->second} : change{}, value);
  }

  bool needs_disk(table_id table, std::string_view key) override {
    return state_->runs && holds_records(table)
           && state_->runs->needs_disk(key);
  }

  write_pace pace(table_id table) override {
    return state_->runs && holds_records(table) ? state_->runs->pace()
                                                : write_pace{};
  }

  status put(table_id table, std::string_view key,
             std::string_view value) override {
    return write(table, key, change{std::string{value}});
  }

  status remove(table_id table, std::string_view key) override {
    return write(table, key, change{});
  }

  /// Reads row by row: each is as it is when the scan reaches it.
  status scan(table_id table, std::string_view from, std::string_view to,
              const std::function<bool(std::string_view, std::string_view)>&
                visit) override {
    COVEY_CHECK(!active_);
    COVEY_CHECK(state_->exists(table));
    std::string position{from};
    bool first = true;
    for (;;) {
      {
        guard lock{state_->mutex};
        const auto& rows = state_->committed[table];
        auto next
          = first ? rows.lower_bound(position) : rows.upper_bound(position);
        if (next == rows.end() || (!to.empty() && next->first >= to))
          return pass(table, position, to);
        if (auto result = pass(table, position, next->first + '\0');
            result != status::ok)
          return result;
        position = next->first;
        buffer_ = next->second;
      }
      first = false;
      if (!visit(position, buffer_))
        return status::ok;
    }
  }

  status
  scan_backwards(table_id table, std::string_view from, std::string_view to,
                 const std::function<bool(std::string_view, std::string_view)>&
                   visit) override {
    COVEY_CHECK(!active_ && !holds_records(table) && !to.empty());
    COVEY_CHECK(state_->exists(table));
    std::string position{to};
    do {
      guard lock{state_->mutex};
      const auto& rows = state_->committed[table];
      auto next = rows.lower_bound(position);
      if (next == rows.begin() || (--next)->first < from)
        return pass(table, from, position);
      if (auto result = pass(table, next->first, position);
          result != status::ok)
        return result;
      position = next->first;
      buffer_ = next->second;
    } while (visit(position, buffer_));
    return status::ok;
  }

  bool may_drop_rows() override {
    return true;
  }

  status drop_rows(std::string_view from, std::string_view to) override {
    COVEY_CHECK(!active_);
    guard lock{state_->mutex};
    const auto& rows = state_->committed[partition_rows_table];
    change_set deletes;
    for (auto i = rows.lower_bound(std::string{from});
         i != rows.end() && i->first < to; ++i)
      deletes[{partition_rows_table, i->first}];
    state_->used_bytes += write_to(state_->committed, deletes);
    state_->damage.note_drop(partition_rows_table, from, to);
    state_->unflushed.push_back(std::move(deletes));
    state_->flush();
    return status::ok;
  }

  void skip_damage(bool skips) override {
    skips_damage_ = skips;
  }

  void mark_damage(table_id table, const damaged_range& x) override {
    guard lock{state_->mutex};
    state_->damage.mark(table, x);
  }

private:
  status pass(table_id table, std::string_view from, std::string_view to) {
    auto result = state_->damage.pass(table, from, to);
    return skips_damage_ ? status::ok : result;
  }

  status found(const change& x, std::string_view& value) {
    if (!x)
      return status::not_found;
    buffer_ = *x;
    value = buffer_;
    return status::ok;
  }

  status write(table_id table, std::string_view key, change x) {
    COVEY_CHECK(active_);
    COVEY_CHECK(!key.empty());
    guard lock{state_->mutex};
    COVEY_CHECK(state_->exists(table));
    if (outcome_ != status::ok)
      return outcome_;
    if (state_->disk_full && holds_records(table))
      return outcome_ = status::disk_full;
    if (table != system_table
        && (makes_room_ ? state_->used_reserve() > state_->disk->reserve
                        : state_->excess_bytes > 0))
      return outcome_ = status::disk_full;
    row_id row{table, std::string{key}};
    auto owner = state_->locked.emplace(row, this).first;
    if (owner->second != this)
      return outcome_ = status::failed;
    changes_[std::move(row)] = std::move(x);
    return status::ok;
  }

  void end_locked(bool committed) {
    for (const auto& x : changes_)
      state_->locked.erase(x.first);
    if (committed)
      state_->unflushed.push_back(std::move(changes_));
    changes_.clear();
    active_ = false;
  }

  std::shared_ptr<shared_state> state_;
  change_set changes_;
  std::string buffer_;
  bool active_ = false;
  bool makes_room_ = false;
  bool skips_damage_ = false;
  /// The first failure of the transaction: it decides what commit answers.
  status outcome_ = status::ok;
};

} // namespace

struct memory_engine::impl {
  std::shared_ptr<shared_state> state = std::make_shared<shared_state>();
};

memory_engine::memory_engine(std::shared_ptr<memory_disk> disk)
  : impl_(std::make_unique<impl>()) {
  COVEY_CHECK(disk && disk->shards > 0);
  impl_->state->committed = disk->durable;
  impl_->state->damage = disk->damage;
  impl_->state->damage.forget_findings();
  for (const auto& table : disk->durable)
    for (const auto& [key, value] : table.second)
      impl_->state->used_bytes += key.size() + value.size();
  impl_->state->disk = std::move(disk);
}

memory_engine::~memory_engine() = default;

std::unique_ptr<session> memory_engine::open_session() {
  return std::make_unique<memory_session>(impl_->state);
}

bool memory_engine::flush() {
  guard lock{impl_->state->mutex};
  impl_->state->flush();
  ++impl_->state->flushes;
  return true;
}

void memory_engine::sync() {
  flush();
}

bool memory_engine::partition_tables_are_cached() const {
  // A simulated node that reads its runs from disk reads its rows there, too.
  return !impl_->state->runs.has_value();
}

uint32_t memory_engine::shards() const {
  return impl_->state->disk->shards;
}

bool memory_engine::disk_is_full() {
  guard lock{impl_->state->mutex};
  auto& state = *impl_->state;
  auto excess
    = state.used_bytes - std::min(state.used_bytes, state.disk->capacity);
  state.unnoticed_bytes = state.excess_bytes == 0
                            ? excess
                            : std::min(state.unnoticed_bytes, excess);
  state.excess_bytes = excess;
  return state.disk_full || state.excess_bytes > 0;
}

bool memory_engine::is_known_full() const {
  guard lock{impl_->state->mutex};
  return impl_->state->excess_bytes != 0;
}

bool memory_engine::reserve_is_low() const {
  guard lock{impl_->state->mutex};
  return impl_->state->used_reserve() > impl_->state->disk->reserve / 2;
}

uint64_t memory_engine::used_bytes() const {
  guard lock{impl_->state->mutex};
  return impl_->state->used_bytes;
}

std::vector<damaged_range> memory_engine::damaged_rows(table_id table) const {
  guard lock{impl_->state->mutex};
  return impl_->state->damage.found(table);
}

void memory_engine::checkpoint() {
  guard lock{impl_->state->mutex};
  impl_->state->flush();
}

statistics memory_engine::read_statistics() {
  guard lock{impl_->state->mutex};
  uint64_t rows = 0;
  uint64_t bytes = 0;
  for (const auto& [table, content] : impl_->state->committed) {
    rows += content.size();
    if (table != system_table)
      for (const auto& [key, value] : content)
        bytes += key.size() + value.size();
  }
  return {{"commits", impl_->state->commits},
          {"flushes", impl_->state->flushes},
          {"rows", rows},
          {"table_bytes", bytes},
          {"unflushed_commits", impl_->state->unflushed.size()}};
}

void memory_engine::simulate(simulated_runs runs) {
  impl_->state->runs = std::move(runs);
}

void memory_engine::fail_commits(uint32_t n) {
  guard lock{impl_->state->mutex};
  impl_->state->failing_commits = n;
}

void memory_engine::fail_reads(uint32_t n) {
  guard lock{impl_->state->mutex};
  impl_->state->failing_reads = n;
}

void memory_engine::damage_rows(table_id table, uint64_t first, size_t count) {
  guard lock{impl_->state->mutex};
  auto& state = *impl_->state;
  const auto& rows = state.committed[table];
  if (rows.empty())
    return;
  std::set<std::string> keys;
  change_set losses;
  for (auto i = std::next(rows.begin(), static_cast<long>(first % rows.size()));
       i != rows.end() && keys.size() < count; ++i) {
    keys.insert(i->first);
    losses[{table, i->first}];
  }
  state.used_bytes += write_to(state.committed, losses);
  state.unflushed.push_back(std::move(losses));
  state.damage.add(table, std::move(keys));
  state.flush();
}

void memory_engine::scrub() {
  guard lock{impl_->state->mutex};
  impl_->state->damage.find_all();
}

void memory_engine::set_disk_full(bool full) {
  guard lock{impl_->state->mutex};
  impl_->state->disk_full = full;
}

size_t memory_engine::unflushed() const {
  guard lock{impl_->state->mutex};
  return impl_->state->unflushed.size();
}

} // namespace covey::storage
