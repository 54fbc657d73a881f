#include "covey/core/leaderless/records/forgotten_requests.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/leaderless/records/request_memory.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// `e` has been executed in `r`, and its value is not there any more.
bool is_replaced(const record& r, const executed_request& e) {
  return r.seen.covers(e.id)
         && std::none_of(r.siblings.begin(), r.siblings.end(),
                         [&e](const sibling& s) {
                           return s.request == e.request;
                         });
}

bool is_alive(const record& r, const dot& id) {
  return std::any_of(r.siblings.begin(), r.siblings.end(),
                     [&id](const sibling& s) {
                       return s.id == id;
                     });
}

/// Rows of two generations lie side by side; the next one goes over the older.
constexpr uint32_t rows_of_generation = 1u << 31;

void encode(const executed_request& e, byte_writer out) {
  out.u64(e.request.high);
  out.u64(e.request.low);
  out.u64(e.id.inc);
  out.varint(e.id.counter);
  out.varint(e.stamp);
  out.u8(e.superseded ? 1 : 0);
}

executed_request decode(byte_reader& in) {
  executed_request e;
  e.request.high = in.u64();
  e.request.low = in.u64();
  e.id.inc = in.u64();
  e.id.counter = in.varint();
  e.stamp = in.varint();
  e.superseded = in.u8() != 0;
  return e;
}

} // namespace

void forgotten_requests::restore(const std::vector<std::string>& rows) {
  auto generation_of = [](const std::string& bytes) {
    return byte_reader{bytes}.u64();
  };
  for (const auto& x : rows)
    generation_ = std::max(generation_, generation_of(x));
  for (const auto& x : rows) {
    auto age = generation_ - generation_of(x);
    if (age > 1)
      continue;
    rows_ += age == 0 ? 1 : 0;
    byte_reader in{x};
    in.u64();
    while (in.remaining() > 0) {
      auto e = decode(in);
      if (!in.ok())
        break;
      (age == 0 ? newer_ : older_).put(e);
    }
  }
  if (newer_.size() >= capacity_)
    end_generation();
}

void forgotten_requests::end_generation() {
  std::swap(older_, newer_);
  newer_.clear();
  ++generation_;
  rows_ = 0;
}

void forgotten_requests::dropped(const std::vector<executed_request>& requests,
                                 const record& now, bool outlives) {
  if (requests.empty())
    return;
  auto add = [&](executed_request e) {
    e.superseded |= outlives && is_replaced(now, e);
    const auto* known = newer_.find(e.request);
    if (known != nullptr && known->superseded >= e.superseded
        && !is_alive(now, known->id))
      return;
    fresh_.push_back(e);
    if (outlives)
      encode(e, byte_writer{unsaved_});
  };
  // Of two dots of a request the last one is kept: the value tells its own.
  for (auto alive : {true, false})
    for (const auto& e : requests)
      if (is_alive(now, e.id) == alive)
        add(e);
}

void forgotten_requests::remember(const executed_request& request) {
  fresh_.push_back(request);
  encode(request, byte_writer{unsaved_});
}

std::optional<forgotten_requests::row> forgotten_requests::to_save() const {
  if (unsaved_.empty())
    return std::nullopt;
  row result;
  result.place = generation_ % 2 * rows_of_generation + rows_;
  byte_writer{result.bytes}.u64(generation_);
  result.bytes += unsaved_;
  return result;
}

void forgotten_requests::committed(uint64_t now_us) {
  for (const auto& e : fresh_)
    newer_.put(e);
  fresh_.clear();
  rows_ += unsaved_.empty() ? 0 : 1;
  unsaved_.clear();
  if (newer_.size() < capacity_)
    return;
  end_generation();
  older_since_us_ = std::exchange(newer_since_us_, now_us);
}

std::optional<executed_request>
forgotten_requests::find(const request_id& id) const {
  for (const auto* x : {&newer_, &older_})
    if (const auto* found = x->find(id))
      return *found;
  return std::nullopt;
}

bool forgotten_requests::drop_replaced(const record& stored,
                                       record& incoming) const {
  if (stored.executed.size() < record::max_executed)
    return false;
  auto is_known = [&](const sibling& s) {
    if (!s.request || is_alive(stored, s.id))
      return false;
    auto e = find(s.request);
    // The merge removes a covered dot anyway, but a get that read a duplicate
    // before this replica covered it still needs the correction.
    return e && (e->id != s.id || !stored.seen.covers(s.id))
           && (e->superseded || is_replaced(stored, *e));
  };
  auto& siblings = incoming.siblings;
  auto end
    = std::remove_if(siblings.begin(), siblings.end(), [&](const sibling& s) {
        if (!is_known(s))
          return false;
        for (auto& e : incoming.executed)
          e.superseded |= e.request == s.request;
        return true;
      });
  auto dropped = end != siblings.end();
  siblings.erase(end, siblings.end());
  return dropped;
}

void forgotten_requests::remind(record& stored, const context& seen) const {
  if (stored.executed.size() < record::max_executed)
    return;
  std::vector<executed_request> others;
  for (const auto& s : stored.siblings) {
    if (!s.request || seen.covers(s.id))
      continue;
    if (auto e = find(s.request); e && seen.covers(e->id))
      others.push_back(*e);
  }
  learn(stored, others);
}

bool remembers_since(const record& r, uint64_t asked_us,
                     conflict_policy policy) {
  return r.executed.size() < remembered_requests(policy)
         || r.executed.back().stamp < asked_us;
}

} // namespace covey::core
