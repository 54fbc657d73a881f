// The storage shard's pages of keys.

#include "covey/actors/storage/storage_shard.hpp"
#include "covey/core/requests/scan_page.hpp"
#include "covey/core/ring/slot.hpp"
#include "covey/storage/layout.hpp"

namespace covey {

using storage::status;

namespace {

/// Slots visited, and rows read, for one page at most.
constexpr uint32_t max_slots_per_page = 128;
constexpr uint32_t max_scanned_rows = 4096;
/// What a slot costs where nothing is found: a page of the store is read.
constexpr size_t bytes_per_slot = 32 << 10;

} // namespace

void storage_shard_state::scan(const asked& x, answer_groups& now) {
  const auto& op = x.op;
  if (!has_room(x, op.as<replica_scan>().max_bytes, now))
    return;
  auto group = keyspace_of(op)->group;
  replica_answer answer;
  answer.id = op.id;
  std::string rows;
  uint32_t slot = op.slot;
  std::string after = op.key;
  uint32_t read_rows = 0;
  auto result = status::ok;
  auto full = false;
  uint32_t n = 0;
  while (slot <= op.as<replica_scan>().last_slot && n < max_slots_per_page
         && !full
         && core::shard_of(static_cast<uint16_t>(slot), node->shards)
              == config.shard) {
    auto at = static_cast<uint16_t>(slot);
    if (trees_.is_empty(group, at)) {
      ++slot;
      after.clear();
      continue;
    }
    ++n;
    const auto& prefix = op.payload();
    auto resumes = !after.empty() && after >= prefix;
    auto from
      = storage::record_key(group, at, op.keyspace, resumes ? after : prefix);
    if (resumes)
      from.push_back('\0');
    auto to = op.keyspace == 0xffffffff
                ? storage::slot_begin(group, slot + 1)
                : storage::record_key(group, at, op.keyspace + 1, {});
    result = session->scan(
      table(), from, to, [&](std::string_view key, std::string_view value) {
        if (rows.size() >= op.as<replica_scan>().max_bytes
            || read_rows >= max_scanned_rows) {
          full = true;
          return false;
        }
        ++read_rows;
        storage::record_position position;
        storage::parse_record_key(key, position);
        if (position.key.substr(0, prefix.size()) != prefix)
          return false;
        core::append_row(rows, position.key, value);
        after.assign(position.key);
        return true;
      });
    if (result != status::ok)
      break;
    if (!full) {
      ++slot;
      after.clear();
    }
  }
  if (result != status::ok) {
    answer.code = errc::storage_failed;
  } else {
    answer.kind = answer_kind::page;
    answer.bytes = core::encode_page(slot, after, rows);
    answer.charge = {node->worker.answers, answer.bytes.size()};
  }
  read_bytes_ += rows.size() + n * bytes_per_slot;
  if (op.background) {
    node->cluster.moves.carried += answer.bytes.size();
    answer.asked = node->cluster.moves.asked;
    answer.slowed = node->cluster.moves.slowed;
  }
  now.add(x.from, std::move(answer));
}

uint64_t storage_shard_state::counter_of(core::incarnation inc) const {
  auto i = seen_of_others.find(inc);
  return i != seen_of_others.end() ? i->second : 0;
}

} // namespace covey
