#include "covey/core/linearizable/applied_view.hpp"

#include <utility>

namespace covey::core {

void applied_view::note_bookkeeping(std::string_view key) {
  switch (key.front()) {
    // Nothing that a plain read uses in memory depends on these.
    case row_key::totals.front():
    case row_key::sessions.front():
    case row_key::requests.front():
    case row_key::request_lists.front():
    case row_key::request_clock.front():
    case row_key::request_deadlines.front():
    case row_key::garbage.front():
    case row_key::drop.front():
    case row_key::pins.front():
    case row_key::undo.front():
    case row_key::feed_state.front():
    case row_key::feed_chunks.front():
    case row_key::size.front():
    case row_key::data_size.front():
    case row_key::standby_mark.front():
      return;
    case row_key::intents.front():
      resolving_until_ = open_entry;
      return;
    default:
      block();
  }
}

void applied_view::seal(uint64_t index) {
  for (auto* x : {&blocked_until_, &resolving_until_})
    if (*x == open_entry)
      *x = index;
}

void applied_view::set_open(bool is_open, leader_notes& notes) {
  is_open_ = is_open;
  notes.hides_pending_writes = is_open && !overlay_.changes().empty();
  overlay_.below().allow_misses(is_open);
}

bool applied_view::has_dependency(database& db) {
  // A read changes rows when it finds an expired key. It must wait until the
  // deletion is applied, or a leader with a slower clock could return the key.
  return std::exchange(has_dependency_, false)
         || (!db.changes().changes().empty()
             && !is_planted(planted_, raft::planted_bug::skip_pending_expiry));
}

row_reader& applied_view::rows() {
  return is_planted(planted_, raft::planted_bug::read_uncommitted)
           ? overlay_
           : overlay_.below();
}

std::optional<std::string_view> applied_view::get(std::string_view key) {
  if (may_be_acknowledged())
    if (auto i = overlay_.changes().find(row_probe{key});
        i != overlay_.changes().end())
      has_dependency_ |= !is_planted(
        planted_, i->second.value ? raft::planted_bug::skip_pending_key
                                  : raft::planted_bug::skip_pending_tombstone);
  return rows().get(key);
}

void applied_view::check_range(std::string_view from, std::string_view to) {
  if (!may_be_acknowledged()
      || is_planted(planted_, raft::planted_bug::skip_pending_range))
    return;
  auto i = overlay_.changes().lower_bound(row_probe{from});
  has_dependency_ |= i != overlay_.changes().end() && i->first < to;
}

void applied_view::scan(std::string_view from, std::string_view to,
                        const row_visitor& visit) {
  check_range(from, to);
  rows().scan(from, to, visit);
}

void applied_view::scan_backwards(std::string_view from, std::string_view to,
                                  const row_visitor& visit) {
  check_range(from, to);
  rows().scan_backwards(from, to, visit);
}

} // namespace covey::core
