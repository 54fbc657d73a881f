#include "covey/core/linearizable/retry_memory.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

constexpr size_t id_bytes = 16;
/// Entries within this time share a deadline.
constexpr uint64_t deadline_step_ms = 1000;
/// How often an idle leader stores the clock within the retention time.
constexpr uint64_t clock_stores_per_retention = 8;

std::string id_row(std::string_view prefix, uint64_t high, uint64_t low) {
  std::string result;
  // With room for a lane.
  result.reserve(prefix.size() + id_bytes + 1);
  byte_writer out{result};
  out.raw(prefix);
  out.u64(high);
  out.u64(low);
  return result;
}

std::string session_row(const uuid& sender, uint8_t lane) {
  return id_row(row_key::sessions, sender.high, sender.low)
         + static_cast<char>(lane);
}

batch_number read_batch_number(byte_reader& in) {
  return {in.varint(), in.varint()};
}

bool are_unordered(const batch_number& x, const batch_number& y) {
  return x.run == y.run && x.start() != y.start();
}

} // namespace

retry_memory::retry_memory(leader_rows& rows, uint64_t retention_ms,
                           uint64_t now_ms, uint64_t last_index)
  : rows_(rows), retention_ms_(retention_ms) {
  auto& reader = rows_.reader();
  if (auto clock = reader.get(row_key::request_clock))
    stored_clock_ms_ = byte_reader{*clock}.u64();
  clock_offset_ms_ = stored_clock_ms_ - now_ms;
  reader.scan(
    row_key::request_deadlines,
    prefix_end(std::string{row_key::request_deadlines}),
    [this](std::string_view key, std::string_view index) {
      key.remove_prefix(row_key::request_deadlines.size());
      deadlines_.push_back({byte_reader{key}.u64(), byte_reader{index}.u64()});
      return true;
    });
  // The leaders of earlier releases store no deadlines.
  auto lacks_deadline = false;
  reader.scan(
    row_key::numbered(row_key::request_lists,
                      deadlines_.empty() ? 0 : deadlines_.back().index + 1),
    prefix_end(std::string{row_key::request_lists}),
    [&](std::string_view, std::string_view) {
      lacks_deadline = true;
      return false;
    });
  if (lacks_deadline)
    set_deadline(last_index, now_ms);
}

// A lane's own row has its greatest number, as earlier releases expect. Each
// other start with the same boot generation has a row after it.

retry_memory::stored_batch retry_memory::last_batch(const uuid& sender,
                                                    const batch& x) {
  auto load = [&](const std::string& key) {
    stored_batch result;
    if (auto row = rows_.reader().get(key)) {
      byte_reader in{*row};
      result.number = read_batch_number(in);
      if (result.number == x.number)
        result.results = in.raw(in.remaining());
    }
    return result;
  };
  auto key = session_row(sender, x.lane);
  auto result = load(key);
  if (are_unordered(result.number, x.number))
    return load(row_key::numbered(key, x.number.start()));
  return result;
}

void retry_memory::remember_batch(const uuid& sender, const batch& x,
                                  std::string_view results) {
  auto key = session_row(sender, x.lane);
  auto old = rows_.reader().get(key).value_or("");
  byte_reader in{old};
  auto greatest = read_batch_number(in);
  if (greatest.run < x.number.run) {
    std::vector<std::string> obsolete;
    rows_.reader().scan(key + '\0', prefix_end(key),
                        [&](std::string_view other, std::string_view) {
                          obsolete.emplace_back(other);
                          return true;
                        });
    for (auto& other : obsolete)
      rows_.put(other, std::nullopt);
  } else if (are_unordered(greatest, x.number)) {
    if (greatest < x.number)
      rows_.put(row_key::numbered(key, greatest.start()), std::string{old});
    else
      key = row_key::numbered(key, x.number.start());
  }
  std::string row;
  byte_writer out{row};
  out.varint(x.number.run);
  out.varint(x.number.sequence);
  out.raw(results);
  rows_.put(key, std::move(row));
}

std::optional<std::string_view>
retry_memory::find_request(const request_id& id) {
  return rows_.reader().get(id_row(row_key::requests, id.high, id.low));
}

void retry_memory::remember_request(const request_id& id, std::string result) {
  open_ids_ += id_row({}, id.high, id.low);
  rows_.put(id_row(row_key::requests, id.high, id.low), std::move(result));
}

void retry_memory::import_request_row(std::string_view key,
                                      std::string result) {
  byte_reader in{key.substr(row_key::requests.size())};
  remember_request({in.u64(), in.u64()}, std::move(result));
}

void retry_memory::inherit_request_row(std::string_view key,
                                       std::string result) {
  import_request_row(key, std::move(result));
  are_open_ids_inherited_ = true;
}

std::vector<std::string> retry_memory::own_request_rows(size_t limit) {
  std::vector<std::string> result;
  auto add = [&](std::string_view, std::string_view ids) {
    for (size_t i = 0; i < ids.size(); i += id_bytes)
      result.emplace_back(row_key::requests).append(ids.substr(i, id_bytes));
    return result.size() <= limit;
  };
  auto last_inherited
    = byte_reader{rows_.reader().get(row_key::inherited_requests).value_or("")}
        .u64();
  auto first = row_key::numbered(row_key::request_lists, last_inherited + 1);
  rows_.reader().scan(std::max(first, cursor_),
                      prefix_end(std::string{row_key::request_lists}), add);
  add({}, open_ids_);
  return result;
}

void retry_memory::close_entry(uint64_t index, uint64_t now_ms) {
  if (open_ids_.empty())
    return;
  if (std::exchange(are_open_ids_inherited_, false))
    rows_.put(std::string{row_key::inherited_requests},
              row_key::numbered({}, index));
  rows_.put(row_key::numbered(row_key::request_lists, index),
            std::exchange(open_ids_, {}));
  set_deadline(index, now_ms);
}

void retry_memory::set_deadline(uint64_t index, uint64_t now_ms) {
  auto due_ms = clock_ms(now_ms) + retention_ms_;
  if (deadlines_.empty() || deadlines_.back().due_ms < due_ms) {
    deadlines_.push_back({due_ms + deadline_step_ms, index});
    store_clock(now_ms);
  }
  deadlines_.back().index = index;
  rows_.put(
    row_key::numbered(row_key::request_deadlines, deadlines_.back().due_ms),
    row_key::numbered({}, index));
}

void retry_memory::store_clock(uint64_t now_ms) {
  stored_clock_ms_ = clock_ms(now_ms);
  rows_.put(std::string{row_key::request_clock},
            row_key::numbered({}, stored_clock_ms_));
}

bool retry_memory::must_store_clock(uint64_t now_ms) const {
  return !deadlines_.empty()
         && clock_ms(now_ms) - stored_clock_ms_
              > retention_ms_ / clock_stores_per_retention;
}

bool retry_memory::has_expired_requests(uint64_t now_ms) const {
  return !deadlines_.empty() && deadlines_.front().due_ms <= clock_ms(now_ms);
}

bool retry_memory::has_chores(uint64_t now_ms) const {
  return has_expired_requests(now_ms) || must_store_clock(now_ms);
}

size_t retry_memory::do_chores(uint64_t now_ms, size_t budget) {
  if (has_chores(now_ms))
    store_clock(now_ms);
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
    if (doomed.size() >= budget)
      break;
    doomed.push_back(
      row_key::numbered(row_key::request_deadlines, deadlines_.front().due_ms));
    deadlines_.pop_front();
  }
  for (auto& key : doomed)
    rows_.put(key, std::nullopt);
  return doomed.size();
}

} // namespace covey::core
