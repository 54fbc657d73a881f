#include "covey/actors/storage/request_history.hpp"

#include "covey/actors/storage/system_rows.hpp"
#include "covey/storage/layout.hpp"

#include <string>
#include <vector>

namespace covey {

using storage::status;

bool request_history::load(storage::session& session) {
  std::vector<std::string> rows;
  auto collect = [&rows](std::string_view, std::string_view value) {
    rows.emplace_back(value);
  };
  if (!visit_prefix(session, storage::forgotten_prefix(context_.config.shard),
                    collect))
    return false;
  requests_.restore(rows);
  return true;
}

status request_history::before_commit(storage::session& session) {
  auto row = requests_.to_save();
  if (!row)
    return status::ok;
  return session.put(storage::system_table,
                     storage::forgotten_row(context_.config.shard, row->place),
                     row->bytes);
}

void request_history::committed() {
  requests_.committed(context_.node->wall_us());
}

void request_history::rolled_back() {
  requests_.rolled_back();
}

} // namespace covey
