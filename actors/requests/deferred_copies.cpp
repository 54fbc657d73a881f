#include "covey/actors/requests/deferred_copies.hpp"

#include "covey/core/requests/deferral.hpp"

#include <utility>

namespace covey {

core::home_set defer_copies(path_context& cx, pending_request& r,
                            core::home_set replicas) {
  // A larger record fills a message by itself.
  constexpr size_t max_record_bytes = 4 << 10;
  auto& put = r.as<pending_put>();
  auto record = put.record();
  if (cx.node->worker.counters.inflight < cx.config.busy_requests
      || cx.config.defer_us == 0 || record.size() > max_record_bytes
      || put.progress.failures() != 0 || put.progress.answered()
      || r.list.moves() || !cx.router.one_data_centre())
    return replicas;
  core::write_latencies latency_us{};
  for (uint8_t i = 0; i < r.home_count(); ++i)
    latency_us[i] = cx.router.latencies().write_mean_us(r.list[i]);
  put.deferred
    = replicas
      & core::deferrable_replicas(put.progress.need(), cx.router.rank(r.list),
                                  latency_us, 2 * cx.config.defer_us);
  put.deferred_us = cx.now_us;
  for (uint8_t i = 0; i < r.home_count(); ++i) {
    if (!core::contains(put.deferred, i))
      continue;
    replica_write write;
    write.record = record;
    cx.router.defer(r.list[i],
                    r.operation(i, op_purpose::request, std::move(write)),
                    cx.now_us);
  }
  return replicas & ~put.deferred;
}

void release_copies(path_context& cx, const pending_request& r) {
  const auto& put = r.as<pending_put>();
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (core::contains(put.deferred, i))
      cx.router.release(r.list[i], put.deferred_us);
}

void record_write_latency(path_context& cx, const pending_request& r,
                          uint8_t place) {
  const auto& put = r.as<pending_put>();
  auto measured = core::only(place);
  // A deferred copy says nothing about its own replica. It shows that those it
  // has overtaken are slow, which a frozen replica would never show itself.
  if (core::contains(put.deferred, place))
    measured = put.progress.unsettled() & ~put.deferred;
  for (uint8_t i = 0; i < r.home_count(); ++i)
    if (core::contains(measured, i))
      cx.router.latencies().add_write(r.list[i], cx.elapsed_us(r));
}

} // namespace covey
