#include "covey/client/archive/point_loader.hpp"

#include "covey/client/archive/point_chain.hpp"
#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/common/in_parallel.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/retries.hpp"
#include "covey/core/leaderless/records/record.hpp"

namespace covey::client {

namespace {

constexpr size_t max_pieces_in_flight = 32;
constexpr size_t max_waiting_piece_bytes = 4 << 20;

bool is_increment(const backup_chain& chain) {
  return chain.front().point.base != 0;
}

bool never_expires(const std::string& encoded) {
  auto record = core::decode_record(encoded);
  return record && !record->siblings.empty()
         && std::all_of(record->siblings.begin(), record->siblings.end(),
                        [](const core::sibling& x) {
                          return !x.tombstone && x.expires_at_ms == 0;
                        });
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
  in_parallel(
    pieces.size(), std::min(in_flight_, max_pieces_in_flight), [&](size_t i) {
      auto how = how_;
      how.request = kv_.new_request_id();
      auto outcome = with_retries([&] {
        return kv_.restore_part(pieces[i].key, pieces[i].record, how);
      });
      codes[i] = outcome.code;
      if (codes[i] != errc::bad_message && codes[i] != errc::value_too_large)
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

void point_loader::finish(record_loader& to) const {
  to.finish();
  if (was_interrupted() || to.counts().failures() != 0)
    throw tool_error{"some keys of keyspace " + how_.keyspace
                     + " were not applied"};
}

void point_loader::load(const backup_chain& chain, bool is_linearizable) {
  chain_reader rows{
    series_.store(), chain, {how_.keyspace, {}, is_increment(chain)}};
  record_loader to{kv_, how_,
                   is_linearizable ? import_mode::insert : import_mode::restore,
                   in_flight_};
  progress_line progress;
  for (backup_row row; !was_interrupted() && to.counts().failures() == 0
                       && rows.next_or_throw(row);) {
    lasting_keys_ += !is_linearizable && never_expires(row.record) ? 1 : 0;
    if (row.is_patch())
      add_piece(std::exchange(row, {}));
    else
      to.add(std::exchange(row, {}));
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
  record_loader to{kv_, how_, import_mode::insert, in_flight_};
  for (const auto& place : std::exchange(refused_, {})) {
    chain_reader parts{
      series_.store(), chain, {how_.keyspace, {place, place + '\0'}}};
    for (backup_row row; !was_interrupted() && parts.next_or_throw(row);)
      to.add(std::exchange(row, {}));
  }
  finish(to);
}

} // namespace covey::client
