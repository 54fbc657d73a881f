#include "covey/core/linearizable/repair/chunk_repair.hpp"

#include "covey/core/base/printable.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace covey::core {

namespace {

constexpr size_t repair_chunk_bytes = 256 << 10;
/// Peers without a suitable copy are asked again for this long, because they
/// may be starting or catching up.
constexpr uint64_t repair_patience_ms = 3000;
constexpr uint64_t repair_round_pause_ms = 200;

/// Empty unless the row is that of a key.
std::string describe_row(std::string_view key) {
  constexpr size_t max_name_bytes = 200;
  if (!row_key::is_head(key)
      || key.size() < row_key::kind_prefix_bytes + sizeof(uint16_t))
    return {};
  auto name = row_key::key_at(row_key::place_of_head(key));
  // A range begins directly after a row.
  if (!name.empty() && name.back() == '\0')
    name.remove_suffix(1);
  return "key '" + printable_text(name, max_name_bytes) + "' in slot "
         + std::to_string(row_key::slot_of_head(key));
}

} // namespace

row_chunk read_chunk(row_reader& rows, std::string_view from,
                     const std::string& to) {
  row_chunk result{{}, to};
  rows.scan(from, to, [&](std::string_view key, std::string_view value) {
    if (result.rows.size() >= repair_chunk_bytes) {
      result.end = key;
      return false;
    }
    append_effect(result.rows, key, value);
    return true;
  });
  return result;
}

std::string read_known_rows(row_reader& rows, const row_chunk& visible,
                            const std::vector<std::string>& keys) {
  std::set<std::string_view> wanted{keys.begin(), keys.end()};
  for_each_effect(visible.rows, [&wanted](std::string_view key, auto) {
    wanted.insert(key);
  });
  std::string result;
  for (auto key : wanted) {
    if (key >= visible.end || rows.failed())
      break;
    auto value = rows.get(key);
    if (rows.failed())
      rows.take_damage();
    else
      append_effect(result, key, value);
  }
  return result;
}

row_changes compare_chunks(const row_chunk& own, const row_chunk& good) {
  std::map<std::string_view, std::optional<std::string_view>> missing;
  for_each_effect(good.rows, [&](std::string_view key, auto value) {
    missing.emplace(key, value);
  });
  row_changes result;
  for_each_effect(own.rows, [&](std::string_view key, auto value) {
    auto found = missing.find(key);
    if (found != missing.end() && found->second == value)
      missing.erase(found);
    else if (found == missing.end() && key < good.end)
      result.emplace(key, std::nullopt);
  });
  for (const auto& [key, value] : missing)
    result.emplace(key, value);
  return result;
}

std::string describe_rows(std::string_view from, std::string_view to) {
  auto first = describe_row(from);
  auto last = describe_row(to);
  if (!first.empty() || !last.empty())
    return "the keys between " + (first.empty() ? "its first key" : first)
           + " and " + (last.empty() ? "its last key" : last);
  return "keys or elements whose names are in the damaged block";
}

chunk_repair::chunk_repair(rows_request request, row_chunk own,
                           std::vector<member_index> peers, uint64_t now_ms)
  : request_(std::move(request)), own_(std::move(own)),
    peers_(std::move(peers)), began_ms_(now_ms) {}

std::optional<member_index> chunk_repair::next_peer(uint64_t now_ms,
                                                    uint64_t timeout_ms) {
  if (outcome_ != outcome::open || (asked_ && now_ms < asked_ms_ + timeout_ms))
    return std::nullopt;
  asked_.reset();
  if (turn_ >= peers_.size()) {
    if (peers_.empty() || now_ms >= began_ms_ + repair_patience_ms)
      outcome_ = outcome::lost;
    if (outcome_ == outcome::lost || now_ms < asked_ms_ + repair_round_pause_ms)
      return std::nullopt;
    turn_ = 0;
  }
  asked_ms_ = now_ms;
  return asked_ = peers_[turn_++];
}

void chunk_repair::receive(member_index from, rows_reply reply) {
  using kind = rows_reply::kind;
  auto peer = std::find(peers_.begin(), peers_.end(), from);
  if (outcome_ != outcome::open || reply.id != request_.id
      || peer == peers_.end())
    return;
  if (asked_ == from)
    asked_.reset();
  auto end
    = std::min(reply.what == kind::same ? request_.to : reply.end, request_.to);
  if (reply.what == kind::unavailable || reply.what == kind::known
      || end <= request_.from)
    return;
  if (reply.what == kind::damaged) {
    end_ = end_.empty() ? end : std::min(end_, end);
    turn_ -= static_cast<size_t>(peer - peers_.begin()) < turn_ ? 1 : 0;
    peers_.erase(peer);
    damaged_peers_.push_back(from);
    return;
  }
  auto is_inside = true;
  auto check_key = [&](std::string_view key, auto value) {
    is_inside = is_inside && value && request_.from <= key && key < end;
  };
  if (!for_each_effect(reply.rows, check_key) || !is_inside)
    return;
  outcome_ = outcome::found;
  end_ = end;
  awaited_ = reply.applied;
  if (reply.what == kind::rows)
    changes_ = compare_chunks(own_, {std::move(reply.rows), std::move(end)});
}

overlap_repair::overlap_repair(const chunk_repair& failed, uint64_t id,
                               uint64_t now_ms)
  : request_{failed.request(), {}}, asked_(failed.damaged_peers()),
    asked_ms_(now_ms), end_(failed.end()) {
  request_.range.id = id;
  request_.range.to = end_;
  for_each_effect(failed.own().rows, [this](std::string_view key, auto) {
    if (key < end_)
      request_.keys.emplace_back(key);
  });
}

void overlap_repair::receive(member_index from, const rows_reply& reply) {
  auto peer = std::find(asked_.begin(), asked_.end(), from);
  if (reply.id != request_.range.id || peer == asked_.end())
    return;
  asked_.erase(peer);
  row_changes known;
  auto add = [&](std::string_view key, auto value) {
    if (key >= request_.range.from)
      known.emplace(key, value);
  };
  if (reply.what != rows_reply::kind::known || reply.end <= request_.range.from
      || !for_each_effect(reply.rows, add))
    return;
  // Peers can differ only in rows that an awaited entry has changed.
  changes_.merge(known);
  end_ = std::min(end_, reply.end);
  changes_.erase(changes_.lower_bound(end_), changes_.end());
  awaited_ = std::max(awaited_, reply.applied);
}

} // namespace covey::core
