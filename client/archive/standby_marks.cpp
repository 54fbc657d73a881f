#include "covey/client/archive/standby_marks.hpp"

#include "covey/client/common/retries.hpp"
#include "covey/core/base/parsing.hpp"
#include "covey/messages/backup_update.hpp"

namespace covey::client {

standby_position parse_position(std::string_view text) {
  auto number = [&text] {
    return core::to_number<uint64_t>(core::take_word(text)).value_or(0);
  };
  standby_position result{number(), number(), core::take_word(text) != "whole",
                          number(), number()};
  // The random number of `standby_marks::write`.
  number();
  result.generation_ms = number();
  return result;
}

standby_marks::mark_reply
standby_marks::ask(uint32_t slot, const core::mark_request& request) {
  struct reply {
    errc code;
    wire::ScanReply content;
  };
  wire::ScanRequest query;
  query.set_slot(slot);
  auto& encoded = *query.mutable_mark();
  encoded.set_writes(request.writes);
  encoded.set_standby(request.token);
  encoded.set_expected(request.expected);
  encoded.set_next(request.next);
  auto send = [&] {
    auto promise = std::make_shared<std::promise<wire::ScanReply>>();
    feed_queries::send(kv_, query, how_, [promise](wire::ScanReply&& x) {
      promise->set_value(std::move(x));
    });
    auto content = promise->get_future().get();
    return reply{static_cast<errc>(content.code()), content};
  };
  // The keyspace may have just been created or emptied.
  auto page
    = checked_reply(with_retries(send,
                                 [](errc code) {
                                   return is_transient(code)
                                          || code == errc::unknown_keyspace;
                                 })
                      .content)
        .feed();
  if (page.first_slot() != slot || page.end_slot() == slot)
    throw tool_error{"the partitions of keyspace " + how_.keyspace
                     + " are changing"};
  return {page.mark(), page.keys(), page.end_slot()};
}

std::string standby_marks::leaderless_mark() const {
  auto status = checked_reply(kv_.describe(how_));
  const auto& marks = status.backup().standby_marks();
  auto i = marks.find(how_.keyspace);
  return i != marks.end() ? i->second : std::string{};
}

void standby_marks::set_leaderless_mark(const std::string& text) const {
  mark_update update;
  update.marks[how_.keyspace] = text;
  checked_reply(kv_.status(how_, encode_backup_update({std::move(update)})));
}

standby_marks::state standby_marks::read() {
  state result;
  seen_.clear();
  if (is_linearizable_) {
    result.keys = 0;
    for (uint32_t slot = 0;
         slot < core::slot_count && seen_.count(slot) == 0;) {
      auto reply = ask(slot, {});
      seen_[std::exchange(slot, reply.end_slot)] = reply.mark;
      *result.keys += reply.keys;
    }
  } else {
    seen_[0] = leaderless_mark();
  }
  // A partition that a split has added has no mark until the next point.
  for (const auto& [slot, mark] : seen_) {
    if (mark.empty())
      continue;
    auto x = parse_position(mark);
    auto& earliest
      = result.position ? *result.position : result.position.emplace(x);
    x.is_partial = earliest.is_partial
      = x.is_partial || earliest.is_partial || x.number != earliest.number;
    if (x.number < earliest.number)
      earliest = x;
  }
  return result;
}

void standby_marks::write(const std::optional<standby_position>& x,
                          uint32_t token) {
  core::mark_request request;
  request.writes = true;
  request.token = token;
  // The random number tells this attempt from one that a disk has brought back.
  if (x)
    request.next = std::to_string(x->number) + ' ' + std::to_string(x->time_ms)
                   + (x->is_partial ? " partial " : " whole ")
                   + std::to_string(x->cluster_id) + ' '
                   + std::to_string(x->lasting_keys) + ' '
                   + std::to_string(kv_.new_request_id().low) + ' '
                   + std::to_string(x->generation_ms);
  auto require = [this](bool is_unchanged) {
    if (!is_unchanged)
      throw tool_error{"keyspace " + how_.keyspace
                       + " has lost data while a point was being applied"};
  };
  auto old = std::exchange(seen_, {});
  if (!is_linearizable_) {
    require(leaderless_mark() == old[0]);
    set_leaderless_mark(seen_[0] = request.next);
    return;
  }
  for (uint32_t slot = 0; slot < core::slot_count && seen_.count(slot) == 0;) {
    request.expected = old[slot];
    auto reply = ask(slot, request);
    require(reply.mark == request.next);
    seen_[std::exchange(slot, reply.end_slot)] = reply.mark;
  }
}

} // namespace covey::client
