#include "covey/client/archive/standby_keyspace.hpp"

#include "covey/client/archive/keyspace_copy.hpp"
#include "covey/client/archive/progress_line.hpp"
#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/command/report.hpp"
#include "covey/client/import/record_loader.hpp"
#include "covey/core/base/parsing.hpp"

namespace covey::client {

namespace {

std::string position_text(uint64_t number, uint64_t time_ms) {
  return std::to_string(number) + ' ' + time_text(time_ms);
}

} // namespace

standby_keyspace::standby_keyspace(const options& opts, client& kv,
                                   backup_location& location,
                                   const wire::KeyspaceStatus& here)
  : opts_(opts), kv_(kv),
    how_(with_long_timeout(backup_requests(opts, here.name()))),
    series_(location, here.name()), settings_(here),
    applied_(note_of(here.standby()).read()) {
  how_.standby
    = static_cast<uint32_t>(kv.new_request_id().high % promotion_flag)
      | promotion_flag >> (opts.archive.promotes ? 0 : 1);
  try {
    note_of(token()).write(applied_);
  } catch (const backup_error&) {
    // A full bucket must not prevent a promotion.
    if (!opts.archive.promotes)
      throw;
  }
  checked_reply(kv_.change_keyspace(request_with(token()), how_));
  note_of(here.standby()).remove();
}

restore_note standby_keyspace::note_of(uint32_t token) const {
  return {series_.store(),
          "standbys/" + how_.keyspace + '-' + std::to_string(token)};
}

wire::KeyspaceRequest standby_keyspace::request_with(uint32_t token) const {
  wire::KeyspaceRequest result;
  result.set_name(how_.keyspace);
  result.set_alter(true);
  result.set_standby(token);
  return result;
}

backup_chain
standby_keyspace::changes_up_to(const backup_manifest& newest) const {
  auto number
    = core::to_number<uint64_t>(applied_.substr(0, applied_.find(' ')))
        .value_or(0);
  // The other policies merge a restored key instead of replacing it.
  if (!is_linearizable(settings_) || number < newest.point.origin
      || number >= newest.point.number)
    return {};
  try {
    auto result = series_.chain(newest.point.number, number);
    const auto& first = result.front().point;
    return position_text(first.base, first.base_ms) == applied_
             ? result
             : backup_chain{};
  } catch (const backup_error& error) {
    if (!error.is_data_loss())
      throw;
    return {};
  }
}

void standby_keyspace::apply(const backup_chain& chain) const {
  chain_reader rows{
    series_.store(), chain, {how_.keyspace, {}, chain.front().point.base != 0}};
  record_loader to{kv_, how_,
                   is_linearizable(settings_) ? import_mode::insert
                                              : import_mode::restore,
                   opts_.in_flight};
  progress_line progress;
  for (backup_row row; !was_interrupted() && to.counts().failures() == 0
                       && rows.next_or_throw(row);) {
    to.add(std::move(row));
    if (progress.is_due())
      progress.show(how_.keyspace + ": "
                    + std::to_string(to.counts().acknowledged)
                    + " keys applied");
  }
  to.finish();
  if (was_interrupted() || to.counts().failures() != 0)
    throw backup_error{"some keys of keyspace " + how_.keyspace
                       + " were not applied"};
}

uint64_t standby_keyspace::catch_up() {
  auto number = series_.newest();
  if (number == 0)
    throw backup_error{"keyspace " + how_.keyspace + " has no point yet"};
  auto newest = series_.read(number);
  auto position = position_text(number, newest.time_ms);
  if (position == applied_)
    return newest.time_ms;
  auto chain = changes_up_to(newest);
  if (chain.empty()) {
    chain = series_.chain(number);
    // The standby keeps its data unless the replacement can be read.
    if (!applied_.empty() || settings_.standby() != 0) {
      chain_reader rows{series_.store(), chain, {how_.keyspace}};
      for (backup_row row; rows.next_or_throw(row);)
        if (was_interrupted())
          throw backup_error{"interrupted"};
      series_.store().remove(note_of(token()).name());
      applied_.clear();
    }
    auto request = request_with(token());
    request.set_empty(true);
    checked_reply(kv_.change_keyspace(request, how_));
  }
  apply(chain);
  applied_ = position;
  if (!opts_.archive.promotes) {
    note_of(token()).write(applied_);
    print(opts_.json
            ? json_text({{"keyspace", how_.keyspace},
                         {"point", number},
                         {"time", time_text(newest.time_ms)}})
                + '\n'
            : time_text(newest.time_ms) + ' ' + how_.keyspace + ": applied\n");
  }
  return newest.time_ms;
}

void standby_keyspace::promote() const {
  checked_reply(kv_.change_keyspace(request_with(0), how_));
  note_of(token()).remove();
}

void standby_keyspace::remove() const {
  auto request = request_with(token());
  request.set_empty(true);
  request.set_remove(true);
  checked_reply(kv_.change_keyspace(request, how_));
  note_of(token()).remove();
}

} // namespace covey::client
