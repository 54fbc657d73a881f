#include "covey/actors/coordinator/read_results.hpp"

#include "covey/core/base/spare_batches.hpp"
#include "covey/core/leaderless/caspaxos/lineage.hpp"
#include "covey/core/leaderless/mergeable/visible_entries.hpp"
#include "covey/core/leaderless/repair/purge.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

/// For planted_bug::older_sibling.
core::record only_oldest_sibling(core::record record) {
  auto& xs = record.siblings;
  auto oldest
    = std::min_element(xs.begin(), xs.end(), [](const auto& x, const auto& y) {
        return x.stamp < y.stamp;
      });
  if (oldest != xs.end())
    xs.assign(1, core::sibling{*oldest});
  return record;
}

/// `Out` is a client_answer or a scan_entry.
template <class Out>
void add_rendered(const core::visible_entries& entries, Out& out) {
  auto state = entries.render();
  if (state.value)
    out.values.push_back(std::move(*state.value));
  if (state.expires_at_ms != 0)
    out.expires_at_ms.push_back(state.expires_at_ms);
}

void set_plain(const path_context& cx, core::shared_bytes value,
               uint64_t expires_at_ms, client_answer& response) {
  response.is_plain = true;
  response.plain_expires_at_ms = expires_at_ms;
  response.charge = {cx.node->worker.answers, value.size()};
  response.reply = std::move(value);
}

/// For a get that `accepts_plain`, and so needs no version.
void add_entries_result(const path_context& cx, const pending_request& r,
                        const core::record& record, client_answer& response) {
  core::visible_entries entries{record,
                                {cx.expired_ms(), r.keyspace->emptied_us}};
  const auto& bytes = r.as<pending_get>().progress.agreed_record();
  if (auto text = entries.plain_string(); text && !bytes.empty())
    return set_plain(cx, bytes.slice(*text), entries.expires_at_ms(), response);
  add_rendered(entries, response);
  if (!response.values.empty())
    response.charge = {cx.node->worker.answers, response.values.front().size()};
}

template <class Out>
void add_live_values(const path_context& cx, const pending_request& r,
                     const core::record& record, Out& out) {
  auto now_ms = cx.expired_ms();
  if (r.keyspace->is_mergeable())
    return add_rendered({record, {now_ms, r.keyspace->emptied_us}}, out);
  const auto* latest = r.latest_only ? core::latest_sibling(record) : nullptr;
  for (const auto& s : record.siblings)
    if ((latest == nullptr || &s == latest)
        && !core::is_dead(s, now_ms, r.keyspace->emptied_us)) {
      out.values.emplace_back(s.value);
      if (s.expires_at_ms == 0 && out.expires_at_ms.empty())
        continue;
      out.expires_at_ms.resize(out.values.size());
      out.expires_at_ms.back() = s.expires_at_ms;
    }
}

} // namespace

std::string encode_context(const path_context& cx, const pending_request& r,
                           core::token token) {
  auto& requests = token.requests;
  // Under lww, timestamps decide and request ids are not needed.
  if (r.keyspace->policy == core::conflict_policy::lww) {
    requests.clear();
  } else if (!requests.empty()) {
    auto since_us = cx.node->date_us() - cx.config.copies_live_us;
    auto unneeded = [&](const core::executed_request& x) {
      return x.stamp < since_us || !token.seen.covers(x.id);
    };
    requests.erase(std::remove_if(requests.begin(), requests.end(), unneeded),
                   requests.end());
    if (requests.size() > core::record::max_executed)
      requests.resize(core::record::max_executed);
  }
  return core::encode_token(token, {cx.node->token_key, r.keyspace->id, r.key});
}

std::string read_context(const path_context& cx, const pending_request& r,
                         const core::record& record) {
  core::token token{record.seen, record.highest_stamp(), {}};
  if (r.keyspace->policy != core::conflict_policy::lww)
    token.requests = core::requests_of(record);
  return encode_context(cx, r, std::move(token));
}

scan_entry visible_entry(const path_context& cx, const pending_request& r,
                         const core::record& record) {
  scan_entry result;
  add_live_values(cx, r, record, result);
  if (r.records && !result.values.empty()) {
    auto valid = record;
    core::annul(valid, r.keyspace->emptied_us);
    core::encode(valid, result.record);
  }
  return result;
}

void add_read_result(const path_context& cx, const pending_request& r,
                     const core::record& record, client_answer& response) {
  if (r.accepts_plain && r.keyspace->is_mergeable() && r.is<pending_get>())
    return add_entries_result(cx, r, record, response);
  response.values = spare_batch<std::string>();
  if (is_planted(cx.config.planted, planted_bug::older_sibling))
    add_live_values(cx, r, only_oldest_sibling(record), response);
  else
    add_live_values(cx, r, record, response);
  if (r.records)
    response.entries.push_back(visible_entry(cx, r, record));
  uint64_t bytes = 0;
  for (const auto& value : response.values)
    bytes += value.size();
  response.charge = {cx.node->worker.answers, bytes};
  if (r.latest_only)
    response.version = core::key_version(record, !response.values.empty());
  else
    response.context = read_context(cx, r, record);
}

void add_plain_result(const path_context& cx, const pending_request& r,
                      client_answer& response) {
  const auto& progress = r.as<pending_get>().progress;
  const auto& s = *progress.agreed_value();
  if (core::is_dead(s, s.expires_at_ms != 0 ? cx.expired_ms() : 0,
                    r.keyspace->emptied_us))
    return;
  set_plain(cx, progress.agreed_record().slice(s.value), s.expires_at_ms,
            response);
}

bool exceeds_response_memory(const path_context& cx, const replica_answer& a) {
  return a.code == errc::overloaded && !cx.node->worker.answers->admits(1);
}

errc read_error_code(const pending_request& r, errc fallback) {
  auto end = r.failures.begin() + r.home_count();
  auto overloaded = std::find(r.failures.begin(), end, errc::overloaded) != end;
  return overloaded ? errc::overloaded : fallback;
}

client_answer replication_changed_error() {
  return error_response(errc::unknown_level,
                        "the replication of the keyspace has changed and no "
                        "longer supports this consistency level");
}

} // namespace covey
