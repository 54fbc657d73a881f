#include "covey/actors/coordinator/forward_path.hpp"

#include "covey/core/leaderless/caspaxos/update_level.hpp"
#include "covey/messages/burst.hpp"
#include "covey/messages/convert.hpp"

#include <algorithm>
#include <utility>

namespace covey {

next_step forward_path::start(pending_request& r, client_op& op) {
  ++cx_.node->worker.counters.forwards;
  auto& put = r.kind.emplace<forwarded_put>();
  put.op = std::make_unique<client_op>(std::move(op));
  auto is_replica = r.list.is_home(cx_.node->self);
  if (is_replica)
    put.sent |= core::only(*cx_.router.own_place(r.list));
  if (auto next = next_candidate(r, put.sent))
    return send_to(r, *next);
  if (cx_.router.expects_replica(r.list, cx_.now_us))
    return next_step::await_replicas;
  if (is_replica && cx_.node->disk.doubt.is_raised())
    cx_.responses.reject(
      r, errc::disk_lost,
      cx_.node->me().name
        + " may have lost data, and no other replica of the key is reachable; "
          "start the other replicas, so that they can repair it");
  else if (is_replica && cx_.node->disk.has_had_damage && !cx_.node->disk.full)
    cx_.responses.reject(r, errc::storage_failed,
                         "the key is in a damaged block on "
                           + cx_.node->me().name
                           + ", and no reachable replica has a good copy; "
                             "check `covey status`");
  else if (is_replica)
    cx_.responses.reject(r, errc::disk_full);
  else
    cx_.responses.reject(
      r, errc::unavailable,
      "no replica of the key is reachable; check `covey members`");
  return next_step::finish;
}

bool forward_path::must_await_response(const pending_request& r) const {
  const auto& put = r.as<forwarded_put>();
  return put.awaited != 0 && !cx_.may_repeat(r, *put.op);
}

next_step forward_path::hedge(pending_request& r) {
  if (must_await_response(r))
    return next_step::wait;
  auto next = next_candidate(r, r.as<forwarded_put>().sent);
  return next ? send_to(r, *next) : next_step::wait;
}

std::optional<uint8_t>
forward_path::next_candidate(const pending_request& r,
                             core::home_set& tried) const {
  for (auto i : cx_.router.rank(r.list)) {
    // At a LOCAL level, a remote coordinator would wait for the local replicas.
    auto remote = cx_.member(r, i).data_centre != cx_.planner.local_to(r);
    if (core::contains(tried, i) || (remote && core::is_local(r.level)))
      continue;
    tried |= core::only(i);
    return i;
  }
  // Each incarnation of a fallback would leave a total in a mergeable counter.
  if (r.keyspace->is_mergeable())
    return std::nullopt;
  // Fallbacks must not bypass a live replica that has refused the write.
  const auto& put = r.as<forwarded_put>();
  if (is_strict(put.op->as<client_write>(), *r.keyspace) || put.home_spoke)
    return std::nullopt;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (r.list[i] != cx_.node->self && cx_.router.takes_writes(r.list[i]))
      return std::nullopt;
  for (auto i = r.home_count(); i < r.list.size; ++i) {
    if (core::contains(tried, i) || !cx_.router.takes_writes(r.list[i]))
      continue;
    tried |= core::only(i);
    const auto& disk = cx_.node->disk;
    if (r.list[i] != cx_.node->self || (!disk.full && !disk.doubt.is_raised()))
      return i;
  }
  return std::nullopt;
}

uint64_t forward_path::start_limit_us(const pending_request& r) const {
  const auto& put = r.as<forwarded_put>();
  auto limit_us = put.op->as<client_write>().begin_by_us;
  if (auto tried = put.sent;
      !cx_.may_repeat(r, *put.op) || !next_candidate(r, tried))
    return limit_us;
  auto hedge_us = r.started_us + cx_.config.patience_us * (r.impatient + 1);
  return limit_us == 0 ? hedge_us : std::min(hedge_us, limit_us);
}

next_step forward_path::send_to(pending_request& r, uint8_t place) {
  auto& put = r.as<forwarded_put>();
  auto maybe_written = r.maybe_written || put.awaited != 0;
  if (r.list[place] == cx_.node->self) {
    r.maybe_written = maybe_written;
    r.kind = early_put{std::move(put.op)};
    return next_step::execute_as_fallback;
  }
  put.awaited |= core::only(place);
  auto& write = put.op->as<client_write>();
  write.repeated = maybe_written;
  write.parked = write.parked || place >= r.home_count();
  put.op->epoch = r.view->id();
  put.op->local = cx_.planner.local_to(r);
  auto message = to_wire(*put.op, *r.keyspace);
  message.set_begin_by_us(start_limit_us(r));
  cx_.send<replica_forward>(r, place, op_purpose::forward).request
    = message.SerializeAsString();
  return next_step::wait;
}

next_step forward_path::on_response(pending_request& r, const ticket& sent,
                                    const replica_answer& a) {
  auto& put = r.as<forwarded_put>();
  // From a candidate that has already failed, only a real reply matters.
  if (sent.purpose != op_purpose::forward
      || (!core::contains(put.awaited, sent.place)
          && a.kind != answer_kind::forwarded))
    return next_step::wait;
  put.awaited &= ~core::only(sent.place);
  client_answer result;
  wire::PutReply reply;
  if (a.kind == answer_kind::forwarded && parse(a.bytes.view(), reply)) {
    result = from_wire(reply);
    put.home_spoke = put.home_spoke || sent.place < r.home_count();
  } else {
    result.code = a.code == errc::none ? errc::connection_lost : a.code;
    // With these errors the link has sent nothing.
    result.maybe_written = a.code != errc::unavailable
                           && a.code != errc::overloaded
                           && a.code != errc::deadline_expired;
  }
  auto missed_start
    = result.code == errc::deadline_expired && cx_.now_us < r.deadline_us;
  auto may_retry = is_retryable(result.code) || result.code == errc::clock_skew
                   || missed_start;
  if (result.maybe_written && !cx_.may_repeat(r, *put.op))
    may_retry = false;
  // A coordinator that has missed the quorum has already tried all replicas.
  if (may_retry && result.code != errc::quorum_not_met) {
    r.maybe_written = r.maybe_written || result.maybe_written;
    // The request id makes a retry on another node safe.
    if (auto next = next_candidate(r, put.sent))
      return send_to(r, *next);
    if (put.awaited != 0)
      return next_step::wait;
    // A peer with an older epoch would have waited, so this node is behind.
    if (result.code == errc::not_owner || result.code == errc::stale_epoch) {
      ++cx_.node->cluster.epochs_missed;
      return next_step::await_epoch;
    }
    if (r.maybe_written && !result.maybe_written)
      result.code = errc::quorum_not_met;
  }
  // Another candidate may have executed the write, or may still do so.
  if (result.code != errc::none)
    result.maybe_written
      = result.maybe_written || r.maybe_written || put.awaited != 0;
  cx_.respond(r, std::move(result));
  return next_step::finish;
}

} // namespace covey
