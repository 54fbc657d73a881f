#include "covey/core/leaderless/mergeable/visible_entries.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/leaderless/mergeable/key_expiry.hpp"

#include <algorithm>
#include <deque>
#include <utility>

namespace covey::core {

namespace {

struct element_summary {
  explicit element_summary(const std::vector<sibling>& entries) {
    for (const auto& s : entries) {
      auto counts = is_counter(s.entry);
      auto*& newest = counts ? newest_total : newest_register;
      if (newest == nullptr || is_older(*newest, s))
        newest = &s;
      if (counts)
        sum = add_totals(sum, decode_total(decode_entry(s).value));
    }
  }

  std::string_view text() const {
    return newest_register != nullptr ? decode_entry(*newest_register).value
                                      : std::string_view{};
  }
  std::optional<counter_total> number() const {
    if (newest_register == nullptr)
      return sum;
    if (auto base = to_integer(text()))
      return add_totals(sum, *base);
    if (newest_total != nullptr && is_older(*newest_register, *newest_total))
      return sum;
    return std::nullopt;
  }

  const sibling* newest_register = nullptr;
  const sibling* newest_total = nullptr;
  counter_total sum = 0;
};

} // namespace

visible_entries::visible_entries(const record& r, const visibility& when) {
  key_expiry found{r, when.emptied_us};
  if (found.current != nullptr && expiry_of(*found.current) <= when.now_ms)
    found.elapsed = std::exchange(found.current, nullptr);
  if (found.elapsed != nullptr)
    elapsed = *found.elapsed;
  if (found.current != nullptr)
    expiry = *found.current;
  auto hidden_until = elapsed ? last_expiring_stamp(*elapsed) : when.emptied_us;
  auto is_data = [hidden_until](const sibling& s) {
    return !s.tombstone && s.stamp > hidden_until && s.entry != entry_kind::none
           && s.entry != entry_kind::expiry;
  };
  const sibling* newest = nullptr;
  for (const auto& s : r.siblings)
    if (is_data(s) && (newest == nullptr || is_older(*newest, s)))
      newest = &s;
  if (newest == nullptr)
    return;
  type = type_of(newest->entry);
  for (const auto& s : r.siblings)
    if (is_data(s) && type_of(s.entry) == type)
      elements[decode_entry(s).name].push_back(s);
}

value_state visible_entries::render() const {
  value_state result;
  if (elements.empty())
    return result;
  result.expires_at_ms = expires_at_ms();
  if (type == value_kind::string) {
    result.value = element_value(elements.begin()->second);
    return result;
  }
  std::deque<std::string> values;
  collection_items items;
  items.reserve(elements.size());
  for (const auto& [name, entries] : elements) {
    auto& item = items.emplace_back(name, std::string_view{});
    if (type == value_kind::hash)
      item.second = values.emplace_back(element_value(entries));
  }
  result.value = encode_items(items, type);
  return result;
}

std::optional<std::string_view> visible_entries::plain_string() const {
  if (elements.empty() || type != value_kind::string)
    return std::nullopt;
  element_summary x{elements.begin()->second};
  return x.newest_total == nullptr ? std::optional{x.text()} : std::nullopt;
}

std::string element_value(const std::vector<sibling>& entries) {
  element_summary x{entries};
  auto number = x.newest_total != nullptr ? x.number() : std::nullopt;
  return number ? to_decimal(*number) : std::string{x.text()};
}

std::optional<counter_total>
element_number(const std::vector<sibling>& entries) {
  return element_summary{entries}.number();
}

value_state visible_value(const record& r, const visibility& when) {
  if (has_entries(r))
    return visible_entries{r, when}.render();
  const sibling* newest = nullptr;
  for (const auto& s : r.siblings)
    if (!s.tombstone && s.stamp > when.emptied_us
        && (s.expires_at_ms == 0 || s.expires_at_ms > when.now_ms)
        && (newest == nullptr || is_older(*newest, s)))
      newest = &s;
  value_state result;
  if (newest != nullptr) {
    result.value = std::string{newest->value};
    result.expires_at_ms = newest->expires_at_ms;
  }
  return result;
}

} // namespace covey::core
