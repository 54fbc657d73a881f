#include "covey/actors/storage/shard_trees.hpp"

#include "covey/actors/storage/system_rows.hpp"
#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/storage/layout.hpp"

#include <algorithm>
#include <set>
#include <unordered_set>

namespace covey {

using storage::status;

namespace {

constexpr uint8_t trees_format = 1;

std::string made_with() {
  std::string result;
  core::byte_writer out{result};
  out.u8(trees_format);
  out.u32(tree_number);
  return result;
}

/// The rows of the slots that have records, as far as `out` is concerned: a
/// seek for each. False if the store cannot tell.
bool find_slots(storage::session& session, uint32_t shard,
                std::set<std::string>& out) {
  std::string from;
  for (auto found = true; found;) {
    found = false;
    storage::record_position at;
    auto result
      = session.scan(shard, from, {}, [&](std::string_view key, auto&&) {
          found = storage::parse_record_key(key, at);
          return false;
        });
    if (result != status::ok)
      return false;
    if (found) {
      out.insert(storage::tree_row(shard, at.group, at.slot));
      from = storage::slot_begin(at.group, at.slot + 1u);
    }
  }
  return true;
}

/// What is written without trees must be found by the next start with them.
bool forget_trees(shard_transaction& transaction, uint32_t shard) {
  auto remove_row = [&] {
    return transaction.session().remove(storage::system_table,
                                        storage::trees_row(shard));
  };
  return transaction.run(remove_row) == status::ok;
}

/// Of a slot whose size is not known before it was read: enough for 65,536
/// keys, and folded afterwards.
constexpr uint8_t reading_depth = 10;

/// The slot of a record, or the one that begins with the key.
core::group_slot slot_of(const std::string& key) {
  storage::record_position at;
  storage::parse_record_key(key + std::string(4, '\0'), at);
  return {at.group, at.slot};
}

} // namespace

shard_trees::slot_tree& shard_trees::make(const core::group_slot& at) {
  COVEY_CHECK(is_mine(at.slot));
  auto i = std::find_if(groups_.begin(), groups_.end(), [&at](const auto& x) {
    return x.group == at.group;
  });
  if (i == groups_.end()) {
    groups_.push_back({at.group, {}});
    i = groups_.end() - 1;
    i->chunks.resize((end_ - first_ + chunk_slots - 1) / chunk_slots);
    totals_.bytes += i->chunks.size() * sizeof(void*);
  }
  if (auto& x = i->chunks[(at.slot - first_) / chunk_slots]; x == nullptr) {
    x = std::make_unique<chunk>();
    totals_.bytes += sizeof(chunk);
  }
  return *i->find(at.slot - first_);
}

void shard_trees::prefetch(const core::group_slot& at) const {
  // Without a side effect, GCC removes all calls of this function.
  asm volatile("");
  if (const auto* slot = is_mine(at.slot) ? find(at.group, at.slot) : nullptr)
    __builtin_prefetch(slot, 1);
}

void shard_trees::set_tree(slot_tree& slot, core::merkle_tree tree) {
  totals_.bytes += tree.memory_bytes() - slot.tree.memory_bytes();
  totals_.records += tree.keys() - slot.tree.keys();
  slot.tree = std::move(tree);
}

void shard_trees::set_dirty(const core::group_slot& at) {
  auto& slot = make(at);
  slot.dirty = true;
  ++totals_.dirty;
  slot.ready = false;
  ++totals_.unready;
  enqueue(at, slot);
}

void shard_trees::enqueue(const core::group_slot& at, slot_tree& slot) {
  if (slot.queued)
    return;
  slot.queued = true;
  queue_.insert(at);
}

status shard_trees::changed(storage::session& session, std::string_view key,
                            std::optional<uint64_t> old,
                            const core::record& r) {
  return config_.enabled ? change_to(session, key, old, core::version_hash(r))
                         : status::ok;
}

status shard_trees::removed(storage::session& session, std::string_view key,
                            uint64_t old) {
  return config_.enabled ? change_to(session, key, old, std::nullopt)
                         : status::ok;
}

status shard_trees::change_to(storage::session& session, std::string_view key,
                              std::optional<uint64_t> old,
                              std::optional<uint64_t> version) {
  storage::record_position position;
  COVEY_CHECK(storage::parse_record_key(key, position));
  core::group_slot at{position.group, position.slot};
  auto* known = is_mine(at.slot) ? find(at.group, at.slot) : nullptr;
  auto& slot = known != nullptr ? *known : make(at);
  if (slot.ready || slot.queued)
    changes_.push_back({at, &slot,
                        core::tree_key_hash(storage::named_part(key)), old,
                        version, slot.queued});
  if (slot.queued)
    late_keys_.emplace_back(key);
  if (slot.dirty || slot.marked)
    return status::ok;
  slot.marked = true;
  marked_.push_back(&slot);
  return session.put(storage::system_table,
                     storage::tree_row(config_.shard, at.group, at.slot),
                     std::string_view{&dirty_row, 1});
}

status shard_trees::invalidate(storage::session& session,
                               const key_range& range,
                               const std::string& new_key) {
  if (!new_key.empty())
    make(slot_of(new_key));
  auto result = status::ok;
  auto first = slot_of(range.first);
  auto last = slot_of(range.second);
  for (const auto& group : groups_)
    for (auto i = first_; i < end_ && result == status::ok; ++i) {
      core::group_slot at{group.group, static_cast<uint16_t>(i)};
      auto* slot = group.find(i - first_);
      auto is_changed = !(at < first) && !(last < at);
      if (slot == nullptr || (slot->ready && !is_changed))
        continue;
      totals_.unready += std::exchange(slot->ready, false) ? 1 : 0;
      enqueue(at, *slot);
      if (slot->dirty || std::exchange(slot->marked, true))
        continue;
      marked_.push_back(slot);
      result = session.put(storage::system_table,
                           storage::tree_row(config_.shard, at.group, at.slot),
                           std::string_view{&dirty_row, 1});
    }
  reading_.reset();
  is_asked_void_ = true;
  return result;
}

void shard_trees::committed() {
  auto late_key = late_keys_.begin();
  for (const auto& x : changes_) {
    if (x.is_late)
      note_late(x, std::move(*late_key++));
    if (!x.slot->ready)
      continue;
    auto& tree = x.slot->tree;
    auto keys = tree.keys();
    x.apply_to(tree);
    totals_.records += tree.keys() - keys;
    if (tree.outgrown())
      enqueue(x.at, *x.slot);
    if (x.version)
      continue;
    if (auto bytes = tree.memory_bytes(); tree.shrink())
      totals_.bytes += tree.memory_bytes() - bytes;
  }
  changes_.clear();
  late_keys_.clear();
  for (auto* slot : marked_) {
    slot->marked = false;
    slot->dirty = true;
    ++totals_.dirty;
  }
  marked_.clear();
  publish();
}

void shard_trees::rolled_back() {
  changes_.clear();
  late_keys_.clear();
  for (auto* slot : marked_)
    slot->marked = false;
  marked_.clear();
}

status shard_trees::save(shard_transaction& transaction) {
  std::string row;
  size_t bytes = 0;
  auto& session = transaction.session();
  return transaction.run([&] {
    auto result = status::ok;
    for (const auto& group : groups_)
      for (size_t i = 0; i < end_ - first_ && result == status::ok; ++i) {
        const auto* slot = group.find(i);
        // Another's row is as it should be.
        if (slot == nullptr || !slot->dirty || !slot->ready)
          continue;
        row.assign(1, saved_row);
        slot->tree.encode(row);
        bytes += row.size();
        result
          = session.put(storage::system_table,
                        storage::tree_row(config_.shard, group.group,
                                          static_cast<uint16_t>(first_ + i)),
                        row);
        if (result == status::ok && bytes >= config_.bytes_per_save) {
          bytes = 0;
          result = transaction.commit_and_continue();
        }
      }
    return result;
  });
}

held_slots shard_trees::held() const {
  held_slots result;
  for (const auto& group : groups_)
    for (size_t i = 0; i < end_ - first_; ++i) {
      const auto* slot = group.find(i);
      if (slot != nullptr && (!slot->ready || slot->tree.keys() > 0))
        result.slots.emplace_back(group.group,
                                  static_cast<uint16_t>(first_ + i));
    }
  std::sort(result.slots.begin(), result.slots.end());
  return result;
}

bool shard_trees::is_empty(uint32_t group, uint16_t slot) const {
  const auto* x = find(group, slot);
  return config_.enabled && (x == nullptr || (x->ready && x->tree.keys() == 0));
}

roots_page shard_trees::roots(const roots_query& query) const {
  roots_page result;
  result.roots.reserve(end_ - first_);
  for (uint32_t i = std::max<uint32_t>(query.first, first_);
       i <= query.last && i < end_; ++i) {
    tree_root root;
    root.slot = static_cast<uint16_t>(i);
    const auto* slot = find(query.group, root.slot);
    root.ready = config_.enabled && (slot == nullptr || slot->ready);
    if (slot != nullptr && slot->ready) {
      root.depth = slot->tree.depth();
      root.sum = slot->tree.sum();
      root.keys = slot->tree.keys();
    }
    result.roots.push_back(root);
  }
  return result;
}

leaves_page shard_trees::leaves(const leaves_query& query) const {
  if (!config_.enabled || !is_mine(query.slot))
    return {};
  static const core::merkle_tree none;
  const auto* slot = find(query.group, query.slot);
  const auto& tree = slot != nullptr ? slot->tree : none;
  if ((slot != nullptr && !slot->ready) || query.depth > tree.depth())
    return {};
  return {true, tree.sums(query.depth)};
}

/// Gauges are sums over shards: unsigned differences wrap as they should.
void shard_trees::publish() {
  if (totals_.dirty == published_.dirty && totals_.unready == published_.unready
      && totals_.bytes == published_.bytes
      && totals_.records == published_.records)
    return;
  auto& to = node_->statistics.trees;
  to.unready += totals_.unready - published_.unready;
  to.dirty += totals_.dirty - published_.dirty;
  to.bytes += totals_.bytes - published_.bytes;
  to.records += totals_.records - published_.records;
  published_ = totals_;
}

bool shard_trees::load(shard_transaction& transaction,
                       const shard_trees_config& config,
                       node_context_ptr node) {
  auto& session = transaction.session();
  config_ = config;
  node_ = std::move(node);
  first_ = core::first_slot_of(config_.shard, node_->shards);
  end_ = core::first_slot_of(config_.shard + 1, node_->shards);
  std::string_view bytes;
  auto found = session.get(storage::system_table,
                           storage::trees_row(config_.shard), bytes);
  if (found == status::failed)
    return false;
  if (!config_.enabled)
    return found == status::not_found
           || forget_trees(transaction, config_.shard);
  auto known = found == status::ok && bytes == made_with();
  if (!known && !begin_anew(transaction))
    return false;
  if (!load_rows(session))
    return false;
  publish();
  return true;
}

bool shard_trees::load_rows(storage::session& session) {
  return visit_prefix(
    session, storage::tree_prefix(config_.shard),
    [this](std::string_view key, std::string_view value) {
      core::group_slot at;
      auto mine = storage::parse_tree_row(key, config_.shard, at.group, at.slot)
                  && is_mine(at.slot);
      if (!mine)
        return;
      auto saved = !value.empty() && value.front() == saved_row
                     ? core::merkle_tree::decode(value.substr(1))
                     : std::nullopt;
      // What cannot be understood is as good as dirty.
      if (!saved) {
        set_dirty(at);
        return;
      }
      auto& slot = make(at);
      set_tree(slot, std::move(*saved));
      if (slot.tree.outgrown())
        enqueue(at, slot);
    });
}

/// For a store that has no trees, or those of another function: every slot that
/// has records gets a row that says dirty.
bool shard_trees::begin_anew(shard_transaction& transaction) {
  auto& session = transaction.session();
  std::set<std::string> old;
  std::set<std::string> dirty;
  auto seen = visit_prefix(session, storage::tree_prefix(config_.shard),
                           [&old](std::string_view key, auto&&) {
                             old.emplace(key);
                           });
  if (!seen || !find_slots(session, config_.shard, dirty))
    return false;
  auto write_rows = [&] {
    auto result = status::ok;
    for (const auto& row : old)
      if (result == status::ok && dirty.count(row) == 0)
        result = session.remove(storage::system_table, row);
    for (const auto& row : dirty)
      if (result == status::ok)
        result = session.put(storage::system_table, row,
                             std::string_view{&dirty_row, 1});
    if (result == status::ok)
      result = session.put(storage::system_table,
                           storage::trees_row(config_.shard), made_with());
    return result;
  };
  return transaction.run(write_rows) == status::ok;
}

void shard_trees::change::apply_to(core::merkle_tree& tree) const {
  if (old && version)
    tree.replace(key_hash, *old, *version);
  else if (version)
    tree.add(key_hash, *version);
  else if (old)
    tree.remove(key_hash, *old);
}

void shard_trees::note_late(const change& x, std::string key) {
  if (reading_ && reading_->at == x.at && key <= reading_->position)
    x.apply_to(reading_->tree);
  else if (asked_ && key >= asked_->first
           && (asked_->second.empty() || key < asked_->second))
    late_[std::move(key)] = {x.key_hash, x.version};
}

std::optional<key_range> shard_trees::next_range() const {
  if (queue_.empty())
    return std::nullopt;
  auto first = reading_ ? queue_.find(reading_->at) : queue_.begin();
  COVEY_CHECK(first != queue_.end());
  auto last = first;
  // As far as there is nothing between them that need not be read.
  for (auto next = std::next(last);
       next != queue_.end() && next->group == last->group
       && next->slot == last->slot + 1;
       ++next)
    last = next;
  return key_range{reading_ ? reading_->position + '\0'
                            : storage::slot_begin(first->group, first->slot),
                   storage::slot_begin(last->group, last->slot + 1u)};
}

void shard_trees::begin(key_range range) {
  if (reading_ && range.first != reading_->position + '\0')
    reading_.reset();
  asked_ = std::move(range);
  is_asked_void_ = false;
  late_.clear();
}

void shard_trees::add_rows(reading& x, const std::vector<tree_row>& rows,
                           bool whole) {
  auto from = late_.lower_bound(storage::slot_begin(x.at.group, x.at.slot));
  auto to = late_.lower_bound(storage::slot_begin(x.at.group, x.at.slot + 1u));
  std::unordered_set<uint64_t> late;
  for (auto i = from; i != to; ++i) {
    late.insert(i->second.key_hash);
    if (i->second.version && (whole || i->first <= x.position))
      x.tree.add(i->second.key_hash, *i->second.version);
  }
  for (const auto& row : rows)
    if (late.empty() || late.count(row.key_hash) == 0)
      x.tree.add(row.key_hash, row.version);
}

void shard_trees::take(const rows_page& page) {
  static const slot_rows none;
  auto range = std::exchange(asked_, std::nullopt).value();
  if (is_asked_void_)
    return;
  auto found = page.slots.begin();
  auto i = range.first.empty() ? queue_.begin()
                               : queue_.lower_bound(slot_of(range.first));
  while (i != queue_.end()) {
    auto at = *i;
    auto begin = storage::slot_begin(at.group, at.slot);
    auto outside = !range.second.empty() && begin >= range.second;
    if (outside || (!page.end && begin > page.last))
      break;
    while (found != page.slots.end() && found->at < at)
      ++found;
    auto has_rows = found != page.slots.end() && found->at == at;
    const auto& rows = has_rows ? *found : none;
    auto whole = page.end || !(slot_of(page.last) == at);
    auto goes_on = reading_ && reading_->at == at;
    // It is to be read since a part of it was passed.
    if (!goes_on && range.first > begin) {
      ++i;
      continue;
    }
    if (rows.damaged) {
      // It stays in the books, so that only the next start tries again.
      node_->log->error(
        "storage-shard {}: anti-entropy repair skips slot {} because it "
        "contains a record that cannot be decoded; check the disk",
        config_.shard, at.slot);
      reading_.reset();
      make(at).queued = false;
      i = queue_.erase(i);
      continue;
    }
    auto& slot = make(at);
    auto x
      = goes_on
          ? std::move(*reading_)
          : reading{at,
                    core::merkle_tree{std::max(
                      reading_depth, core::merkle_tree::depth_for(
                                       slot.ready ? slot.tree.keys() : 0))},
                    {}};
    reading_.reset();
    x.position = page.last;
    add_rows(x, rows.rows, whole);
    if (!whole) {
      reading_ = std::move(x);
      break;
    }
    i = queue_.erase(i);
    finish(std::move(x));
  }
  late_.clear();
  publish();
}

void shard_trees::give_up() {
  auto range = std::exchange(asked_, std::nullopt).value();
  late_.clear();
  reading_.reset();
  auto i = queue_.lower_bound(slot_of(range.first));
  if (i == queue_.end() || is_asked_void_)
    return;
  node_->log->error(
    "storage-shard {}: anti-entropy repair skips slot {} because its records "
    "cannot be read; check `covey status` and the disk",
    config_.shard, i->slot);
  make(*i).queued = false;
  queue_.erase(i);
}

void shard_trees::finish(reading x) {
  auto& slot = make(x.at);
  auto differs
    = slot.ready
      && (slot.tree.sum() != x.tree.sum() || slot.tree.keys() != x.tree.keys());
  if (differs)
    node_->log->error("storage-shard {}: the Merkle tree of slot {} did not "
                      "match the stored records and was rebuilt",
                      config_.shard, x.at.slot);
  x.tree.fold(
    std::min(x.tree.depth(), core::merkle_tree::depth_for(x.tree.keys())));
  set_tree(slot, std::move(x.tree));
  totals_.unready -= slot.ready ? 0 : 1;
  slot.ready = true;
  slot.queued = false;
  if (slot.tree.outgrown())
    enqueue(x.at, slot);
}

std::optional<uint64_t> shard_trees::records() const {
  if (!config_.enabled || totals_.unready > 0)
    return std::nullopt;
  return totals_.records;
}

} // namespace covey
