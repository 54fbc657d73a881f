#include "covey/client/archive/point_loader.hpp"

#include "covey/client/archive/point_chain.hpp"
#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/backup/record_scan.hpp"
#include "covey/client/common/in_parallel.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/retries.hpp"
#include "covey/core/leaderless/mergeable/standby_record.hpp"

namespace covey::client {

namespace {

constexpr size_t max_pieces_in_flight = 32;
constexpr size_t max_waiting_piece_bytes = 4 << 20;
/// The standby's keys are compared with a chain in batches of this size.
constexpr size_t max_listed_key_bytes = 32 << 20;
constexpr size_t listed_key_overhead = 96;

bool is_increment(const backup_chain& chain) {
  return chain.front().point.base != 0;
}

} // namespace

void point_loader::check(const backup_chain& chain) const {
  chain_reader rows{
    series_.store(), chain, {how_.keyspace, {}, is_increment(chain)}};
  uint64_t keys = 0;
  for (backup_row row; rows.next_or_throw(row);
       keys += row.begins_key() ? 1 : 0)
    if (was_interrupted())
      throw tool_error{"interrupted"};
  if (auto counted = chain.back().keyspaces.front().keys;
      !is_increment(chain) && keys != counted)
    throw tool_error{chain.back().id + " has " + std::to_string(keys)
                       + " keys instead of " + std::to_string(counted),
                     tool_error::kind::damaged};
}

void point_loader::send_pieces() {
  auto pieces = std::exchange(pieces_, {});
  piece_bytes_ = 0;
  std::vector<errc> codes(pieces.size());
  in_parallel(pieces.size(), std::min(to_.in_flight, max_pieces_in_flight),
              [&](size_t i) {
                auto how = how_;
                how.request = kv_.new_request_id();
                auto outcome = with_retries([&] {
                  return kv_.restore_part(pieces[i].key, pieces[i].record, how);
                });
                codes[i] = outcome.code;
                if (codes[i] != errc::bad_message
                    && codes[i] != errc::value_too_large)
                  checked(outcome);
              });
  for (size_t i = 0; i < pieces.size(); ++i)
    if (codes[i] != errc::none)
      refused_.insert(place_of(pieces[i].slot, pieces[i].key));
}

void point_loader::add_piece(backup_row row) {
  if (!row.begins_key() || piece_bytes_ > max_waiting_piece_bytes)
    send_pieces();
  if (refused_.count(place_of(row.slot, row.key)) != 0)
    return;
  piece_bytes_ += row.key.size() + row.record.size();
  pieces_.push_back(std::move(row));
}

record_loader point_loader::open() const {
  return {kv_, how_,
          is_linearizable(to_.settings) ? import_mode::insert
                                        : import_mode::restore,
          to_.in_flight};
}

void point_loader::add(backup_row row, record_loader& to) const {
  if (to_.generation_ms != 0) {
    auto saved
      = row.record.empty() ? core::record{} : core::decode_record(row.record);
    if (!saved)
      throw tool_error{"a point of keyspace " + how_.keyspace
                         + " has an invalid record",
                       tool_error::kind::damaged};
    std::string bytes;
    core::encode(core::standby_record(*saved, to_.generation_ms), bytes);
    row.record = std::move(bytes);
  }
  to.add(std::move(row));
}

void point_loader::finish(record_loader& to) const {
  to.finish();
  if (was_interrupted() || to.counts().failures() != 0)
    throw tool_error{"some keys of keyspace " + how_.keyspace
                     + " were not applied"};
}

void point_loader::remove_unless_saved(std::set<std::string> places,
                                       const backup_chain& chain,
                                       record_loader& to) const {
  if (places.empty())
    return;
  chain_reader rows{
    series_.store(),
    chain,
    {how_.keyspace, {*places.begin(), *places.rbegin() + '\0'}}};
  for (backup_row row; rows.next_or_throw(row);) {
    if (was_interrupted())
      throw tool_error{"interrupted"};
    places.erase(place_of(row.slot, row.key));
  }
  for (const auto& place : places)
    if (!was_interrupted() && to.counts().failures() == 0)
      add(row_at(place), to);
}

void point_loader::remove_surplus_keys(const backup_chain& chain) {
  auto to = open();
  // The standby may have other hash tags, and thus another order of keys.
  auto saved_slots = slot_rule_of(chain.back().keyspaces.front().settings);
  record_scan pages{kv_, {how_, slot_rule_of(to_.settings)}, was_interrupted};
  std::set<std::string> places;
  size_t bytes = 0;
  for (std::vector<backup_row> rows; !was_interrupted() && pages.next(rows);)
    for (const auto& row : rows) {
      if (!row.begins_key())
        continue;
      // This comes first, because the scan may still need the row's key.
      if (bytes > max_listed_key_bytes) {
        remove_unless_saved(std::exchange(places, {}), chain, to);
        bytes = 0;
      }
      places.insert(place_of(slot_by_rule(saved_slots, row.key), row.key));
      bytes += row.key.size() + listed_key_overhead;
    }
  checked(pages.error());
  remove_unless_saved(std::move(places), chain, to);
  finish(to);
}

void point_loader::load(const backup_chain& chain) {
  chain_reader rows{
    series_.store(), chain, {how_.keyspace, {}, is_increment(chain)}};
  auto to = open();
  progress_line progress;
  for (backup_row row; !was_interrupted() && to.counts().failures() == 0
                       && rows.next_or_throw(row);) {
    if (row.is_patch())
      add_piece(std::exchange(row, {}));
    else
      add(std::exchange(row, {}), to);
    if (progress.is_due())
      progress.show(how_.keyspace + ": "
                    + std::to_string(to.counts().acknowledged)
                    + " keys applied");
  }
  send_pieces();
  finish(to);
}

void point_loader::replace_refused_keys(uint64_t number) {
  auto chain = restorable_chain(series_, number);
  auto to = open();
  for (const auto& place : std::exchange(refused_, {})) {
    chain_reader parts{
      series_.store(), chain, {how_.keyspace, {place, place + '\0'}}};
    for (backup_row row; !was_interrupted() && parts.next_or_throw(row);)
      to.add(std::exchange(row, {}));
  }
  finish(to);
}

} // namespace covey::client
