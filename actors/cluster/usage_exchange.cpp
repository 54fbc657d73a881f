#include "covey/actors/cluster/usage_exchange.hpp"

#include "covey/actors/node/keyspace_meters.hpp"

#include <set>
#include <utility>

namespace covey {

namespace {

/// Since the last call.
core::table_rate measure_rate(usage_meter& x, uint64_t elapsed_ms) {
  uint64_t requests = 0;
  for (const auto& counter : x.requests)
    requests += counter.value;
  uint64_t rejections = x.rate_rejections;
  auto admitted = requests - std::exchange(x.reported_requests, requests);
  // The exchange fails only if a new trim has started the time again.
  uint64_t alert_ms = x.trim_alert_ms;
  x.trim_alert_ms.compare_exchange_strong(
    alert_ms, alert_ms - std::min(alert_ms, elapsed_ms));
  return {(admitted * 1000 + elapsed_ms / 2) / elapsed_ms,
          std::exchange(x.reported_rate_rejections, rejections) != rejections,
          0, alert_ms != 0};
}

/// Also drops the meters of tables that are neither listed nor in use.
void measure_tables(keyspace_meter& meter, uint64_t elapsed_ms,
                    core::keyspace_usage& out) {
  std::set<uint32_t> listed;
  {
    auto total = meter.total.lock();
    for (const auto& x : total->data.tables)
      listed.insert(x.id);
  }
  auto tables = meter.tables.lock();
  for (auto i = tables->begin(); i != tables->end();) {
    auto& [id, x] = *i;
    auto rate = measure_rate(*x, elapsed_ms);
    auto is_busy
      = rate.rate != 0 || rate.is_throttled || rate.is_stream_trimmed;
    if (is_busy)
      out.table_rates[id] = rate;
    auto is_listed = listed.count(id) != 0;
    if (!is_listed) {
      x->total_bytes = 0;
      x->member_millirate = 0;
    }
    i = is_listed || is_busy || x.use_count() > 1 ? std::next(i)
                                                  : tables->erase(i);
  }
}

void adopt_tables(const core::keyspace_usage& total, keyspace_meter& meter) {
  for (const auto& x : total.data.tables) {
    auto table = meter.of_table(x.id);
    auto rate = total.table_rates.find(x.id);
    table->total_bytes = x.bytes;
    table->member_millirate
      = rate != total.table_rates.end() ? rate->second.member_millirate : 0;
  }
}

} // namespace

core::member_index
usage_exchange::choose_collector(const core::cluster_view& view) const {
  for (core::member_index m = 0; m < node_->self; ++m)
    if (const auto& peer = node_->cluster.peers[m];
        view.at(m).state != core::member_state::removed && peer.up
        && peer.health == 0)
      return m;
  return node_->self;
}

core::keyspace_usage usage_exchange::measure(uint32_t keyspace,
                                             uint64_t elapsed_ms) {
  auto& meter = node_->cluster.meters.of(keyspace);
  auto own = measure_rate(meter, elapsed_ms);
  core::keyspace_usage result{keyspace, *meter.local.lock(), own.rate,
                              own.is_throttled};
  result.is_stream_trimmed = own.is_stream_trimmed;
  measure_tables(meter, elapsed_ms, result);
  return result;
}

const core::usage_list* usage_exchange::totals(const core::cluster_view& view) {
  if (!totals_)
    totals_ = collector_.totals(view.epoch(), now_ms_);
  return totals_ ? &*totals_ : nullptr;
}

void usage_exchange::adopt(const core::cluster_view& view,
                           const core::usage_list& totals) {
  for (auto x : totals) {
    const auto* ks = view.find_keyspace(x.keyspace);
    if (ks == nullptr)
      continue;
    auto& meter = node_->cluster.meters.of(x.keyspace);
    auto room = ks->evicts() ? core::room_plan{*ks, x.data} : core::room_plan{};
    std::swap(*meter.room.lock(), room);
    auto& [held, charge] = sizes_[x.keyspace];
    x.data = held.update(x.data, now_ms_);
    x.data.bytes = charge.update(x.data, ks->quota.max_mb);
    adopt_tables(x, meter);
    *meter.total.lock() = x;
    meter.total_bytes = x.data.bytes;
    meter.member_millirate = x.member_millirate;
  }
}

void usage_exchange::tick(const core::cluster_view& view, uint64_t now_ms) {
  now_ms_ = now_ms;
  totals_.reset();
  if (now_ms < reported_ms_ + core::usage_period_ms)
    return;
  auto elapsed_ms = now_ms - std::exchange(reported_ms_, now_ms);
  core::usage_list report;
  for (const auto* list : {&view.keyspaces(), &view.caches()})
    for (const auto& ks : *list)
      if (ks.removed) {
        sizes_.erase(ks.id);
        node_->cluster.meters.of(ks.id).forget_size();
      } else {
        report.push_back(measure(ks.id, elapsed_ms));
      }
  if (auto to = choose_collector(view); to != node_->self)
    return send_(to, frame_kind::usage_report, core::encode_usage(report));
  collector_.add(node_->self, std::move(report), now_ms);
  if (const auto* sums = totals(view))
    adopt(view, *sums);
}

bool usage_exchange::receive(const core::cluster_view& view,
                             core::member_index from, frame_kind kind,
                             std::string_view message) {
  auto rows = core::decode_usage(message);
  if (!rows)
    return false;
  if (kind == frame_kind::usage_totals) {
    adopt(view, *rows);
    return true;
  }
  collector_.add(from, std::move(*rows), now_ms_);
  if (const auto* sums = totals(view))
    send_(from, frame_kind::usage_totals, core::encode_usage(*sums));
  return true;
}

} // namespace covey
