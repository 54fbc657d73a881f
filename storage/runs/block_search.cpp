#include "covey/storage/runs/block_search.hpp"

#include "covey/core/runs/packed_rows.hpp"
#include "covey/storage/wiredtiger_blocks.hpp"

#include <algorithm>

namespace covey::storage {

namespace {

using optional_key = std::optional<std::string>;

std::string key_after_block(std::string_view rows) {
  std::string_view last;
  for (core::runs::packed_row row; core::runs::take_row(rows, row);)
    last = row.key;
  return std::string{last} + '\0';
}

optional_key if_damaged(const wiredtiger_cursor& cursor, std::string key) {
  return cursor.error() == bad_block_error ? optional_key{std::move(key)}
                                           : std::nullopt;
}

optional_key find_damage_start(const damage_search& x, std::string_view key) {
  auto sample = std::lower_bound(x.samples.begin(), x.samples.end(), key);
  for (;;) {
    auto is_first = sample == x.samples.begin();
    wiredtiger_cursor cursor{x.session, x.uri};
    if (!seek_block(cursor, is_first ? x.first_key : *--sample)) {
      if (is_first || cursor.error() != bad_block_error)
        return if_damaged(cursor, x.first_key);
      continue;
    }
    auto start = key_after_block(cursor.value());
    while (cursor.next() && cursor.key() != end_of_blocks_key
           && cursor.key().substr(1) <= key)
      start = key_after_block(cursor.value());
    return if_damaged(cursor, std::move(start));
  }
}

optional_key find_damage_end(const damage_search& x, std::string_view key,
                             const std::string& start) {
  auto sample = std::upper_bound(x.samples.begin(), x.samples.end(), key);
  for (;;) {
    auto is_last = sample == x.samples.end();
    auto end = x.last_key + '\0';
    wiredtiger_cursor cursor{x.session, x.uri};
    if (!seek_block(cursor, is_last ? x.last_key : *sample++)) {
      if (is_last || cursor.error() != bad_block_error)
        return if_damaged(cursor, std::move(end));
      continue;
    }
    do
      end = cursor.key().substr(1);
    while (end > start && cursor.previous());
    return if_damaged(cursor, std::move(end));
  }
}

} // namespace

bool seek_block(wiredtiger_cursor& cursor, std::string_view key) {
  std::string wanted;
  wanted.reserve(key.size() + 1);
  wanted.append(1, block_key_prefix).append(key);
  return cursor.seek_floor(wanted);
}

std::optional<std::pair<std::string, std::string>>
damage_search::run(std::string_view key) const {
  if (wiredtiger_cursor{session, uri}.error() == bad_block_error)
    return std::pair{first_key, last_key + '\0'};
  auto start = find_damage_start(*this, key);
  auto end = start ? find_damage_end(*this, key, *start) : std::nullopt;
  if (!end)
    return std::nullopt;
  return std::pair{std::move(*start), std::move(*end)};
}

} // namespace covey::storage
