#include "covey/actors/storage/promise_table.hpp"

#include "covey/actors/storage/system_rows.hpp"
#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"

namespace covey {

using storage::status;

bool promise_table::load(storage::session& session, uint32_t shard) {
  prefix_ = storage::promise_prefix(shard);
  return visit_prefix(
    session, prefix_, [this](std::string_view row, std::string_view value) {
      core::byte_reader in{value};
      entries_[std::string{row.substr(prefix_.size())}].current
        = {in.u64(), {in.u64(), in.u64()}};
    });
}

bool promise_table::has_room(const std::string& key) const {
  return entries_.size() < capacity || entries_.count(key) > 0;
}

promise_table::entry promise_table::replace(const std::string& key,
                                            const entry& next) {
  auto i = entries_.try_emplace(key).first;
  auto before = std::exchange(i->second, next);
  if (next.current.ballot == 0)
    entries_.erase(i);
  return before;
}

status promise_table::write(storage::session& session, const std::string& key,
                            const entry& next) {
  undo_.emplace_back(key, replace(key, next));
  if (next.current.ballot == 0)
    return session.remove(storage::system_table, prefix_ + key);
  std::string value;
  core::byte_writer out{value};
  out.u64(next.current.ballot);
  out.u64(next.current.observed.inc);
  out.u64(next.current.observed.counter);
  return session.put(storage::system_table, prefix_ + key, value);
}

status promise_table::add(storage::session& session, const std::string& key,
                          const core::promise& next, uint64_t round) {
  auto open = find(key);
  COVEY_CHECK(next.ballot > open.ballot);
  return write(session, key, {next, open, round});
}

status promise_table::release(storage::session& session, const std::string& key,
                              uint64_t round) {
  auto i = entries_.find(key);
  // Round 0 marks a promise whose predecessor is unknown.
  if (round == 0 || i == entries_.end() || i->second.round != round)
    return status::not_found;
  COVEY_CHECK(i->second.previous.ballot < i->second.current.ballot);
  return write(session, key, {i->second.previous, {}, 0});
}

status promise_table::fulfil(storage::session& session, const std::string& key,
                             uint64_t accepted_ballot) {
  auto promised = accepted_ballot != 0 ? find(key).ballot : 0;
  if (promised == 0 || promised > accepted_ballot)
    return status::ok;
  return write(session, key, {});
}

void promise_table::committed() {
  undo_.clear();
}

void promise_table::rolled_back() {
  for (; !undo_.empty(); undo_.pop_back())
    replace(undo_.back().first, undo_.back().second);
}

void promise_table::sweep(
  shard_transaction& transaction,
  const std::function<bool(const std::string&, uint64_t)>& is_obsolete) {
  // Memory and disk agree between transactions.
  COVEY_CHECK(undo_.empty());
  constexpr size_t checked_per_sweep = 64;
  std::vector<std::string> obsolete;
  auto i = entries_.lower_bound(swept_to_);
  for (size_t n = 0; n < checked_per_sweep && i != entries_.end(); ++n, ++i)
    if (is_obsolete(i->first, i->second.current.ballot))
      obsolete.push_back(i->first);
  swept_to_ = i != entries_.end() ? i->first : std::string{};
  if (obsolete.empty())
    return;
  transaction.run([&] {
    for (const auto& key : obsolete)
      if (auto result = write(transaction.session(), key, {});
          result != status::ok)
        return result;
    return status::ok;
  });
}

} // namespace covey
