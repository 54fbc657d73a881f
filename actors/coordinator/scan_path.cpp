#include "covey/actors/coordinator/scan_path.hpp"

#include "covey/actors/coordinator/read_results.hpp"

#include <algorithm>

namespace covey {

next_step scan_path::start(pending_request& r, const client_scan& range,
                           const core::requirement& need) {
  auto& scan
    = r.kind.emplace<pending_scan>(need, cx_.router.rank(r.list), *r.keyspace);
  scan.prefix = range.prefix;
  scan.max_bytes = range.max_bytes;
  // A page ends where the replicas change.
  scan.last_slot = r.slot;
  while (scan.last_slot < range.last_slot
         && core::same_homes(r.list, r.keyspace->at(scan.last_slot + 1)))
    ++scan.last_slot;
  if (!need.possible(cx_.router.unreachable(r.list))
      && cx_.router.expects_replica(r.list, cx_.now_us))
    return next_step::await_replicas;
  return act(r, scan.progress.start());
}

next_step scan_path::act(pending_request& r,
                         const core::scan_core::action& action) {
  auto& scan = r.as<pending_scan>();
  for (auto i : core::places_in(action.read))
    cx_.send<replica_scan>(r, i, op_purpose::request)
      = {scan.prefix, scan.last_slot, scan.max_bytes, r.latest_only};
  if (!action.answer)
    return action.fail ? fail(r, read_error_code(r, errc::unavailable))
                       : next_step::wait;
  reread_doubtful_rows(r);
  if (scan.awaited > 0)
    return next_step::wait;
  succeed(r);
  return next_step::finish;
}

next_step scan_path::on_response(pending_request& r, const ticket& sent,
                                 replica_answer& a) {
  auto& scan = r.as<pending_scan>();
  if (scan.awaited > 0)
    return next_step::wait;
  if (a.kind == answer_kind::page) {
    r.held.absorb(std::move(a.charge));
    return act(r, scan.progress.page_from(sent.place, a.bytes.str()));
  }
  if (!exceeds_response_memory(cx_, a))
    return act(r, scan.progress.failed(sent.place));
  cx_.respond(r, error_response(errc::overloaded, a.text));
  return next_step::finish;
}

next_step scan_path::hedge(pending_request& r) {
  return act(r, r.as<pending_scan>().progress.slow());
}

next_step scan_path::fail(const pending_request& r, errc code) {
  const auto& progress = r.as<pending_scan>().progress;
  cx_.respond(r,
              cx_.quorum_error(r, code, progress.need(), progress.answers()));
  return next_step::finish;
}

next_step scan_path::replan(pending_request& r) {
  const auto& scan = r.as<pending_scan>();
  client_scan range{{{r.records}, scan.prefix, r.slot, scan.max_bytes},
                    scan.last_slot};
  r.next_plan();
  r.held = {};
  if (const auto* need = cx_.planner.relocate(r))
    return start(r, range, *need);
  cx_.respond(r, replication_changed_error());
  return next_step::finish;
}

void scan_path::reread_doubtful_rows(pending_request& r) {
  auto& scan = r.as<pending_scan>();
  auto left_us = std::max(r.deadline_us, cx_.now_us) - cx_.now_us;
  for (auto row : scan.progress.doubtful()) {
    if (scan.awaited == max_gets)
      break;
    auto& get = unsent_gets_.emplace_back();
    get.emplace<client_get>().records = true;
    get.id = ++last_get_;
    get.keyspace = r.keyspace->id;
    get.key.assign(scan.progress.rows()[row].first);
    get.level = r.level;
    // If the get times out, there is time left to respond from the pages.
    get.deadline_us = cx_.now_us + left_us / 2;
    get.local = r.local;
    get.latest_only = r.latest_only;
    get.epoch = cx_.router.view()->id();
    gets_.emplace(get.id, std::pair{r.ticket_for(0, op_purpose::request), row});
    ++scan.awaited;
  }
}

void scan_path::on_get_response(client_answer& a) {
  auto get = gets_.extract(a.id);
  if (!get)
    return;
  auto [t, row] = get.mapped();
  auto* r = requests_.find(t);
  if (r == nullptr || r->plan != t.plan)
    return;
  auto& scan = r->as<pending_scan>();
  r->held.absorb(std::move(a.charge));
  if (a.code == errc::none)
    scan.read_again[row] = std::move(a.entries.front());
  if (--scan.awaited > 0)
    return;
  succeed(*r);
  requests_.remove(t);
}

void scan_path::succeed(pending_request& r) {
  auto& scan = r.as<pending_scan>();
  const auto& progress = scan.progress;
  client_answer result;
  result.next_slot = progress.next_slot();
  result.next_after_key.assign(progress.next_after_key());
  uint64_t bytes = 0;
  for (size_t i = 0; i < progress.rows().size(); ++i) {
    const auto& [key, record] = progress.rows()[i];
    auto again = scan.read_again.find(i);
    auto entry = again != scan.read_again.end() ? std::move(again->second)
                                                : visible_entry(cx_, r, record);
    if (entry.values.empty())
      continue;
    entry.key.assign(key);
    if (r.records) {
      entry.values.clear();
      entry.expires_at_ms.clear();
    } else {
      entry.record.clear();
    }
    bytes += key.size() + entry.record.size();
    for (const auto& value : entry.values)
      bytes += value.size();
    result.entries.push_back(std::move(entry));
  }
  result.charge = {cx_.node->worker.answers, bytes};
  cx_.respond(r, std::move(result));
}

} // namespace covey
