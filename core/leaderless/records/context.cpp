#include "covey/core/leaderless/records/context.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/leaderless/records/context_decoder.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

namespace covey::core {

namespace {

bool inc_less(const dot& x, const dot& y) {
  return x.inc < y.inc;
}

/// First entry of `xs` under `inc` or a higher incarnation.
template <class Entries>
auto lower_bound_inc(Entries& xs, incarnation inc) {
  return std::partition_point(xs.begin(), xs.end(), [inc](const dot& d) {
    return d.inc < inc;
  });
}

bool valid(const dot& d) {
  return d.inc != 0 && d.counter != 0;
}

bool strictly_ascending(const context::entries& xs) {
  return std::adjacent_find(xs.begin(), xs.end(),
                            [](const dot& x, const dot& y) {
                              return !(x < y);
                            })
         == xs.end();
}

/// Adds the entries of `other` that `xs` lacks. Both are sorted by `less`.
template <class Less>
void unite(context::entries& xs, const context::entries& other, Less less) {
  // A few insertions cost less than a new vector.
  constexpr size_t max_inserted = 8;
  if (other.size() <= max_inserted) {
    for (const auto& d : other)
      if (auto i = std::lower_bound(xs.begin(), xs.end(), d, less);
          i == xs.end() || less(d, *i))
        xs.insert(i, d);
    return;
  }
  context::entries both;
  both.reserve(xs.size() + other.size());
  std::set_union(xs.begin(), xs.end(), other.begin(), other.end(),
                 std::back_inserter(both), less);
  xs = std::move(both);
}

} // namespace

bool context::is_canonical() const {
  if (!std::all_of(vector_.begin(), vector_.end(), valid)
      || !std::all_of(singles_.begin(), singles_.end(), valid)
      || !strictly_ascending(singles_))
    return false;
  for (size_t i = 1; i < vector_.size(); ++i)
    if (vector_[i - 1].inc >= vector_[i].inc)
      return false;
  return std::all_of(singles_.begin(), singles_.end(), [this](const dot& d) {
    return counter(d.inc) < d.counter;
  });
}

std::optional<context> context::from_parts(entries vector, entries singles) {
  context result;
  result.vector_ = std::move(vector);
  result.singles_ = std::move(singles);
  if (!result.is_canonical())
    return std::nullopt;
  return result;
}

bool context::has_single(const dot& d) const {
  return std::binary_search(singles_.begin(), singles_.end(), d);
}

bool context::covers(const context& other) const {
  for (const auto& theirs : other.vector_) {
    auto known = counter(theirs.inc);
    // Single dots can fill what the vector part lacks.
    while (known < theirs.counter && covers(dot{theirs.inc, known + 1}))
      ++known;
    if (known < theirs.counter)
      return false;
  }
  return std::all_of(other.singles_.begin(), other.singles_.end(),
                     [this](const dot& d) {
                       return covers(d);
                     });
}

void context::advance(const dot& d) {
  COVEY_CHECK(d.inc != 0);
  if (d.counter == 0)
    return;
  auto i = lower_bound_inc(vector_, d.inc);
  if (i == vector_.end() || i->inc != d.inc)
    vector_.insert(i, d);
  else if (i->counter < d.counter)
    i->counter = d.counter;
  compact();
}

void context::add(const dot& d) {
  COVEY_CHECK(valid(d));
  if (!covers(d))
    singles_.insert(std::lower_bound(singles_.begin(), singles_.end(), d), d);
}

void context::join(const context& other) {
  auto missing = false;
  auto i = vector_.begin();
  for (const auto& theirs : other.vector_) {
    i = std::lower_bound(i, vector_.end(), theirs, inc_less);
    if (i == vector_.end() || i->inc != theirs.inc)
      missing = true;
    else
      i->counter = std::max(i->counter, theirs.counter);
  }
  if (missing)
    unite(vector_, other.vector_, inc_less);
  auto is_covered = [this](const dot& d) {
    return counter(d.inc) >= d.counter;
  };
  if (!std::all_of(other.singles_.begin(), other.singles_.end(), is_covered))
    unite(singles_, other.singles_, std::less<>{});
  compact();
}

uint64_t context::search_counter(incarnation inc) const {
  auto i = lower_bound_inc(vector_, inc);
  return i != vector_.end() && i->inc == inc ? i->counter : 0;
}

void context::forget(incarnation inc) {
  auto is_of_inc = [inc](const dot& d) {
    return d.inc == inc;
  };
  vector_.erase(std::remove_if(vector_.begin(), vector_.end(), is_of_inc),
                vector_.end());
  singles_.erase(std::remove_if(singles_.begin(), singles_.end(), is_of_inc),
                 singles_.end());
}

void context::limit_singles(size_t limit) {
  if (singles_.size() > limit)
    singles_.erase(singles_.begin(),
                   singles_.end() - static_cast<std::ptrdiff_t>(limit));
}

void context::forget_oldest_singles(size_t limit) {
  while (singles_.size() > limit) {
    // Sorted by incarnation, then by counter.
    auto longest = singles_.begin();
    std::ptrdiff_t most = 0;
    for (auto i = singles_.begin(); i != singles_.end();) {
      auto end = std::find_if(i, singles_.end(), [i](const dot& d) {
        return d.inc != i->inc;
      });
      if (end - i > most) {
        most = end - i;
        longest = i;
      }
      i = end;
    }
    singles_.erase(longest);
  }
}

// Contiguous single dots stay single: counters are given per shard, so the gap
// between two dots of a key says nothing about writes in between.
void context::compact() {
  if (singles_.empty())
    return;
  auto covered = [this](const dot& d) {
    return counter(d.inc) >= d.counter;
  };
  singles_.erase(std::remove_if(singles_.begin(), singles_.end(), covered),
                 singles_.end());
}

bool operator==(const context& x, const context& y) {
  return x.vector() == y.vector() && x.singles() == y.singles();
}

void encode(const context& c, byte_writer& out) {
  out.varint(c.vector().size());
  for (const auto& d : c.vector()) {
    out.u64(d.inc);
    out.varint(d.counter);
  }
  out.varint(c.singles().size());
  for (const auto& d : c.singles())
    encode(d, c.vector(), out);
}

std::optional<context> decode_context(byte_reader& in) {
  context result;
  if (!context_decoder::read(in, result))
    return std::nullopt;
  return result;
}

void encode(const dot& d, const context::entries& vector, byte_writer& out) {
  auto i = lower_bound_inc(vector, d.inc);
  if (i != vector.end() && i->inc == d.inc) {
    out.varint(static_cast<uint64_t>(i - vector.begin()) + 1);
  } else {
    out.varint(0);
    out.u64(d.inc);
  }
  out.varint(d.counter);
}

std::optional<dot> decode_dot(byte_reader& in, const context::entries& vector) {
  dot result;
  if (!context_decoder::read(in, vector, result))
    return std::nullopt;
  return result;
}

} // namespace covey::core
