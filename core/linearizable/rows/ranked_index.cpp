#include "covey/core/linearizable/rows/ranked_index.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace covey::core {

namespace {

/// Each change rewrites one node per level, so nodes are small.
constexpr size_t max_node_entries = 32;
/// DO NOT CHANGE: a key of this size or more has an overflow row.
constexpr size_t inline_key_bytes = 64;

/// The offset after the entry at `at`, whose key has no overflow row.
size_t end_of_short_entry(std::string_view entries, size_t at, bool is_leaf) {
  at += 1U + static_cast<uint8_t>(entries[at]);
  for (auto varints = is_leaf ? 0 : 2; varints > 0; --varints)
    while (at < entries.size() && static_cast<uint8_t>(entries[at++]) >= 0x80) {
    }
  return at;
}

/// The offset of the last entry of a node that is less than `key`, or 0. Only
/// the entries before the first overflow row count.
size_t skip_smaller_entries(std::string_view entries, bool is_leaf,
                            std::string_view key) {
  std::array<uint16_t, max_node_entries> offsets{};
  auto* end = offsets.begin();
  for (size_t at = 0; at < entries.size() && end != offsets.end()
                      && static_cast<uint8_t>(entries[at]) < inline_key_bytes;
       at = end_of_short_entry(entries, at, is_leaf))
    *end++ = static_cast<uint16_t>(at);
  end = std::partition_point(offsets.begin(), end, [&](size_t at) {
    return is_less_key(
      entries.substr(at + 1, static_cast<uint8_t>(entries[at])), key);
  });
  return end != offsets.begin() ? end[-1] : 0;
}

} // namespace

std::string_view ranked_index::row_of(uint64_t id) {
  auto big_endian = htobe64(id);
  std::memcpy(&row_[row_.size() - sizeof(id)], &big_endian, sizeof(id));
  return row_;
}

ranked_index::node& ranked_index::load(uint64_t id,
                                       std::optional<uint8_t> level) {
  auto [position, is_new] = nodes_.try_emplace(id);
  auto& result = position->second;
  if (!is_new)
    return result;
  auto row = db_.get_row(row_of(id));
  if (!row && id == 0)
    return result;
  byte_reader in{row.value_or("")};
  auto own_level = in.u8();
  if (id == 0)
    last_id_ = in.varint();
  if (!in.ok() || in.done() || own_level != level.value_or(own_level)) {
    db_.fail_damaged();
    return result;
  }
  result.level = own_level;
  result.entries.reserve(in.remaining() + inline_key_bytes);
  byte_writer{result.entries}.raw(in.raw(in.remaining()));
  return result;
}

ranked_index::node& ranked_index::child_of(const cursor& parent) {
  auto level = static_cast<uint8_t>(parent.at->level - 1);
  auto& result = load(parent.found.child, level);
  // Only damage can lead back to a node that is loaded already.
  if (result.level > level) {
    db_.fail_damaged();
    return nodes_[UINT64_MAX] = {};
  }
  return result;
}

[[gnu::always_inline]] inline bool ranked_index::advance(cursor& x) {
  const auto& bytes = x.at->entries;
  x.keys_before += x.is_valid() ? x.found.count : 0;
  x.begin = x.end;
  if (x.begin == bytes.size())
    return false;
  byte_reader in{{bytes.data() + x.begin, bytes.size() - x.begin}};
  x.found.key = in.bytes();
  x.found.overflow = x.found.key.size() >= inline_key_bytes ? in.varint() : 0;
  if (x.at->level > 0) {
    x.found.child = in.varint();
    x.found.count = in.varint();
  }
  if (!in.ok()) {
    db_.fail_damaged();
    x.begin = x.end = bytes.size();
    return false;
  }
  x.end = bytes.size() - in.remaining();
  return true;
}

ranked_index::cursor ranked_index::first_of(node& x) {
  cursor result{&x};
  advance(result);
  return result;
}

std::string_view ranked_index::full_key(const entry& x) {
  if (x.overflow == 0)
    return x.key;
  auto [position, is_new] = long_keys_.try_emplace(x.overflow, x.key);
  auto& result = position->second;
  if (!is_new)
    return result;
  auto rest = db_.get_row(row_of(x.overflow));
  if (rest && !rest->empty())
    result.append(rest->substr(1));
  else
    db_.fail_damaged();
  return result;
}

int ranked_index::compare(const entry& x, std::string_view key) {
  auto result = x.key.compare(key.substr(0, inline_key_bytes));
  return result == 0 && x.overflow != 0 ? full_key(x).compare(key) : result;
}

ranked_index::entry ranked_index::make_entry(std::string_view key) {
  entry result{bytes_.emplace_front(key.substr(0, inline_key_bytes))};
  if (key.size() >= inline_key_bytes) {
    result.overflow = ++last_id_;
    long_keys_[result.overflow] = key;
    // Rows of elements are never empty, so the last inline byte is repeated.
    db_.put_row(row_of(result.overflow),
                std::string{key.substr(inline_key_bytes - 1)});
  }
  return result;
}

void ranked_index::release_key(const entry& x) {
  if (x.overflow != 0)
    db_.put_row(row_of(x.overflow), std::nullopt);
}

void ranked_index::append_entry(const entry& x, uint8_t level,
                                std::string& out) {
  byte_writer writer{out};
  writer.bytes(x.key);
  if (x.key.size() >= inline_key_bytes)
    writer.varint(x.overflow);
  if (level > 0) {
    writer.varint(x.child);
    writer.varint(x.count);
  }
}

void ranked_index::rewrite(cursor& x) {
  std::string bytes;
  append_entry(x.found, x.at->level, bytes);
  x.at->entries.replace(x.begin, x.end - x.begin, bytes);
  x.end = x.begin + bytes.size();
}

void ranked_index::set_count(cursor& x, uint64_t count) {
  // Usually only the lowest seven bits change, which are the first byte.
  auto is_small_change = count >> 7 == x.found.count >> 7;
  x.found.count = count;
  if (!is_small_change)
    return rewrite(x);
  auto at = x.end - 1;
  for (auto rest = count >> 7; rest != 0; rest >>= 7)
    --at;
  x.at->entries[at] = static_cast<char>(count < 0x80 ? count : count | 0x80);
}

ranked_index::path ranked_index::find(std::string_view key) {
  auto* next = &load(0);
  path result;
  result.reserve(next->level + 1U);
  for (;; next = &child_of(result.back())) {
    auto is_leaf = next->level == 0;
    auto precedes = [&](const cursor& x) {
      return compare(x.found, key) < (is_leaf ? 0 : 1);
    };
    auto offset = skip_smaller_entries(next->entries, is_leaf, key);
    cursor x{next, offset, offset};
    if (!is_leaf)
      advance(x);
    auto& last = result.emplace_back(x);
    while (advance(x) && x.found.overflow == 0 && precedes(x))
      last = x;
    // Comparing a long key can read a row, so the rest needs a binary search.
    if (x.is_valid() && x.found.overflow != 0) {
      path rest{x};
      while (advance(x))
        rest.push_back(x);
      auto end = std::partition_point(rest.begin(), rest.end(), precedes);
      last = end != rest.begin() ? end[-1] : last;
      x = end != rest.end() ? *end : x;
    }
    if (is_leaf) {
      last = x;
      return result;
    }
  }
}

bool ranked_index::is_at(const cursor& leaf, std::string_view key) {
  return leaf.is_valid() && compare(leaf.found, key) == 0;
}

uint64_t ranked_index::size() {
  cursor x{&load(0)};
  while (advance(x)) {
  }
  return x.keys_before;
}

uint64_t ranked_index::rank(std::string_view key) {
  uint64_t result = 0;
  for (const auto& step : find(key)) {
    cursor x{step.at};
    while (advance(x) && x.begin < step.begin) {
    }
    result += x.keys_before;
  }
  return result;
}

size_t ranked_index::count_entries(node& x) {
  size_t result = 0;
  size_t at = 0;
  for (; at < x.entries.size()
         && static_cast<uint8_t>(x.entries[at]) < inline_key_bytes;
       ++result)
    at = end_of_short_entry(x.entries, at, x.level == 0);
  at = std::min(at, x.entries.size());
  for (cursor next{&x, at, at}; advance(next);)
    ++result;
  return result;
}

ranked_index::entry ranked_index::split(node& left, size_t first) {
  auto middle = first_of(left);
  entry last;
  for (; first > 0; --first, advance(middle))
    last = middle.found;
  entry result;
  if (left.level > 0) {
    result.key = bytes_.emplace_front(middle.found.key);
    result.overflow = middle.found.overflow;
    middle.found.key = {};
    rewrite(middle);
  } else if (middle.begin > 0) {
    // The shortest bound that separates the leaves.
    auto low = full_key(last);
    auto high = full_key(middle.found);
    auto common
      = std::mismatch(low.begin(), low.end(), high.begin(), high.end()).second
        - high.begin();
    result = make_entry(high.substr(0, static_cast<size_t>(common) + 1));
  }
  result.child = ++last_id_;
  auto& right = nodes_[result.child];
  right = {left.level, true, left.entries.substr(middle.begin)};
  left.entries.resize(middle.begin);
  cursor x{&right};
  while (advance(x)) {
  }
  result.count = x.keys_before;
  return result;
}

bool ranked_index::insert(std::string_view key) {
  auto steps = find(key);
  if (is_at(steps.back(), key) || db_.status() != operation_status::ok)
    return false;
  // Ascending keys, as in a queue, leave full nodes behind.
  auto appends = std::all_of(steps.begin(), steps.end(), [](const cursor& x) {
    return (x.at->level > 0 ? x.end : x.begin) == x.at->entries.size();
  });
  std::optional<entry> added = make_entry(key);
  for (auto x = steps.rbegin(); x != steps.rend(); ++x) {
    auto& here = *x->at;
    here.changed = true;
    if (here.level > 0)
      set_count(*x, x->found.count + 1 - (added ? added->count : 0));
    if (!added)
      continue;
    std::string bytes;
    append_entry(*std::exchange(added, std::nullopt), here.level, bytes);
    here.entries.insert(here.level > 0 ? x->end : x->begin, bytes);
    if (auto count = count_entries(here); count > max_node_entries)
      added = split(here, appends ? count - 1 : count / 2);
  }
  if (added) {
    auto& root = *steps.front().at;
    auto left = split(root, 0);
    ++root.level;
    append_entry(left, root.level, root.entries);
    append_entry(*added, root.level, root.entries);
  }
  return true;
}

bool ranked_index::erase(std::string_view key) {
  auto steps = find(key);
  if (!is_at(steps.back(), key) || db_.status() != operation_status::ok)
    return false;
  erase_at(steps);
  return true;
}

std::string_view ranked_index::take(uint64_t rank) {
  path steps;
  for (auto* next = &load(0);; next = &child_of(steps.back())) {
    cursor x{next};
    while (advance(x) && rank >= x.keys_before + x.found.count) {
    }
    if (!x.is_valid()) {
      db_.fail_damaged();
      return {};
    }
    rank -= x.keys_before;
    steps.push_back(x);
    if (next->level == 0) {
      std::string_view result
        = x.found.overflow != 0
            ? full_key(x.found)
            : std::string_view{bytes_.emplace_front(x.found.key)};
      erase_at(steps);
      return result;
    }
  }
}

void ranked_index::erase_at(path& steps) {
  for (auto& x : steps) {
    x.at->changed = true;
    if (x.found.count > 1) {
      set_count(x, x.found.count - 1);
      continue;
    }
    release_key(x.found);
    x.at->entries.erase(x.begin, x.end - x.begin);
    if (x.at->level == 0 || x.begin > 0 || x.at->entries.empty())
      continue;
    auto front = first_of(*x.at);
    release_key(front.found);
    front.found.key = {};
    rewrite(front);
  }
  auto& root = *steps.front().at;
  while (root.level > 0) {
    auto only = first_of(root);
    if (!only.is_valid() || only.end != root.entries.size())
      break;
    auto& child = child_of(only);
    root.entries = std::exchange(child.entries, {});
    root.level = child.level;
    child.changed = true;
  }
  if (root.entries.empty())
    root.level = 0;
}

void ranked_index::visit_below(node& from, uint64_t first, uint64_t& count,
                               const visitor& f) {
  for (cursor x{&from}; count > 0 && advance(x);) {
    if (first >= x.found.count)
      first -= x.found.count;
    else if (from.level == 0)
      count = f(full_key(x.found)) ? count - 1 : 0;
    else
      visit_below(child_of(x), std::exchange(first, 0), count, f);
  }
}

void ranked_index::visit(uint64_t first, uint64_t count, const visitor& f) {
  visit_below(load(0), first, count, f);
}

std::vector<std::string> ranked_index::range(uint64_t first, uint64_t count) {
  std::vector<std::string> result;
  visit(first, count, [&result](std::string_view key) {
    result.emplace_back(key);
    return true;
  });
  return result;
}

void ranked_index::save() {
  for (auto& [id, x] : nodes_) {
    if (!x.changed)
      continue;
    std::optional<std::string> row;
    if (!x.entries.empty()) {
      std::string header(1, static_cast<char>(x.level));
      if (id == 0)
        byte_writer{header}.varint(last_id_);
      row = std::move(x.entries.insert(0, header));
    }
    db_.put_row(row_of(id), std::move(row));
  }
  nodes_.clear();
}

} // namespace covey::core
