#include "covey/core/linearizable/rows/data_size.hpp"

#include "covey/core/linearizable/rows/row_format.hpp"

#include <utility>

namespace covey::core {

namespace {

constexpr size_t max_counted_bytes_per_scan = 4 << 20;

size_t bytes_of_row(std::string_view key,
                    std::optional<std::string_view> value) {
  return value ? key.size() + value->size() : 0;
}

} // namespace

data_size::data_size(row_reader& rows) : rows_(rows) {
  byte_reader in{rows.get(row_key::data_size).value_or("")};
  bytes_ = in.varint();
  cursor_ = in.bytes();
  if (in.done())
    return;
  bytes_ = 0;
  cursor_ = row_key::all_data;
}

void data_size::remember(std::string_view key,
                         std::optional<std::string_view> value) {
  known_key_ = key;
  known_bytes_ = bytes_of_row(key, value);
}

void data_size::note(std::string_view key,
                     const std::optional<std::string>& value) {
  auto is_known = key == known_key_;
  if (is_known)
    known_key_.clear();
  if (key.front() != row_key::all_data.front()
      || (!is_complete() && key >= cursor_))
    return;
  bytes_ += bytes_of_row(key, value);
  bytes_ -= std::min<uint64_t>(
    bytes_, is_known ? known_bytes_ : bytes_of_row(key, rows_.get(key)));
  has_changed_ = true;
}

size_t data_size::scan(size_t budget) {
  // The rows of a drop that is not applied yet would go without a `note`.
  auto awaits_drop = false;
  rows_.scan(row_key::drop, prefix_end(std::string{row_key::drop}),
             [&awaits_drop](std::string_view, std::string_view) {
               awaits_drop = true;
               return false;
             });
  if (awaits_drop)
    return budget;
  size_t count = 0;
  auto max_bytes = bytes_ + max_counted_bytes_per_scan;
  rows_.scan(std::exchange(cursor_, {}),
             prefix_end(std::string{row_key::all_data}),
             [&](std::string_view key, std::string_view value) {
               if (count++ >= budget || bytes_ >= max_bytes)
                 cursor_ = key;
               else
                 bytes_ += bytes_of_row(key, value);
               return cursor_.empty();
             });
  has_changed_ = true;
  return count;
}

std::optional<std::string> data_size::take_row() {
  if (!std::exchange(has_changed_, false))
    return std::nullopt;
  std::string result;
  byte_writer out{result};
  out.varint(bytes_);
  out.bytes(cursor_);
  return result;
}

} // namespace covey::core
