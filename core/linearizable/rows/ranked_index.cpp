#include "covey/core/linearizable/rows/ranked_index.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Each change rewrites one node per level, so nodes are small.
constexpr size_t max_node_entries = 32;
/// DO NOT CHANGE: a key of this size or more has an overflow row.
constexpr size_t inline_key_bytes = 64;

template <class Entries>
uint64_t keys_below(const Entries& xs, size_t end) {
  uint64_t result = 0;
  for (size_t i = 0; i < end; ++i)
    result += xs[i].count;
  return result;
}

} // namespace

std::string ranked_index::row_of(uint64_t id) const {
  return row_key::numbered(prefix_, id);
}

[[gnu::flatten]] ranked_index::node&
ranked_index::load(uint64_t id, std::optional<uint8_t> level) {
  auto [position, is_new] = nodes_.try_emplace(id);
  auto& result = position->second;
  if (!is_new)
    return result;
  auto row = db_.get_row(row_of(id));
  if (!row && id == 0)
    return result;
  byte_reader in{bytes_.emplace_front(row.value_or(""))};
  result.level = in.u8();
  if (id == 0)
    last_id_ = in.varint();
  result.entries.reserve(max_node_entries + 1);
  while (in.ok() && in.remaining() > 0) {
    auto& x = result.entries.emplace_back();
    x.key = in.bytes();
    if (x.key.size() >= inline_key_bytes)
      x.overflow = in.varint();
    if (result.level > 0) {
      x.child = in.varint();
      x.count = in.varint();
    }
  }
  if (!in.ok() || result.entries.empty()
      || result.level != level.value_or(result.level)) {
    db_.fail_damaged();
    result = {};
  }
  return result;
}

ranked_index::node& ranked_index::child_of(const node& parent, size_t index) {
  auto level = static_cast<uint8_t>(parent.level - 1);
  auto& result = load(parent.entries[index].child, level);
  // Only damage can lead back to a node that is loaded already.
  if (result.level > level) {
    db_.fail_damaged();
    return nodes_[UINT64_MAX];
  }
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

void ranked_index::release_key(entry& x) {
  if (x.overflow != 0)
    db_.put_row(row_of(std::exchange(x.overflow, 0)), std::nullopt);
  x.key = {};
}

std::vector<ranked_index::step> ranked_index::find(std::string_view key) {
  auto& root = load(0);
  std::vector<step> path;
  path.reserve(root.level + 1U);
  path.push_back({0, &root, 0});
  for (;;) {
    auto& here = path.back();
    auto& xs = here.at->entries;
    auto is_leaf = here.at->level == 0;
    auto first = xs.begin() + (is_leaf ? 0 : 1);
    auto next = std::partition_point(first, xs.end(), [&](const entry& x) {
      return compare(x, key) < (is_leaf ? 0 : 1);
    });
    here.index = static_cast<size_t>(next - first);
    if (is_leaf)
      return path;
    path.push_back({xs[here.index].child, &child_of(*here.at, here.index), 0});
  }
}

bool ranked_index::is_at(const step& leaf, std::string_view key) {
  const auto& xs = leaf.at->entries;
  return leaf.index < xs.size() && compare(xs[leaf.index], key) == 0;
}

uint64_t ranked_index::size() {
  const auto& xs = load(0).entries;
  return keys_below(xs, xs.size());
}

uint64_t ranked_index::rank(std::string_view key) {
  uint64_t result = 0;
  for (const auto& x : find(key))
    result += keys_below(x.at->entries, x.index);
  return result;
}

ranked_index::entry ranked_index::split(node& left, size_t first) {
  auto id = ++last_id_;
  auto& right = nodes_[id];
  auto middle = left.entries.begin() + static_cast<ptrdiff_t>(first);
  right = {left.level, true, {middle, left.entries.end()}};
  left.entries.resize(first);
  entry result;
  if (left.level > 0) {
    std::swap(result.key, right.entries.front().key);
    std::swap(result.overflow, right.entries.front().overflow);
  } else if (first > 0) {
    // The shortest bound that separates the leaves.
    auto low = full_key(left.entries.back());
    auto high = full_key(right.entries.front());
    auto common
      = std::mismatch(low.begin(), low.end(), high.begin(), high.end()).second
        - high.begin();
    result = make_entry(high.substr(0, static_cast<size_t>(common) + 1));
  }
  result.child = id;
  result.count = keys_below(right.entries, right.entries.size());
  return result;
}

bool ranked_index::insert(std::string_view key) {
  auto path = find(key);
  if (is_at(path.back(), key))
    return false;
  // Ascending keys, as in a queue, leave full nodes behind.
  auto appends = std::all_of(path.begin(), path.end(), [](const step& x) {
    return x.index + (x.at->level > 0 ? 1 : 0) == x.at->entries.size();
  });
  std::optional<entry> added = make_entry(key);
  for (auto x = path.rbegin(); x != path.rend(); ++x) {
    auto& xs = x->at->entries;
    x->at->changed = true;
    if (x->at->level > 0)
      xs[x->index++].count += 1 - (added ? added->count : 0);
    if (added)
      xs.insert(xs.begin() + static_cast<ptrdiff_t>(x->index), *added);
    added.reset();
    if (xs.size() > max_node_entries)
      added = split(*x->at, appends ? xs.size() - 1 : xs.size() / 2);
  }
  if (added) {
    auto& root = *path.front().at;
    auto left = split(root, 0);
    root.entries = {left, *added};
    ++root.level;
  }
  return true;
}

bool ranked_index::erase(std::string_view key) {
  auto path = find(key);
  if (!is_at(path.back(), key))
    return false;
  erase_at(path);
  return true;
}

std::string_view ranked_index::take(uint64_t rank) {
  std::vector<step> path{{0, &load(0), 0}};
  for (;;) {
    auto& here = path.back();
    const auto& xs = here.at->entries;
    for (; here.index < xs.size() && rank >= xs[here.index].count; ++here.index)
      rank -= xs[here.index].count;
    if (here.index == xs.size()) {
      db_.fail_damaged();
      return {};
    }
    if (here.at->level == 0) {
      auto result = full_key(xs[here.index]);
      erase_at(path);
      return result;
    }
    path.push_back({xs[here.index].child, &child_of(*here.at, here.index), 0});
  }
}

void ranked_index::erase_at(const std::vector<step>& path) {
  for (const auto& x : path) {
    auto& xs = x.at->entries;
    x.at->changed = true;
    if (--xs[x.index].count > 0)
      continue;
    release_key(xs[x.index]);
    xs.erase(xs.begin() + static_cast<ptrdiff_t>(x.index));
    if (x.at->level > 0 && !xs.empty())
      release_key(xs.front());
  }
  auto& root = *path.front().at;
  while (root.level > 0 && root.entries.size() == 1) {
    auto& child = child_of(root, 0);
    root.entries = std::exchange(child.entries, {});
    root.level = child.level;
    child.changed = true;
  }
  if (root.entries.empty())
    root.level = 0;
}

void ranked_index::visit_below(const node& from, uint64_t first,
                               uint64_t& count, const visitor& f) {
  for (size_t i = 0; i < from.entries.size() && count > 0; ++i) {
    const auto& x = from.entries[i];
    if (first >= x.count)
      first -= x.count;
    else if (from.level == 0)
      count = f(full_key(x)) ? count - 1 : 0;
    else
      visit_below(child_of(from, i), std::exchange(first, 0), count, f);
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
    if (!std::exchange(x.changed, false))
      continue;
    std::optional<std::string> row;
    if (!x.entries.empty()) {
      // The keys of one node usually have similar sizes.
      constexpr size_t usual_number_bytes = 8;
      row.emplace().reserve(
        x.entries.size() * (x.entries.back().key.size() + usual_number_bytes));
      byte_writer out{*row};
      out.u8(x.level);
      if (id == 0)
        out.varint(last_id_);
      for (const auto& item : x.entries) {
        out.bytes(item.key);
        if (item.overflow != 0)
          out.varint(item.overflow);
        if (x.level > 0) {
          out.varint(item.child);
          out.varint(item.count);
        }
      }
    }
    db_.put_row(row_of(id), std::move(row));
  }
}

} // namespace covey::core
