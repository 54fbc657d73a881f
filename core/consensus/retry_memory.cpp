#include "covey/core/consensus/retry_memory.hpp"

#include <utility>

namespace covey::core {

namespace {

constexpr size_t id_bytes = 16;
/// Entries within this time share a deadline.
constexpr uint64_t deadline_step_ms = 1000;

std::string id_row(std::string_view prefix, uint64_t high, uint64_t low) {
  return row_key::numbered(row_key::numbered(prefix, high), low);
}

std::string session_row(const uuid& sender, uint8_t lane) {
  return id_row(row_key::sessions, sender.high, sender.low)
         + static_cast<char>(lane);
}

} // namespace

retry_memory::retry_memory(leader_rows& rows, uint64_t retention_ms,
                           uint64_t now_ms, uint64_t last_index)
  : rows_(rows), retention_ms_(retention_ms), deadlines_{{now_ms + retention_ms,
                                                          last_index}} {}

retry_memory::stored_batch retry_memory::last_batch(const uuid& sender,
                                                    const batch& x) {
  stored_batch result;
  if (auto row = rows_.reader().get(session_row(sender, x.lane))) {
    byte_reader in{*row};
    result.number = {in.varint(), in.varint()};
    if (result.number == x.number)
      result.results = in.raw(in.remaining());
  }
  return result;
}

void retry_memory::remember_batch(const uuid& sender, const batch& x,
                                  std::string_view results) {
  std::string row;
  byte_writer out{row};
  out.varint(x.number.run);
  out.varint(x.number.sequence);
  out.raw(results);
  rows_.put(session_row(sender, x.lane), std::move(row));
}

std::optional<std::string_view>
retry_memory::find_request(const request_id& id) {
  return rows_.reader().get(id_row(row_key::requests, id.high, id.low));
}

void retry_memory::remember_request(const request_id& id, std::string result) {
  open_ids_ += id_row({}, id.high, id.low);
  rows_.put(id_row(row_key::requests, id.high, id.low), std::move(result));
}

void retry_memory::close_entry(uint64_t index, uint64_t now_ms) {
  if (open_ids_.empty())
    return;
  rows_.put(row_key::numbered(row_key::request_lists, index),
            std::exchange(open_ids_, {}));
  auto due_ms = now_ms + retention_ms_;
  if (deadlines_.empty() || deadlines_.back().due_ms < due_ms)
    deadlines_.push_back({due_ms + deadline_step_ms, index});
  deadlines_.back().index = index;
}

bool retry_memory::has_expired_requests(uint64_t now_ms) const {
  return !deadlines_.empty() && deadlines_.front().due_ms <= now_ms;
}

size_t retry_memory::forget_requests(uint64_t now_ms, size_t budget) {
  std::vector<std::string> doomed;
  while (doomed.size() < budget && has_expired_requests(now_ms)) {
    auto end
      = row_key::numbered(row_key::request_lists, deadlines_.front().index + 1);
    rows_.reader().scan(std::string{cursor_}, end,
                        [&](std::string_view key, std::string_view ids) {
                          for (size_t i = 0; i < ids.size(); i += id_bytes)
                            doomed.emplace_back(row_key::requests)
                              .append(ids.substr(i, id_bytes));
                          cursor_ = doomed.emplace_back(key) + '\0';
                          return doomed.size() < budget;
                        });
    if (doomed.size() < budget)
      deadlines_.pop_front();
  }
  for (auto& key : doomed)
    rows_.put(std::move(key), std::nullopt);
  return doomed.size();
}

} // namespace covey::core
