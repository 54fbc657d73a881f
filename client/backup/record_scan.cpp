#include "covey/client/backup/record_scan.hpp"

#include "covey/client/backup/record_parts.hpp"
#include "covey/client/backup/retries.hpp"
#include "covey/scanner.hpp"

#include <algorithm>
#include <utility>

namespace covey::client {

record_scan::record_scan(client& kv, source from,
                         std::function<bool()> is_stopped)
  : kv_(kv), source_(std::move(from)),
    is_stopped_(std::move(is_stopped)), cursor_{source_.first_slot, {}} {}

bool record_scan::fail(errc code, std::string text) {
  error_.code = code;
  error_.text = std::move(text);
  return false;
}

scan_page record_scan::read_page() {
  scan_options what;
  what.request = source_.how;
  what.page_bytes = 64 << 10;
  what.records = true;
  what.collections = large_collections::in_parts;
  what.last_slot = static_cast<uint16_t>(source_.end_slot - 1);
  scan_page page;
  if (auto* snapshots = source_.snapshots) {
    what.snapshot = snapshots->id();
    auto pinned = snapshots->pin(cursor_.slot);
    page.code = pinned.code;
    page.text = std::move(pinned.text);
  }
  if (page.ok())
    scanner{kv_, what, cursor_}.next(page);
  return page;
}

void record_scan::add_part(backup_row row, bool is_last,
                           std::vector<backup_row>& rows) {
  auto end = row;
  end.record = with_elements(row.record, {});
  // A part of a snapshot is empty if all its rows were created later.
  if (row.record != end.record) {
    row.part = ++parts_;
    rows.push_back(std::move(row));
  }
  if (is_last) {
    end.part = ++parts_;
    rows.push_back(std::move(end));
  }
}

bool record_scan::next(std::vector<backup_row>& rows) {
  rows.clear();
  if (cursor_.slot >= source_.end_slot || !error_.ok())
    return false;
  auto page = with_retries(
    [this] {
      return read_page();
    },
    is_transient, is_stopped_);
  if (!page.ok())
    return fail(page.code, std::move(page.text));
  auto continues = cursor_.element_cursor != 0;
  auto has_more = page.next.element_cursor != 0;
  if (!continues)
    parts_ = 0;
  for (auto& entry : page.entries) {
    if (entry.record.empty())
      return fail(errc::bad_message,
                  "a node runs an older version that does not support "
                  "backups: upgrade all nodes first");
    auto slot
      = source_.slots == slot_rule::ordered
          ? uint16_t{0}
          : core::slot_of(entry.key, source_.slots == slot_rule::hash_tag);
    backup_row row{slot, std::move(entry.key), std::move(entry.record)};
    if (!continues && !(has_more && &entry == &page.entries.back()))
      rows.push_back(std::move(row));
    else if (elements_of(row.record))
      add_part(std::move(row), !has_more, rows);
    else
      return fail(errc::bad_message, "a node sent an invalid part");
  }
  page.next.slot = std::min(page.next.slot, source_.end_slot);
  if (source_.snapshots != nullptr && page.next.slot > cursor_.slot)
    source_.snapshots->finish(cursor_.slot, page.next.slot);
  cursor_ = std::move(page.next);
  return true;
}

} // namespace covey::client
