#include "covey/core/linearizable/rows/row_layer.hpp"

#include <iterator>
#include <vector>

namespace covey::core {

namespace {

constexpr size_t max_spare_changes = 2048;
constexpr size_t max_spare_change_bytes = 512;

thread_local std::vector<row_layer::change_map::node_type> spare_changes;

} // namespace

std::string prefix_end(std::string prefix) {
  while (prefix.back() == '\xff')
    prefix.pop_back();
  prefix.back() = static_cast<char>(static_cast<uint8_t>(prefix.back()) + 1);
  return prefix;
}

std::optional<std::string_view> row_layer::get(std::string_view key) {
  auto i = changes_.empty() ? changes_.end() : changes_.find(row_probe{key});
  if (i == changes_.end())
    return below_.get(key);
  return i->second.value;
}

std::pair<row_layer::change_map::iterator, bool>
row_layer::find_or_add(std::string_view key) {
  row_probe wanted{key};
  auto i = changes_.lower_bound(wanted);
  if (i != changes_.end() && !row_order{}(wanted, i->first))
    return {i, false};
  if (spare_changes.empty())
    return {changes_.emplace_hint(i, row_name{wanted}, change{}), true};
  auto node = std::move(spare_changes.back());
  spare_changes.pop_back();
  node.key().become(wanted);
  node.mapped().entry = 0;
  node.mapped().command = {};
  return {changes_.insert(i, std::move(node)), true};
}

void row_layer::recycle(change_map::node_type x) {
  const auto& value = x.mapped().value;
  auto bytes = x.key().capacity() + (value ? value->capacity() : 0);
  if (bytes <= max_spare_change_bytes
      && spare_changes.size() < max_spare_changes)
    spare_changes.push_back(std::move(x));
}

void row_layer::scan(std::string_view from, std::string_view to,
                     const row_visitor& visit) {
  auto next = changes_.lower_bound(row_probe{from});
  if (next == changes_.end() || !(next->first < to))
    return below_.scan(from, to, visit);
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

void row_layer::scan_backwards(std::string_view from, std::string_view to,
                               const row_visitor& visit) {
  auto next = std::make_reverse_iterator(changes_.lower_bound(row_probe{to}));
  auto goes_on = true;
  auto visit_changes_from = [&](std::string_view first) {
    auto has_first = false;
    for (; goes_on && next != changes_.rend() && next->first >= first; ++next) {
      const auto& [key, x] = *next;
      has_first = key == first;
      goes_on = !x.value || visit(key, *x.value);
    }
    return has_first;
  };
  below_.scan_backwards(from, to,
                        [&](std::string_view key, std::string_view value) {
                          auto is_hidden = visit_changes_from(key);
                          if (goes_on && !is_hidden)
                            goes_on = visit(key, value);
                          return goes_on;
                        });
  visit_changes_from(from);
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
