#include "covey/actors/coordinator/scan_path.hpp"

#include "covey/actors/coordinator/read_results.hpp"
#include "covey/core/leaderless/quorums/scan_ahead.hpp"
#include "covey/core/values/listed_key.hpp"

#include <algorithm>

namespace covey {

namespace {

/// The last slot from `first` on with the same homes, in the same shard.
uint16_t end_of_range(const pending_request& r, uint16_t first,
                      uint32_t shards) {
  auto homes = r.keyspace->at(first);
  auto shard = core::shard_of(first, shards);
  auto last = first;
  for (; last < r.as<pending_scan>().last_wanted_slot; ++last)
    if (auto next = static_cast<uint16_t>(last + 1);
        core::shard_of(next, shards) != shard
        || !core::same_homes(homes, r.keyspace->at(next)))
      break;
  return last;
}

uint64_t bytes_of_entries(const pending_scan& scan, const client_answer& x) {
  uint64_t total = 0;
  for (const auto& entry : x.entries) {
    auto bytes = entry.key.size() + entry.record.size();
    for (const auto& value : entry.values)
      bytes += value.size();
    total += std::max(bytes, scan.types_only ? core::bytes_of_listed_key : 0);
  }
  return total;
}

/// A scan like `r` from `first` to `last`.
client_scan scan_like(const pending_request& r, uint16_t first, uint16_t last,
                      uint32_t max_bytes) {
  const auto& scan = r.as<pending_scan>();
  client_scan result{{{r.records}, scan.prefix, first, max_bytes}, last};
  result.types_only = scan.types_only;
  return result;
}

bool has_whole_range(const client_answer& x, uint16_t last_slot) {
  return x.next_slot > last_slot && x.next_after_key.empty();
}

} // namespace

next_step scan_path::start(pending_request& r, const client_scan& range,
                           const core::requirement& need) {
  auto& scan
    = r.kind.emplace<pending_scan>(need, cx_.router.rank(r.list), *r.keyspace);
  scan.prefix = range.prefix;
  scan.max_bytes = range.max_bytes;
  scan.types_only = range.types_only || r.latest_only;
  scan.began_us = cx_.now_us;
  scan.last_wanted_slot = range.last_slot;
  scan.last_slot = end_of_range(r, r.slot, cx_.node->shards);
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
      = {scan.prefix, scan.last_slot, scan.max_bytes, scan.types_only};
  if (!action.answer)
    return action.fail ? fail(r, read_error_code(r, errc::unavailable))
                       : next_step::wait;
  reread_doubtful_rows(r);
  return scan.awaited == 0 && end_first_range(r) ? next_step::finish
                                                 : next_step::wait;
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
  auto range = scan_like(r, r.slot, scan.last_wanted_slot, scan.max_bytes);
  r.next_plan();
  r.held = {};
  if (const auto* need = cx_.planner.relocate(r))
    return start(r, range, *need);
  cx_.respond(r, replication_changed_error());
  return next_step::finish;
}

client_op& scan_path::add_read(pending_request& r, size_t index) {
  auto left_us = std::max(r.deadline_us, cx_.now_us) - cx_.now_us;
  auto& read = unsent_reads_.emplace_back();
  read.id = ++last_read_;
  read.keyspace = r.keyspace->id;
  read.level = r.level;
  // If the read times out, there is time left to respond without it.
  read.deadline_us = cx_.now_us + left_us / 2;
  read.local = r.local;
  read.latest_only = r.latest_only;
  read.epoch = cx_.router.view()->id();
  reads_.emplace(read.id,
                 std::pair{r.ticket_for(0, op_purpose::request), index});
  ++r.as<pending_scan>().awaited;
  return read;
}

void scan_path::reread_doubtful_rows(pending_request& r) {
  auto& scan = r.as<pending_scan>();
  for (auto row : scan.progress.doubtful()) {
    if (scan.awaited == max_gets)
      break;
    auto& get = add_read(r, row);
    get.emplace<client_get>().records = true;
    get.key.assign(scan.progress.rows()[row].first);
  }
}

void scan_path::on_read_response(client_answer& a) {
  auto read = reads_.extract(a.id);
  if (!read)
    return;
  auto [t, index] = read.mapped();
  auto* r = requests_.find(t);
  if (r == nullptr || r->plan != t.plan)
    return;
  auto& scan = r->as<pending_scan>();
  r->held.absorb(std::move(a.charge));
  if (scan.growing)
    scan.growing->ahead[index].second = std::move(a);
  else if (a.code == errc::none)
    scan.read_again[index] = std::move(a.entries.front());
  if (--scan.awaited == 0
      && (scan.growing ? add_further_ranges(*r) : end_first_range(*r)))
    requests_.remove(t);
}

bool scan_path::add_further_ranges(pending_request& r) {
  auto& scan = r.as<pending_scan>();
  auto& [page, bytes, ranges, ahead] = *scan.growing;
  for (auto& [last_slot, next] : std::exchange(ahead, {})) {
    auto added = bytes_of_entries(scan, next);
    // The client's next request gets a failure first hand.
    if (next.code != errc::none || bytes + added > scan.max_bytes)
      return continue_or_respond(r, false);
    bytes += added;
    ++ranges;
    std::move(next.entries.begin(), next.entries.end(),
              std::back_inserter(page.entries));
    page.next_slot = next.next_slot;
    page.next_after_key = next.next_after_key;
    if (!has_whole_range(next, last_slot))
      return continue_or_respond(r, false);
  }
  return continue_or_respond(r, true);
}

bool scan_path::continue_or_respond(pending_request& r, bool may_continue) {
  auto& scan = r.as<pending_scan>();
  auto& [page, bytes, ranges, ahead] = *scan.growing;
  // Ranges whose rows do not match the prefix take time, but no bytes.
  constexpr uint64_t time_reserve = 8;
  auto has_time
    = cx_.now_us + time_reserve * (cx_.now_us - scan.began_us) < r.deadline_us;
  auto count = may_continue && has_time
                 ? core::ranges_to_scan_ahead(ranges, bytes, scan.max_bytes)
                 : 0;
  for (auto slot = page.next_slot;
       ahead.size() < count && slot <= scan.last_wanted_slot;
       slot = ahead.back().first + 1U) {
    auto first = static_cast<uint16_t>(slot);
    auto last = end_of_range(r, first, cx_.node->shards);
    // Each may take several times its share, because ranges differ in size.
    auto max_bytes = static_cast<uint32_t>((scan.max_bytes - bytes)
                                           / std::max<size_t>(count / 8, 1));
    add_read(r, ahead.size()).body
      = scan_like(r, first, last, std::max(max_bytes, 1U));
    ahead.emplace_back(last, client_answer{});
  }
  if (!ahead.empty())
    return false;
  page.charge = {cx_.node->worker.answers, bytes};
  cx_.respond(r, std::move(page));
  return true;
}

bool scan_path::end_first_range(pending_request& r) {
  auto& scan = r.as<pending_scan>();
  const auto& progress = scan.progress;
  scan.growing = std::make_unique<growing_page>();
  auto& result = scan.growing->page;
  result.next_slot = progress.next_slot();
  result.next_after_key.assign(progress.next_after_key());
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
    result.entries.push_back(std::move(entry));
  }
  scan.growing->bytes = bytes_of_entries(scan, result);
  scan.growing->ranges = 1;
  return continue_or_respond(r, has_whole_range(result, scan.last_slot));
}

} // namespace covey
