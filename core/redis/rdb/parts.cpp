#include "covey/core/redis/rdb/parts.hpp"

#include <algorithm>

namespace covey::core::rdb {

const char* to_string(loss x) {
  return x == loss::idempotency_ids ? "the IDs that make XADD idempotent"
                                    : "nothing";
}

void part_builder::add(std::string field, std::string value) {
  auto size = field.size() + value.size();
  if (items_.size() == max_items
      || (!items_.empty() && bytes_ + size > max_bytes))
    flush(false);
  bytes_ += size;
  items_.emplace_back(std::move(field), std::move(value));
}

void part_builder::flush(bool is_last) {
  value_part part{kind_, {}, {items_.begin(), items_.end()}, is_last, lost};
  auto& items = part.items;
  if (kind_ == value_kind::stream)
    items.emplace_back("a", stream_head);
  std::sort(items.begin(), items.end());
  auto same_field = [](const auto& x, const auto& y) {
    return x.first == y.first;
  };
  if (in_.skipped_bytes == 0) {
    if (std::adjacent_find(items.begin(), items.end(), same_field)
        != items.end())
      in_.fail_damaged("an element occurs twice");
    if (in_.ok())
      consume_(part);
  }
  items_.clear();
  bytes_ = 0;
}

bool part_joiner::add(value_part& part) {
  kind_ = part.kind;
  text_ = std::move(part.text);
  bytes_ += text_.size();
  if (kind_ == value_kind::stream && find_item(part.items, "a") != nullptr)
    items_.erase("a");
  auto expected = items_.size() + part.items.size();
  for (const auto& [field, value] : part.items) {
    bytes_ += field.size() + value.size();
    items_.emplace_hint(items_.end(), field, value);
  }
  return items_.size() == expected;
}

std::string part_joiner::take_packed_value() {
  return kind_ == value_kind::string
           ? pack_string(std::move(text_))
           : encode_items({items_.begin(), items_.end()}, kind_);
}

} // namespace covey::core::rdb
