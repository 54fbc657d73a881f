#include "covey/client/backup/record_parts.hpp"

#include "covey/core/base/check.hpp"
#include "covey/core/leaderless/mergeable/visible_entries.hpp"
#include "covey/core/leaderless/records/record.hpp"

#include <algorithm>

namespace covey::client {

namespace {

core::sibling* only_value(std::optional<core::record>& x) {
  if (!x || core::has_entries(*x))
    return nullptr;
  auto& all = x->siblings;
  auto is_value = [](const core::sibling& s) {
    return !s.tombstone;
  };
  return std::count_if(all.begin(), all.end(), is_value) == 1
           ? &*std::find_if(all.begin(), all.end(), is_value)
           : nullptr;
}

} // namespace

std::optional<record_elements> elements_of(std::string_view record) {
  auto decoded = core::decode_record(record);
  const auto* x = only_value(decoded);
  auto kind = x != nullptr ? core::kind_of(x->value) : core::value_kind::string;
  if (kind == core::value_kind::string)
    return std::nullopt;
  auto items = core::decode_items(x->value, kind);
  if (!items)
    return std::nullopt;
  return record_elements{kind, std::move(*items)};
}

std::string with_elements(std::string_view record,
                          const core::collection_items& items) {
  auto decoded = core::decode_record(record);
  auto* x = only_value(decoded);
  COVEY_CHECK(x != nullptr);
  auto value = core::encode_items(items, core::kind_of(x->value));
  x->value = value;
  std::string result;
  core::encode(*decoded, result);
  return result;
}

std::string value_of_record(std::string_view record) {
  auto decoded = core::decode_record(record);
  const auto* x = only_value(decoded);
  return x != nullptr ? std::string{x->value} : std::string{};
}

std::string with_value(std::string_view record, std::string_view value) {
  auto decoded = core::decode_record(record);
  std::string result;
  if (auto* x = only_value(decoded)) {
    x->value = value;
    core::encode(*decoded, result);
  }
  return result;
}

std::string part_record(std::string_view value, uint64_t expires_at_ms,
                        core::request_id origin) {
  core::record record;
  auto& part = record.siblings.emplace_back();
  // The leader tells the parts of different values apart by their dots.
  part.id = {origin.high, 1};
  part.stamp = 1;
  part.expires_at_ms = expires_at_ms;
  part.value = value;
  record.seen.advance(part.id);
  std::string result;
  core::encode(record, result);
  return result;
}

std::string without_entries(std::string record, uint64_t now_ms) {
  auto decoded = core::decode_record(record);
  if (!decoded || !core::has_entries(*decoded))
    return record;
  auto state = core::visible_value(*decoded, {now_ms, 0});
  if (state.value)
    return part_record(*state.value, state.expires_at_ms,
                       {core::version_hash(*decoded) | 1, 0});
  std::string empty;
  core::encode(core::record{}, empty);
  return empty;
}

bool is_last_part(std::string_view record) {
  auto elements = elements_of(record);
  return elements && elements->items.empty();
}

} // namespace covey::client
