#include "covey/core/dynamodb/api/backups/restored_table.hpp"

#include "covey/core/dynamodb/api/tables/table_settings.hpp"
#include "covey/core/dynamodb/rows/call_format.hpp"
#include "covey/core/dynamodb/rows/item_keys.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"

namespace covey::core::dynamodb {

table_record restored_table(const table_record& source, std::string name,
                            uint64_t time_ms) {
  auto settings = decode_table_settings(source.settings);
  settings.tags.clear();
  settings.insights.clear();
  settings.is_protected = false;
  table_record result{std::move(name),
                      {0, 0, source.schema.keys, source.schema.indexes},
                      encode(settings)};
  for (auto& index : result.schema.indexes)
    index.part = 0;
  result.restored = {
    source.name, source.schema.id, source.created_ms, {}, false, time_ms, true};
  // Replicas are not restored, so nothing tells which of several regions to
  // keep.
  if (source.regions.size() == 1)
    result.regions = source.regions;
  return result;
}

void for_each_key_of_item(
  const table_schema& target, std::string_view value, uint64_t now_ms,
  const std::function<void(std::string, std::string)>& add) {
  auto attributes = decode_stored_item(value).decode();
  add(item_key(target, attributes), std::string{value});
  for (const auto& index : target.indexes) {
    if (!has_key(index.keys, attributes))
      continue;
    auto entry = entry_of(target, index, attributes);
    add(entry_key(target, index, attributes),
        encode(stored_item{size_of(entry), encode_attributes(entry)}, now_ms));
  }
}

} // namespace covey::core::dynamodb
