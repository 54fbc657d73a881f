#include "covey/storage/migration/system_table_copy.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/leaderless/repair/hint.hpp"
#include "covey/core/leaderless/repair/hint_ages.hpp"
#include "covey/storage/layout.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <unordered_set>
#include <vector>

namespace covey::storage {

namespace {

/// The row `hints/<shard>` (docs/internals/format/system-table.md).
struct shard_hint_totals {
  std::string encode() const {
    std::string result;
    core::byte_writer out{result};
    out.u8(2);
    for (auto x : {marks, ages.since_ms, ages.split_ms, ages.newest_ms,
                   ages.older, ages.newer})
      out.u64(x);
    for (const auto& [target, total] : targets)
      for (auto x : {target.high, target.low, total.rows, total.bytes})
        out.u64(x);
    return result;
  }

  uint64_t marks = 0;
  core::hint_ages ages;
  std::map<core::uuid, core::hint_total> targets;
};

/// Rows whose key is a name, the shard (u32), a fixed number of other bytes,
/// the group (u32) and the slot (u16). More may follow.
struct slot_row_kind {
  std::string_view name;
  size_t other_bytes;
};

constexpr slot_row_kind hint_rows{"hint/", 17};
constexpr slot_row_kind repair_rows{"repair/", 16};
constexpr slot_row_kind slot_row_kinds[]
  = {hint_rows, repair_rows, {"promise/", 1}, {"purged/", 1}, {"tree/", 1}};

bool has_prefix(std::string_view key, std::string_view prefix) {
  return key.substr(0, prefix.size()) == prefix;
}

class system_table_copier {
public:
  system_table_copier(row_source& from, row_writer& to, shard_counts shards)
    : from_(from), to_(to), shards_(shards), hints_(shards.after) {
    for (uint32_t shard = 0; shard < shards.before; ++shard) {
      // Without its state row, a shard starts a new incarnation.
      dropped_.insert({shard_state_row(shard), hint_totals_row(shard)});
      sequence_rows_.insert(sequence_row(shard));
      trees_rows_.insert(trees_row(shard));
    }
  }

  failure run() {
    auto error = from_.read(system_table, {}, {}, [this](auto key, auto value) {
      return copy_row(key, value);
    });
    for (uint32_t shard = 0; shard < shards_.after; ++shard) {
      if (error.empty())
        error = write_shard_rows(shard);
      if (error.empty())
        error = copy_forgotten_requests(shard);
    }
    return error;
  }

  uint64_t commits() const {
    return commits_;
  }

private:
  failure copy_row(std::string_view key, std::string_view value) {
    for (const auto& kind : slot_row_kinds)
      if (has_prefix(key, kind.name))
        return move_slot_row(kind, std::string{key}, value);
    if (sequence_rows_.count(key) != 0)
      commits_ += core::byte_reader{value}.u64();
    else if (trees_rows_.count(key) != 0)
      tree_formats_.emplace_back(value);
    else if (dropped_.count(key) == 0 && !has_prefix(key, "filter/")
             && !has_prefix(key, "forgotten/") && !has_prefix(key, "manifest/"))
      return to_.put(system_table, key, value);
    return {};
  }

  failure move_slot_row(const slot_row_kind& kind, std::string key,
                        std::string_view value) {
    core::byte_reader in{std::string_view{key}.substr(kind.name.size())};
    in.raw(sizeof(uint32_t) + kind.other_bytes + sizeof(uint32_t));
    auto slot = in.u16();
    if (!in.ok() || slot >= core::slot_count)
      return unknown_row(std::string{kind.name} + "...");
    auto shard = core::shard_of(slot, shards_.after);
    std::string number;
    core::byte_writer{number}.u32(shard);
    key.replace(kind.name.size(), number.size(), number);
    if (kind.name == hint_rows.name)
      return put_hint(hints_[shard], key, value);
    if (kind.name == repair_rows.name)
      ++hints_[shard].marks;
    return to_.put(system_table, key, value);
  }

  failure put_hint(shard_hint_totals& totals, std::string_view key,
                   std::string_view value) {
    core::byte_reader in{key.substr(hint_rows.name.size() + sizeof(uint32_t))};
    auto& total = totals.targets[core::uuid{in.u64(), in.u64()}];
    ++total.rows;
    total.bytes += key.size() + value.size();
    auto hint = core::decode_hint(value);
    // The shard replaces a corrupt hint with a repair mark.
    totals.ages.add(hint ? hint->since_ms : 1);
    if (!hint)
      return to_.put(system_table, key, value);
    // The new shard's sequence may reach the old version again, and a replay
    // would then remove a change that it has not read.
    hint->version = 0;
    return to_.put(system_table, key, core::encode(*hint));
  }

  failure write_shard_rows(uint32_t shard) {
    std::string sequence;
    core::byte_writer{sequence}.u64(shard == 0 ? commits_ : 0);
    auto error = to_.put(system_table, sequence_row(shard), sequence);
    if (error.empty())
      error
        = to_.put(system_table, hint_totals_row(shard), hints_[shard].encode());
    // Without this row, the shard rebuilds its trees from the records.
    auto trees_are_valid
      = tree_formats_.size() == shards_.before
        && std::equal(tree_formats_.begin() + 1, tree_formats_.end(),
                      tree_formats_.begin());
    if (error.empty() && trees_are_valid)
      error = to_.put(system_table, trees_row(shard), tree_formats_.front());
    return error;
  }

  /// Evicted requests do not name their slot, so a shard gets those of every
  /// old shard that had one of its slots, as one generation.
  failure copy_forgotten_requests(uint32_t shard) {
    // The rows of an even generation are numbered from 0.
    constexpr uint64_t generation = 2;
    auto old_shard = [this](uint32_t slot) {
      return core::shard_of(static_cast<uint16_t>(slot), shards_.before);
    };
    auto last = old_shard(core::first_slot_of(shard + 1, shards_.after) - 1);
    // Shards that were split from the same one have rows in common.
    std::unordered_set<std::string> seen;
    failure error;
    for (auto old = old_shard(core::first_slot_of(shard, shards_.after));
         old <= last && error.empty(); ++old)
      for (const auto& entries : read_forgotten_requests(old, error)) {
        auto place = static_cast<uint32_t>(seen.size());
        if (!error.empty() || !seen.insert(entries).second)
          continue;
        std::string row;
        core::byte_writer{row}.u64(generation);
        error
          = to_.put(system_table, forgotten_row(shard, place), row + entries);
      }
    return error;
  }

  /// The rows of the two newest generations, oldest first, without their
  /// generation numbers.
  std::vector<std::string> read_forgotten_requests(uint32_t shard,
                                                   failure& error) {
    std::multimap<uint64_t, std::string> rows;
    auto prefix = forgotten_prefix(shard);
    error = from_.read(system_table, prefix, end_of_prefix(prefix),
                       [&rows](std::string_view, std::string_view value) {
                         core::byte_reader in{value};
                         auto generation = in.u64();
                         rows.emplace(generation, in.raw(in.remaining()));
                         return failure{};
                       });
    std::vector<std::string> result;
    for (auto& [generation, entries] : rows)
      if (generation + 1 >= rows.rbegin()->first)
        result.push_back(std::move(entries));
    return result;
  }

  using key_set = std::set<std::string, std::less<>>;

  row_source& from_;
  row_writer& to_;
  shard_counts shards_;
  key_set dropped_;
  key_set sequence_rows_;
  key_set trees_rows_;
  uint64_t commits_ = 0;
  std::vector<std::string> tree_formats_;
  /// By new shard.
  std::vector<shard_hint_totals> hints_;
};

} // namespace

failure copy_system_table(row_source& from, row_writer& to, shard_counts shards,
                          uint64_t& commits) {
  system_table_copier copier{from, to, shards};
  auto error = copier.run();
  commits = copier.commits();
  return error;
}

} // namespace covey::storage
