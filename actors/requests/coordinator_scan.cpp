// The coordinator's scans.

#include "covey/actors/requests/coordinator.hpp"
#include "covey/core/repair/purge.hpp"

#include <algorithm>

namespace covey {

namespace {

/// Keys of a page that are read again at most.
constexpr size_t max_read_again = 256;

} // namespace

void coordinator_state::start_scan(live_request r, const client_op& op,
                                   core::requirement need) {
  // A page ends where the homes change.
  auto same_homes = [&](uint32_t slot) {
    return core::same_homes(r->list,
                            r->keyspace->at(static_cast<uint16_t>(slot)));
  };
  auto last_slot = r->slot;
  while (last_slot < op.as<client_scan>().last_slot
         && same_homes(last_slot + 1u))
    ++last_slot;
  auto& scan = r->kind.emplace<pending_scan>(std::move(need), order_of(*r),
                                             *r->keyspace);
  scan.last_slot = last_slot;
  scan.prefix = op.payload();
  scan.max_bytes = op.as<client_scan>().max_bytes;
  if (!scan.progress.need().possible(unreachable_homes(*r))
      && homes_may_come(*r)) {
    await_homes(std::move(r));
    return;
  }
  scan_action(std::move(r), scan.progress.start());
}

void coordinator_state::scan_action(live_request r,
                                    const core::scan_core::action& what) {
  auto& scan = r->as<pending_scan>();
  for (uint8_t i = 0; i < r->home_count(); ++i)
    if (core::contains(what.read, i)) {
      auto op = op_for(*r, i, replica_scan{}, asking);
      op.as<replica_scan>().last_slot = scan.last_slot;
      op.as<replica_scan>().max_bytes = scan.max_bytes;
      op.as<replica_scan>().prefix = scan.prefix;
      ask(*r, i, std::move(op));
    }
  if (what.answer) {
    if (read_again(*r, scan))
      return;
    answer_scan(*r);
  } else if (what.fail) {
    client_answer a;
    a.code = code_of_failed_read(*r, errc::unavailable);
    a.text = describe(*r, scan.progress.need(), scan.progress.answers());
    answer(*r, std::move(a));
  } else {
    return;
  }
  forget(std::move(r));
}

void coordinator_state::scan_answer(live_request r, const ticket& asked,
                                    replica_answer& a) {
  auto& scan = r->as<pending_scan>();
  // It has its pages, and reads again what they do not tell.
  if (scan.awaited > 0)
    return;
  auto& progress = scan.progress;
  if (a.kind == answer_kind::page) {
    r->held.absorb(std::move(a.charge));
    scan_action(std::move(r),
                progress.page_from(asked.place, std::move(a.bytes)));
  } else if (out_of_room(a)) {
    refuse_answer(std::move(r), a);
  } else {
    scan_action(std::move(r), progress.failed(asked.place));
  }
}

bool coordinator_state::read_again(const request& r, pending_scan& scan) {
  for (auto row : scan.progress.doubtful()) {
    if (scan.awaited == max_read_again)
      break;
    client_op get;
    get.id = ++last_own_request_;
    get.keyspace = r.keyspace->id;
    get.key.assign(scan.progress.rows()[row].first);
    get.level = r.level;
    // Where that takes longer, the pages have to do.
    get.deadline_us
      = now_us_ + (std::max(r.deadline_us, now_us_) - now_us_) / 2;
    get.local = r.local;
    get.as<client_read>().records = true;
    get.latest_only = r.latest_only;
    get.epoch = view->id();
    scan_gets_.emplace(get.id, std::pair{r.ticket_for(0, asking), row});
    ++scan.awaited;
    start_one(caf::actor_cast<client_asker_actor>(self), get);
  }
  return scan.awaited > 0;
}

void coordinator_state::on_own_answers(client_answers& answers) {
  now_us_ = node->wall_us();
  for (auto& a : answers.answers)
    if (auto get = scan_gets_.extract(a.id))
      got_again(get.mapped().first, get.mapped().second, a);
}

void coordinator_state::got_again(const ticket& scanned, size_t row,
                                  client_answer& a) {
  live_request r{table_.find(scanned)};
  if (!r || r->plan != scanned.plan)
    return;
  auto& scan = r->as<pending_scan>();
  r->held.absorb(std::move(a.charge));
  if (a.code == errc::none)
    scan.read_again[row] = std::move(a.entries.front());
  if (--scan.awaited > 0)
    return;
  answer_scan(*r);
  forget(std::move(r));
}

scan_entry coordinator_state::entry_of(const request& r,
                                       const core::record& rec) const {
  scan_entry result;
  visible_values(r, rec, result.values, result.expires_at_ms);
  if (r.records && !result.values.empty()) {
    auto valid = rec;
    core::annul(valid, r.keyspace->emptied_us);
    core::encode(valid, result.record);
  }
  return result;
}

void coordinator_state::answer_scan(request& r) {
  auto& scan = r.as<pending_scan>();
  const auto& progress = scan.progress;
  client_answer result;
  result.next_slot = progress.next_slot();
  result.next_after_key.assign(progress.next_after_key());
  uint64_t bytes = 0;
  for (size_t i = 0; i < progress.rows().size(); ++i) {
    const auto& [key, rec] = progress.rows()[i];
    auto again = scan.read_again.find(i);
    auto entry = again != scan.read_again.end() ? std::move(again->second)
                                                : entry_of(r, rec);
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
  result.charge = {node->worker.answers, bytes};
  answer(r, std::move(result));
}

} // namespace covey
