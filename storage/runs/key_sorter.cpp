#include "covey/storage/runs/key_sorter.hpp"

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <endian.h>
#include <iterator>
#include <new>
#include <utility>

namespace covey::storage {

namespace {

/// Two lists are merged unless one is more than this many times as long.
constexpr size_t list_size_ratio = 8;

} // namespace

inline key_sorter::ordered_key::ordered_key(std::string_view key) : bytes(key) {
  // GCC would replace a memcpy of bounded size with a slower loop.
  std::char_traits<char>::move(reinterpret_cast<char*>(head.data()), key.data(),
                               std::min(key.size(), sizeof(head)));
  head
    = {be64toh(head[0]), be64toh(head[1]), be64toh(head[2]), be64toh(head[3])};
}

[[gnu::always_inline]] inline bool
key_sorter::ordered_key::operator<(const ordered_key& other) const {
#pragma GCC unroll 4
  for (size_t i = 0; i < head.size(); ++i)
    if (head[i] != other.head[i])
      return head[i] < other.head[i];
  return bytes < other.bytes;
}

void key_sorter::add(std::string_view key) {
  auto count = added_.load(std::memory_order_relaxed);
  new (&recent_[count]) ordered_key{key};
  added_.store(++count, std::memory_order_release);
  if (count < max_unsorted)
    return;
  std::lock_guard<std::mutex> lock{mutex_};
  sort_recent();
  sorted_ = 0;
  added_ = 0;
}

size_t key_sorter::lists() const {
  std::lock_guard<std::mutex> lock{mutex_};
  return lists_.size();
}

void key_sorter::sort_recent() const {
  auto count = added_.load(std::memory_order_acquire);
  if (count == sorted_)
    return;
  sorted_list keys(recent_.data() + sorted_, recent_.data() + count);
  std::sort(keys.begin(), keys.end());
  insert(std::move(keys));
  sorted_ = count;
}

void key_sorter::merge_lists() const {
  auto are_mergeable = [](const auto& shorter, const auto& longer) {
    return longer->size() <= list_size_ratio * shorter->size()
           && longer->size() + shorter->size() <= max_merged;
  };
  for (size_t merged = 0; merged < max_merged;) {
    auto pair
      = std::adjacent_find(lists_.rbegin(), lists_.rend(), are_mergeable);
    if (pair == lists_.rend())
      return;
    const auto& x = *pair[0];
    const auto& y = *pair[1];
    sorted_list keys;
    keys.reserve(x.size() + y.size());
    std::merge(x.begin(), x.end(), y.begin(), y.end(),
               std::back_inserter(keys));
    merged += keys.size();
    lists_.erase(pair.base() - 2, pair.base());
    insert(std::move(keys));
  }
}

void key_sorter::insert(sorted_list keys) const {
  auto shorter = std::partition_point(lists_.begin(), lists_.end(),
                                      [&keys](const auto& x) {
                                        return x->size() >= keys.size();
                                      });
  lists_.insert(shorter, std::make_shared<const sorted_list>(std::move(keys)));
}

key_sorter::cursor::cursor(const key_sorter& keys, std::string_view from) {
  {
    std::lock_guard<std::mutex> lock{keys.mutex_};
    keys.sort_recent();
    keys.merge_lists();
    lists_ = keys.lists_;
  }
  ordered_key start{from};
  positions_.reserve(lists_.size());
  for (const auto& list : lists_) {
    const auto* first = list->data();
    positions_.push_back(
      {std::lower_bound(first, first + list->size(), start), list.get()});
  }
}

template <int Direction>
std::optional<std::string_view> key_sorter::cursor::step() {
  auto key_at = [](const position& x) -> const ordered_key& {
    return x.at[Direction > 0 ? 0 : -1];
  };
  auto is_at_end = [](const position& x) {
    return x.at == x.list->data() + (Direction > 0 ? x.list->size() : 0);
  };
  auto comes_later = [key_at](const position& x, const position& y) {
    return Direction > 0 ? key_at(y) < key_at(x) : key_at(x) < key_at(y);
  };
  auto& heap = positions_;
  if (direction_ != Direction) {
    COVEY_CHECK(direction_ == 0);
    direction_ = Direction;
    heap.erase(std::remove_if(heap.begin(), heap.end(), is_at_end), heap.end());
    std::make_heap(heap.begin(), heap.end(), comes_later);
  }
  if (heap.empty())
    return std::nullopt;
  std::pop_heap(heap.begin(), heap.end(), comes_later);
  auto result = key_at(heap.back()).bytes;
  heap.back().at += Direction;
  if (is_at_end(heap.back())) {
    heap.pop_back();
  } else {
    // The caller reads the row that is stored beside the key.
    __builtin_prefetch(key_at(heap.back()).bytes.data());
    std::push_heap(heap.begin(), heap.end(), comes_later);
  }
  return result;
}

std::optional<std::string_view> key_sorter::cursor::next() {
  return step<1>();
}

std::optional<std::string_view> key_sorter::cursor::previous() {
  return step<-1>();
}

} // namespace covey::storage
