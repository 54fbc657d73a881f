#include "covey/core/consensus/row_sweeper.hpp"

#include <utility>

namespace covey::core {

namespace {

/// Reading a key's row reads its value, too.
constexpr size_t max_swept_bytes = 8 << 20;

} // namespace

bool row_sweeper::has_work(uint64_t now_ms, bool may_expire) const {
  const auto& notes = rows_.notes();
  return notes.has_garbage || (may_expire && notes.next_expiry_ms <= now_ms);
}

size_t row_sweeper::expire(database& db, size_t budget) {
  auto generation = db.totals().generation;
  std::vector<std::pair<uint64_t, std::string>> due;
  auto next_ms = UINT64_MAX;
  db.scan_rows(row_key::expiry(generation, db.notes().next_expiry_ms, {}),
               row_key::expiry(generation, UINT64_MAX, {}),
               [&](std::string_view row, std::string_view) {
                 byte_reader in{row.substr(row_key::kind_prefix_bytes)};
                 auto at_ms = in.u64();
                 if (at_ms > db.context().now_ms || due.size() >= budget)
                   next_ms = at_ms;
                 else
                   due.emplace_back(at_ms, in.raw(in.remaining()));
                 return next_ms == UINT64_MAX;
               });
  size_t count = 0;
  for (; count < due.size() && db.bytes_read() < max_swept_bytes; ++count)
    db.find(due[count].second);
  if (db.status() == operation_status::ok)
    db.notes().next_expiry_ms = count < due.size() ? due[count].first : next_ms;
  return count;
}

size_t row_sweeper::collect(size_t budget) {
  auto& reader = rows_.reader();
  const std::string list{row_key::garbage};
  // A pin may still read the data that became garbage after it was taken.
  auto wanted = rows_.pins().empty() ? list : list + std::string{row_key::undo};
  if (prefix_.empty())
    reader.scan(wanted, prefix_end(wanted),
                [&](std::string_view key, std::string_view) {
                  prefix_ = cursor_ = key.substr(list.size());
                  return false;
                });
  if (prefix_.empty()) {
    rows_.notes().has_garbage = false;
    return 0;
  }
  std::vector<std::string> doomed;
  reader.scan(cursor_, prefix_end(prefix_),
              [&](std::string_view key, std::string_view) {
                doomed.emplace_back(key);
                return doomed.size() < budget;
              });
  if (doomed.size() < budget)
    doomed.push_back(list + std::exchange(prefix_, {}));
  else
    cursor_ = doomed.back();
  for (auto& key : doomed)
    rows_.put(key, std::nullopt);
  return doomed.size();
}

size_t row_sweeper::sweep(const execution_context& context, size_t budget) {
  size_t count = 0;
  if (context.may_expire && rows_.notes().next_expiry_ms <= context.now_ms) {
    // Keys that a node with a higher limit has stored must expire, too.
    auto unlimited = context;
    unlimited.limits.key_bytes = SIZE_MAX;
    rows_.atomically(unlimited, [&](database& db) {
      count = expire(db, budget);
    });
  }
  // Garbage gets a share even while many keys expire.
  auto limit = std::max(budget, count + budget / 4);
  while (count < limit && rows_.notes().has_garbage)
    count += collect(limit - count);
  return count;
}

} // namespace covey::core
