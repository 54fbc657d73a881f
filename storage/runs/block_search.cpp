#include "covey/storage/runs/block_search.hpp"

#include "covey/core/runs/packed_rows.hpp"
#include "covey/storage/wiredtiger/blocks.hpp"

#include <utility>

namespace covey::storage {

namespace {

/// Longer than any key of a segment.
constexpr size_t key_length_limit = 16 << 10;
/// Larger than any page of a segment's index.
constexpr size_t max_probed_block_bytes = 256 << 10;
/// So many more damaged blocks on each side join a range.
constexpr size_t max_joined_blocks = 32;

std::string key_after_block(std::string_view rows) {
  std::string_view last;
  for (core::runs::packed_row row; core::runs::take_row(rows, row);)
    last = row.key;
  return std::string{last} + '\0';
}

std::string last_key_with_prefix(std::string prefix) {
  prefix.resize(key_length_limit, '\xff');
  return prefix;
}

/// The least key for which `holds` is true. It must be true for all greater
/// keys. Finds one byte after the other, each by bisection.
template <class Predicate>
std::string least_key_with(const Predicate& holds) {
  std::string result;
  while (result.size() < key_length_limit && !holds(result)) {
    int low = 0;
    for (int high = UINT8_MAX; low < high;) {
      int middle = (low + high) / 2;
      if (holds(last_key_with_prefix(result + static_cast<char>(middle))))
        high = middle;
      else
        low = middle + 1;
    }
    result.push_back(static_cast<char>(low));
  }
  return result;
}

} // namespace

bool seek_block(wiredtiger_cursor& cursor, std::string_view key) {
  std::string wanted;
  wanted.reserve(key.size() + 1);
  wanted.append(1, block_key_prefix).append(key);
  return cursor.seek_floor(wanted);
}

std::string key_before(std::string end) {
  if (end.back() == '\0') {
    end.pop_back();
    return end;
  }
  end.back() = static_cast<char>(static_cast<uint8_t>(end.back()) - 1);
  return last_key_with_prefix(std::move(end));
}

std::string damage_search::block_at(std::string_view key) {
  if (has_failed_)
    return {};
  block_watch watch{uri_, max_probed_block_bytes};
  wiredtiger_cursor cursor{session_, uri_};
  if (seek_block(cursor, key))
    return std::string{cursor.key()};
  has_failed_ = cursor.error() != bad_block_error;
  return std::to_string(watch.offset());
}

std::string damage_search::start_of_block(std::string_view key) {
  auto block = block_at(key);
  return least_key_with([&](std::string_view x) {
    return x >= key || (x >= first_key_ && block_at(x) == block);
  });
}

std::string damage_search::end_of_block(std::string_view key) {
  auto block = block_at(key);
  return least_key_with([&](std::string_view x) {
    return x > key && (x > last_key_ || block_at(x) != block);
  });
}

std::optional<std::string> damage_search::end_of_rows(std::string_view key) {
  block_watch watch{uri_};
  wiredtiger_cursor cursor{session_, uri_};
  if (seek_block(cursor, key))
    return key_after_block(cursor.value());
  if (cursor.error() != bad_block_error)
    has_failed_ = true;
  else if (!std::exchange(has_reported_, true))
    watch.report_damage();
  return std::nullopt;
}

bool damage_search::has_new_damage(std::string_view key) {
  return !has_failed_ && !damage_.at(key) && !end_of_rows(key);
}

void damage_search::add_range_around(std::string_view key) {
  auto from = start_of_block(key);
  for (size_t i = 0; i < max_joined_blocks && from > first_key_
                     && has_new_damage(key_before(from));
       ++i)
    from = start_of_block(key_before(from));
  auto to = end_of_block(key);
  for (size_t i = 0;
       i < max_joined_blocks && to <= last_key_ && has_new_damage(to); ++i)
    to = end_of_block(to);
  if (!has_failed_ && from <= key && key < to)
    damage_.add(from, to);
}

void damage_search::run(std::string_view key) {
  auto rows_end = end_of_rows(key);
  if (!rows_end)
    return add_range_around(key);
  // The read has stepped from a readable block to the next one.
  auto next = end_of_block(key);
  if (next <= last_key_ && has_new_damage(next))
    add_range_around(next);
  if (!has_failed_ && *rows_end < next && damage_.at(next))
    damage_.add_empty(*rows_end, next);
}

} // namespace covey::storage
