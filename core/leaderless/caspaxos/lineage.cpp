#include "covey/core/leaderless/caspaxos/lineage.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>
#include <tuple>

namespace covey::core {

namespace {

/// No executor retries a proposal for this long, so older entries only take
/// space.
constexpr uint64_t proposal_lifetime_us = 60'000'000;

uint64_t change_of(const dot& id) {
  return id.inc * 0x9e3779b97f4a7c15 + id.counter;
}

std::optional<lineage> decode_lineage(std::string_view bytes) {
  byte_reader in{bytes};
  lineage result;
  result.change = in.u64();
  result.origin = in.varint();
  result.horizon = in.varint();
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    result.proposals.push_back({in.u64(), in.varint()});
  for (auto n = in.varint(); n > 0 && in.ok(); --n)
    result.receipts.push_back({{in.u64(), in.u64()}, std::string{in.bytes()}});
  if (!in.ok())
    return std::nullopt;
  return result;
}

} // namespace

void lineage::add_change(uint64_t executor, uint64_t ballot) {
  change = change_of({update_incarnation, ballot});
  proposals.erase(std::remove_if(proposals.begin(), proposals.end(),
                                 [executor](const proposal& x) {
                                   return x.executor == executor;
                                 }),
                  proposals.end());
  proposals.push_back({executor, ballot});
  while (proposals.size() > max_proposals
         || ballot - proposals.front().ballot > proposal_lifetime_us) {
    horizon = std::max(horizon, proposals.front().ballot);
    proposals.erase(proposals.begin());
  }
}

bool lineage::includes(uint64_t executor, uint64_t ballot) const {
  return std::any_of(proposals.begin(), proposals.end(),
                     [executor, ballot](const proposal& x) {
                       return x.executor == executor && x.ballot == ballot;
                     });
}

const lineage::receipt* lineage::find_receipt(const request_id& request) const {
  for (const auto& x : receipts)
    if (x.request == request)
      return &x;
  return nullptr;
}

std::string encode(const lineage& history) {
  std::string result;
  byte_writer out{result};
  out.u64(history.change);
  out.varint(history.origin);
  out.varint(history.horizon);
  out.varint(history.proposals.size());
  for (const auto& x : history.proposals) {
    out.u64(x.executor);
    out.varint(x.ballot);
  }
  out.varint(history.receipts.size());
  for (const auto& x : history.receipts) {
    out.u64(x.request.high);
    out.u64(x.request.low);
    out.bytes(x.reply);
  }
  return result;
}

lineage lineage_of(const record& r) {
  const auto* latest = latest_sibling(r);
  if (latest == nullptr)
    return {};
  if (auto stored = decode_lineage(latest->lineage))
    return std::move(*stored);
  // A plain write, or an update whose lineage an older release has dropped.
  lineage result;
  result.origin = latest->id.inc == update_incarnation ? 0 : latest->stamp;
  result.horizon = ballot_floor(r);
  result.change = change_of(latest->id);
  return result;
}

const sibling* latest_sibling(const record& r) {
  const sibling* result = nullptr;
  for (const auto& s : r.siblings)
    if (result == nullptr
        || std::tie(result->stamp, result->id) < std::tie(s.stamp, s.id))
      result = &s;
  return result;
}

dot latest_dot(const record& r) {
  const auto* latest = latest_sibling(r);
  return latest != nullptr ? latest->id : dot{};
}

uint64_t accepted_ballot(const record& r) {
  return r.seen.highest(update_incarnation);
}

uint64_t ballot_floor(const record& r) {
  return std::max(r.highest_stamp(), accepted_ballot(r));
}

uint64_t key_version(const record& r, bool exists) {
  uint64_t change = 0;
  if (const auto* latest = latest_sibling(r))
    change = latest->lineage.empty() ? change_of(latest->id)
                                     : byte_reader{latest->lineage}.u64();
  return change << 1 | (exists ? 1 : 0);
}

} // namespace covey::core
