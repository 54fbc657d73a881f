#include "covey/actors/storage/table_reader.hpp"

#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/repair/merkle_tree.hpp"
#include "covey/messages/trees.hpp"
#include "covey/storage/layout.hpp"

#include <utility>

namespace covey {

rows_page table_reader_state::read(const rows_query& query) {
  if (config.begin)
    std::exchange(config.begin, nullptr)();
  if (!session)
    session = config.engine->open_session();
  rows_page page;
  size_t rows = 0;
  size_t bytes = 0;
  auto more = false;
  auto visit = [&](std::string_view key, std::string_view value) {
    if (rows == config.max_rows || bytes >= config.max_bytes) {
      more = true;
      return false;
    }
    ++rows;
    bytes += value.size();
    page.last.assign(key);
    storage::record_position position;
    storage::parse_record_key(key, position);
    core::group_slot at{position.group, position.slot};
    if (page.slots.empty() || !(page.slots.back().at == at))
      page.slots.push_back({at, {}, false});
    auto& slot = page.slots.back();
    if (auto r = core::decode_record(value))
      slot.rows.push_back({core::tree_key_hash(storage::named_part(key)),
                           core::version_hash(*r)});
    else
      slot.damaged = true;
    return true;
  };
  auto result = session->scan(query.table, query.from, query.to, visit);
  // The slots before a damaged block can still get their trees.
  more = more || (storage::is_damage(result) && rows > 0);
  page.ok = result == storage::status::ok || more;
  page.end = page.ok && !more;
  return page;
}

table_reader_actor::behavior_type
table_reader(table_reader_actor::stateful_pointer<table_reader_state> self,
             const table_reader_config& config) {
  auto& st = self->state;
  st.config = config;
  return {
    [&st](const rows_query& query) {
      return st.read(query);
    },
  };
}

} // namespace covey
