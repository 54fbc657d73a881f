#include "covey/core/linearizable/rows/streams/stream_patches.hpp"

#include "covey/core/linearizable/rows/streams/consumer_group.hpp"
#include "covey/core/linearizable/rows/streams/stream_parts.hpp"

namespace covey::core::streams {

namespace {

/// More deletions of one operation share a span.
constexpr size_t max_separate_deletions = 64;

std::string entry_element_key(entry_id id) {
  return to_key(id, "e");
}

/// The least ID whose element key is not below `bound`.
std::optional<entry_id> first_id_from(std::string bound) {
  if (bound <= "e")
    return min_id;
  if (bound.front() != 'e')
    return std::nullopt;
  auto key_bytes = entry_element_key(min_id).size();
  auto is_after = bound.size() > key_bytes;
  bound.resize(key_bytes);
  byte_reader in{std::string_view{bound}.substr(1)};
  auto id = read_id(in);
  return is_after ? successor(id) : id;
}

/// Up to `count` IDs of the span's entries.
std::vector<entry_id> ids_in_span(stream& entries, const element_span& x,
                                  uint64_t count) {
  auto first = first_id_from(x.first);
  auto end = first_id_from(x.end);
  if (!first || (end && !(*first < *end)))
    return {};
  auto result = entries.ids_in({*first, end.value_or(max_id)}, count);
  if (end && !result.empty() && result.back() == *end)
    result.pop_back();
  return result;
}

bool has_key(const element_span& x, std::string_view key) {
  return x.first <= key && key < x.end;
}

/// The state, and the number in the prefix of the entries.
std::pair<stream_state, uint64_t> parse_head_value(std::string_view value) {
  byte_reader in{value};
  auto state = read_state(in);
  in.varint();
  return {state, in.varint()};
}

uint64_t read_groups(database& db, const key_head& head, uint64_t cursor,
                     collection_patch& out) {
  collection_part part{max_piece_items, max_piece_bytes};
  auto next = read_items(db, head, cursor, part);
  for (const auto& [field, value] : part.sorted_items())
    out.add(std::string{field}, std::string{value});
  return next;
}

} // namespace

std::optional<element_changes> changed_elements(const changed_rows& rows,
                                                std::string_view old_value,
                                                std::string_view value) {
  auto [old, old_number] = parse_head_value(old_value);
  auto [now, number] = parse_head_value(value);
  if (number != old_number)
    return std::nullopt;
  span_set spans;
  std::vector<entry_id> deleted;
  for (const auto& row : rows) {
    byte_reader in{row.name};
    if (in.u8() != entries_tag) {
      spans.add(span_of_element(stream_groups_key));
      continue;
    }
    if (in.varint() != number || in.u8() != 'e')
      continue;
    auto id = read_id(in);
    auto span = span_of_element(entry_element_key(id));
    // The spans of consecutive additions touch, and those of trims overlap.
    if (old.last_id < id)
      span.first = entry_element_key(old.last_id) + '\0';
    else if (row.is_deleted && now.max_deleted_id < id)
      span.first = "e";
    else if (deleted.push_back(id); deleted.size() > max_separate_deletions)
      span.first = entry_element_key(deleted.front());
    spans.add(std::move(span));
  }
  return element_changes{0, spans.spans()};
}

uint64_t read_patch(database& db, const key_head& head,
                    const std::vector<element_span>& wanted, uint64_t cursor,
                    collection_patch& out) {
  if (cursor >= first_group_cursor)
    return read_groups(db, head, cursor, out);
  stream entries{db, head};
  size_t bytes = 0;
  auto is_full = [&] {
    return bytes >= max_piece_bytes || out.items.size() >= max_piece_items
           || db.status() != operation_status::ok;
  };
  for (const auto& span : wanted) {
    if (is_full())
      return 0;
    out.spans.push_back(span);
    if (span.first == stream_groups_key)
      return read_groups(db, head, first_group_cursor, out);
    if (has_key(span, stream_state_key)) {
      std::string state;
      byte_writer value{state};
      write_state(value, entries.state);
      out.add(std::string{stream_state_key}, std::move(state));
    }
    for (auto id : ids_in_span(entries, span, max_piece_items + 1)) {
      if (is_full()) {
        out.spans.back().end = entry_element_key(id);
        return 0;
      }
      auto row = entries.find(id);
      if (!row)
        db.fail_damaged();
      out.add(entry_element_key(id), std::string{row.value_or("")});
      bytes += out.items.back().value.size();
      hold_element(db, out.items.back().value.size());
    }
  }
  return 0;
}

void clear_spans(database& db, key_head& head, const collection_patch& x) {
  stream entries{db, head};
  if (!x.items.empty() && x.items.front().key == stream_state_key) {
    byte_reader in{x.items.front().value};
    entries.state = read_state(in);
  }
  for (const auto& span : x.spans) {
    for (auto id : ids_in_span(entries, span, UINT64_MAX))
      entries.erase(id);
    while (has_key(span, stream_groups_key) && entries.groups().size() > 0
           && db.status() == operation_status::ok)
      consumer_group::destroy(entries, entries.groups().at(0).name);
  }
  head = entries.save();
}

} // namespace covey::core::streams
