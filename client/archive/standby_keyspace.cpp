#include "covey/client/archive/standby_keyspace.hpp"

#include "covey/client/archive/keyspace_copy.hpp"
#include "covey/client/archive/progress_line.hpp"
#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/common/report.hpp"
#include "covey/client/common/warnings.hpp"
#include "covey/client/import/record_loader.hpp"
#include "covey/core/base/parsing.hpp"

namespace covey::client {

namespace {

/// The other polls only look for the next number, which may have expired.
constexpr uint32_t polls_per_listing = 12;

} // namespace

standby_keyspace::standby_keyspace(const restore_arguments& opts, client& kv,
                                   backup_location& location,
                                   const wire::KeyspaceStatus& here,
                                   uint32_t token)
  : opts_(opts), kv_(kv),
    how_(with_long_timeout(backup_requests(opts, here.name()))),
    series_(location, here.name()), settings_(here) {
  how_.standby = token;
}

void standby_keyspace::claim(const wire::KeyspaceStatus& saved) {
  auto old = note_of(settings_.standby());
  auto load_position = [&] {
    auto line = old.read();
    std::string_view rest = line;
    number_ = core::to_number<uint64_t>(core::take_word(rest)).value_or(0);
    time_ms_ = core::to_number<uint64_t>(core::take_word(rest)).value_or(0);
    return core::take_word(rest) == "whole";
  };
  load_position();
  save_position();
  auto request = request_with(token());
  // This saves the promotion one change for each keyspace.
  if (opts_.promotes && saved.has_feed())
    *request.mutable_feed() = saved.feed();
  send(request);
  // The earlier follower may have gone on until now.
  is_partial_ = !load_position();
  save_position();
  old.remove();
}

void standby_keyspace::save_position() const {
  try {
    note_of(token()).write(std::to_string(number_) + ' '
                           + std::to_string(time_ms_)
                           + (is_partial_ ? " partial" : " whole"));
  } catch (const backup_error&) {
    // A full bucket or a read-only key must not prevent a promotion.
    if (!opts_.promotes)
      throw;
    note_of(token()).remove();
  }
}

void standby_keyspace::send(const wire::KeyspaceRequest& request) const {
  // An earlier follower may have begun to empty the keyspace, which refuses
  // changes for a moment.
  retry_schedule retries{std::chrono::seconds{10}};
  auto reply = kv_.change_keyspace(request, how_);
  auto may_retry = [&request](errc code) {
    return asks_to_back_off(code)
           || (code == errc::change_refused && !request.empty());
  };
  while (may_retry(static_cast<errc>(reply.code())) && retries.pause())
    reply = kv_.change_keyspace(request, how_);
  checked_reply(reply);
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
  // The other policies merge a restored key instead of replacing it.
  if (!is_linearizable(settings_) || number_ < newest.point.origin
      || number_ >= newest.point.number)
    return {};
  try {
    auto result = series_.chain(newest.point.number, number_);
    return result.front().point.base_ms == time_ms_ ? result : backup_chain{};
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
    to.add(std::exchange(row, {}));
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

void standby_keyspace::advance() {
  if (polls_++ % polls_per_listing != 0 && !is_partial_
      && !series_.find(number_ + 1, point_form::original))
    return;
  auto number = series_.newest();
  if (number == 0)
    throw backup_error{"keyspace " + how_.keyspace + " has no point yet"};
  auto newest = series_.read(number);
  if (number == number_ && newest.time_ms == time_ms_ && !is_partial_)
    return;
  auto chain = changes_up_to(newest);
  auto reloads = chain.empty();
  if (reloads)
    chain = series_.chain(number);
  // The standby keeps its point unless the next one can be read to its end.
  if (number_ != 0 || settings_.standby() != 0) {
    chain_reader rows{series_.store(), chain, {how_.keyspace}};
    for (backup_row row; rows.next_or_throw(row);)
      if (was_interrupted())
        throw backup_error{"interrupted"};
  }
  number_ = reloads ? 0 : number_;
  is_partial_ = true;
  save_position();
  if (reloads) {
    auto request = request_with(token());
    request.set_empty(true);
    send(request);
  }
  apply(chain);
  number_ = number;
  time_ms_ = newest.time_ms;
  is_partial_ = false;
  save_position();
  if (!opts_.promotes)
    print((opts_.json ? json_text({{"keyspace", how_.keyspace},
                                   {"point", number},
                                   {"time", time_text(time_ms_)}})
                      : time_text(time_ms_) + ' ' + how_.keyspace + ": applied")
          + '\n');
}

uint64_t standby_keyspace::catch_up() {
  try {
    advance();
  } catch (const backup_error& error) {
    polls_ = 0;
    if (!error.is_data_loss() || is_partial_ || !opts_.promotes)
      throw;
    if (!opts_.choice.skips_damage)
      throw backup_error{error.what()
                         + ("; --skip-damaged keeps the standby's point of "
                            + time_text(time_ms_))};
    print_warning("restore", error.what());
  }
  return time_ms_;
}

void standby_keyspace::promote() const {
  send(request_with(0));
  note_of(token()).remove();
}

void standby_keyspace::remove() const {
  auto request = request_with(token());
  request.set_empty(true);
  request.set_remove(true);
  send(request);
  note_of(token()).remove();
}

} // namespace covey::client
