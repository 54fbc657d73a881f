#include "covey/core/types/row_layer.hpp"

namespace covey::core {

std::string prefix_end(std::string prefix) {
  while (prefix.back() == '\xff')
    prefix.pop_back();
  prefix.back() = static_cast<char>(static_cast<uint8_t>(prefix.back()) + 1);
  return prefix;
}

std::optional<std::string_view> row_layer::get(std::string_view key) {
  auto i = changes_.find(key);
  if (i == changes_.end())
    return below_.get(key);
  return i->second.value;
}

void row_layer::scan(std::string_view from, std::string_view to,
                     const row_visitor& visit) {
  auto next = changes_.lower_bound(from);
  auto goes_on = true;
  auto visit_change = [&] {
    const auto& [key, x] = *next++;
    goes_on = !x.value || visit(key, *x.value);
  };
  auto visit_changes_before = [&](std::string_view end) {
    while (goes_on && next != changes_.end() && next->first < end)
      visit_change();
  };
  below_.scan(from, to, [&](std::string_view key, std::string_view value) {
    visit_changes_before(key);
    if (goes_on && next != changes_.end() && next->first == key)
      visit_change();
    else if (goes_on)
      goes_on = visit(key, value);
    return goes_on;
  });
  visit_changes_before(to);
}

void append_effect(std::string& effects, std::string_view key,
                   std::optional<std::string_view> value) {
  byte_writer out{effects};
  out.bytes(key);
  out.varint(value ? value->size() + 1 : 0);
  if (value)
    out.raw(*value);
}

} // namespace covey::core
