#include "covey/actors/coordinator/prior_reader.hpp"

#include "covey/actors/coordinator/read_results.hpp"
#include "covey/core/leaderless/mergeable/merge_form.hpp"

#include <utility>

namespace covey {

core::merge_form form_of(const client_op& op) {
  using form = core::merge_form;
  if (const auto* restore = op.find<client_restore>())
    return restore->revives ? form::revive : form::restore;
  if (const auto* mutation = op.find<client_mutate>())
    return mutation->is_batch ? form::batch : form::command;
  return op.as<client_put>().tombstone ? form::remove : form::put;
}

std::optional<next_step> prior_reader::start(pending_request& r, client_op& op,
                                             const core::requirement& need) {
  core::replica_poll progress{need, cx_.router.rank(r.list)};
  // The shard reads its own record when it writes.
  progress.answered(*cx_.router.own_place(r.list));
  auto possible = progress.is_possible();
  auto first = progress.ask();
  r.kind = reading_put{
    std::make_unique<client_op>(std::move(op)), std::move(progress), first, {}};
  if (possible) {
    read_from(r, first);
    return proceed(r);
  }
  if (cx_.router.expects_replica(r.list, cx_.now_us))
    return next_step::await_replicas;
  auto reachable
    = core::first_homes(r.home_count()) & ~cx_.router.unreachable(r.list);
  cx_.responses.reject(r, errc::unavailable,
                       cx_.planner.explain(r, need, reachable, "reachable"));
  return next_step::finish;
}

std::optional<next_step> prior_reader::on_response(pending_request& r,
                                                   const ticket& sent,
                                                   replica_answer& a) {
  auto& put = r.as<reading_put>();
  if (sent.purpose != op_purpose::prior_read
      || !put.progress.awaits(sent.place))
    return next_step::wait;
  if (a.kind != answer_kind::record) {
    put.progress.failed(sent.place);
    return proceed(r);
  }
  record_latency(r, sent.place);
  put.progress.answered(sent.place);
  r.held.absorb(std::move(a.charge));
  if (!a.bytes.empty())
    put.records.push_back(a.bytes.str());
  return proceed(r);
}

std::optional<next_step> prior_reader::proceed(pending_request& r) {
  auto& progress = r.as<reading_put>().progress;
  if (progress.is_met())
    return std::nullopt;
  if (!progress.is_possible())
    return fail(r, read_error_code(r, errc::unavailable));
  read_from(r, progress.ask());
  return next_step::wait;
}

next_step prior_reader::hedge(pending_request& r) {
  auto& put = r.as<reading_put>();
  // The silent replicas have taken at least this long.
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (put.progress.awaits(i))
      record_latency(r, i);
  read_from(r, put.progress.hedge());
  return next_step::wait;
}

void prior_reader::record_latency(const pending_request& r, uint8_t replica) {
  // Only the first reads were sent at the start of the request.
  if (core::contains(r.as<reading_put>().asked_first, replica))
    cx_.router.latencies().add_read(r.list[replica], cx_.elapsed_us(r));
}

next_step prior_reader::fail(const pending_request& r, errc code) {
  const auto& progress = r.as<reading_put>().progress;
  auto error = cx_.quorum_error(r, code, progress.need(), progress.answers());
  error.maybe_written = r.maybe_written;
  cx_.respond(r, std::move(error));
  return next_step::finish;
}

void prior_reader::read_from(const pending_request& r,
                             core::home_set replicas) {
  for (auto i : core::places_in(replicas))
    cx_.send<replica_read>(r, i, op_purpose::prior_read);
}

} // namespace covey
