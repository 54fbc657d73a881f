// The questions of an exchange, and what counts as an answer to them.

#include "covey/core/leaderless/repair/exchange.hpp"
#include "covey/core/leaderless/repair/merkle_tree.hpp"

#include <algorithm>
#include <iterator>

namespace covey::core {

namespace {

bool has_parts(question_kind kind) {
  return kind != question_kind::sums && kind != question_kind::roots;
}

/// Is this what was asked about `part`?
bool fits(const part_answer& a, const slot_part& part, question_kind kind) {
  if (!a.ok)
    return true;
  if (kind == question_kind::leaves)
    return a.sums.size() == size_t{1} << part.depth && a.next.empty();
  return std::all_of(a.keys.begin(), a.keys.end(), [&](const auto& k) {
    return kind == question_kind::keys
             ? std::binary_search(part.leaves.begin(), part.leaves.end(),
                                  leaf_of(k.key_hash, part.depth))
             : std::binary_search(part.keys.begin(), part.keys.end(),
                                  k.key_hash);
  });
}

} // namespace

size_t exchange::shared_in(const slot_range& r) const {
  auto first = std::lower_bound(shared_.begin(), shared_.end(), r.first);
  auto end = std::upper_bound(shared_.begin(), shared_.end(), r.last);
  return static_cast<size_t>(end - first);
}

void exchange::add_ranges(question_kind kind,
                          const std::vector<slot_range>& ranges) {
  std::vector<slot_range> some;
  size_t slots = 0;
  for (const auto& r : ranges) {
    auto more = shared_in(r);
    auto full
      = some.size() == max_exchange_ranges
        || (kind == question_kind::roots && slots + more > max_exchange_roots);
    if (full && !some.empty()) {
      add_inquiry(kind, std::exchange(some, {}), {});
      slots = 0;
    }
    some.push_back(r);
    slots += more;
  }
  if (!some.empty())
    add_inquiry(kind, std::move(some), {});
}

void exchange::add_inquiry(question_kind kind, std::vector<slot_range> ranges,
                           std::vector<slot_part> parts) {
  auto number = ++last_id_;
  auto& x = inquiries_[number];
  x.question.kind = kind;
  x.question.ranges = std::move(ranges);
  x.question.parts = std::move(parts);
  for (auto whom : both_sides)
    to_ask_.emplace_back(number, whom);
}

exchange_question exchange::question_for(const inquiry& x, side whom) const {
  auto result = x.question;
  const auto& way = x.ways[index_of(whom)];
  result.parts.erase(result.parts.begin(),
                     result.parts.begin() + static_cast<ptrdiff_t>(way.part));
  if (!result.parts.empty())
    result.parts.front().after = way.after;
  return result;
}

std::optional<exchange_ask> exchange::next_ask(uint64_t now_ms) {
  if (to_ask_.empty() || open_.size() >= config_.max_open)
    return std::nullopt;
  auto [number, whom] = to_ask_.front();
  to_ask_.pop_front();
  exchange_ask result{whom, question_for(inquiries_.at(number), whom)};
  result.question.id = ++last_id_;
  open_[result.question.id] = {number, whom, now_ms};
  return result;
}

bool exchange::accept(inquiry& x, side from, exchange_answer& answer) const {
  auto& way = x.ways[index_of(from)];
  const auto& q = x.question;
  if (!has_parts(q.kind)) {
    size_t expected = 0;
    for (const auto& r : q.ranges)
      expected += q.kind == question_kind::sums ? 1 : shared_in(r);
    if (answer.roots.size() != expected)
      return false;
    way.roots = std::move(answer.roots);
    way.done = true;
    return true;
  }
  if (answer.parts.empty() || way.part + answer.parts.size() > q.parts.size())
    return false;
  for (size_t i = 0; i < answer.parts.size(); ++i) {
    auto& a = answer.parts[i];
    // Only the last one may go on.
    if (!fits(a, q.parts[way.part], q.kind)
        || (!a.next.empty() && i + 1 < answer.parts.size()))
      return false;
    auto goes_on = !way.after.empty();
    way.after = a.ok ? a.next : std::string{};
    if (goes_on) {
      auto& known = way.parts.back();
      known.ok = known.ok && a.ok;
      std::move(a.keys.begin(), a.keys.end(), std::back_inserter(known.keys));
    } else {
      way.parts.push_back(std::move(a));
    }
    if (way.after.empty())
      ++way.part;
  }
  way.done = way.part == q.parts.size();
  return true;
}

void exchange::answered(side from, exchange_answer answer, uint64_t now_ms) {
  auto i = open_.find(answer.id);
  if (i == open_.end() || i->second.whom != from)
    return;
  auto number = i->second.inquiry;
  auto& x = inquiries_.at(number);
  open_.erase(i);
  if (!accept(x, from, answer)) {
    drop(number);
  } else if (!x.ways[index_of(from)].done) {
    to_ask_.emplace_front(number, from);
  } else if (x.ways[0].done && x.ways[1].done) {
    auto whole = std::move(x);
    inquiries_.erase(number);
    finish(whole);
  }
  go_on(now_ms);
}

void exchange::failed(side from, uint64_t question, uint64_t now_ms) {
  auto i = open_.find(question);
  if (i == open_.end() || i->second.whom != from)
    return;
  drop(i->second.inquiry);
  go_on(now_ms);
}

void exchange::drop(uint64_t number) {
  const auto& q = inquiries_.at(number).question;
  for (const auto& part : q.parts)
    cohort_[part.slot].failed = true;
  for (const auto& r : q.ranges)
    progress_.left += shared_in(r);
  inquiries_.erase(number);
  for (auto i = open_.begin(); i != open_.end();)
    i = i->second.inquiry == number ? open_.erase(i) : std::next(i);
  to_ask_.erase(std::remove_if(to_ask_.begin(), to_ask_.end(),
                               [number](const auto& x) {
                                 return x.first == number;
                               }),
                to_ask_.end());
}

} // namespace covey::core
