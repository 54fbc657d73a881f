#include "covey/client/backup/record_scan.hpp"

#include "covey/client/backup/record_parts.hpp"
#include "covey/client/common/retries.hpp"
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

std::vector<std::string> record_scan::next_listed_keys() {
  constexpr size_t max_keys = 256;
  constexpr size_t max_bytes = 64 << 10;
  const auto& places = source_.only;
  auto first = row_at(places[listed_]);
  if (source_.slots == slot_rule::ordered)
    source_.keys.first = first.key;
  else if (first.slot > cursor_.slot)
    cursor_ = {first.slot, {}};
  std::vector<std::string> result;
  for (size_t i = listed_, bytes = 0;
       i < places.size() && result.size() < max_keys && bytes < max_bytes; ++i)
    bytes += result.emplace_back(row_at(places[i]).key).size();
  return result;
}

void record_scan::pass_listed_keys(const std::string& place,
                                   std::vector<backup_row>& rows) {
  while (listed_ < source_.only.size() && source_.only[listed_] < place)
    rows.push_back(row_at(source_.only[listed_++]));
}

bool record_scan::take_listed_key(const backup_row& row,
                                  std::vector<backup_row>& rows) {
  auto place = place_of(row.slot, row.key);
  pass_listed_keys(place, rows);
  auto is_listed
    = listed_ < source_.only.size() && source_.only[listed_] == place;
  listed_ += is_listed ? 1 : 0;
  return is_listed;
}

scan_page record_scan::read_page() {
  scan_options what;
  if (!source_.only.empty() && cursor_.element_cursor == 0)
    what.only_keys = next_listed_keys();
  if (const auto& keys = source_.keys; !keys.first.empty() || !keys.end.empty())
    what.range = key_range{keys.first, keys.end};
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
  auto has_list = !source_.only.empty();
  if (cursor_.slot >= source_.end_slot || !error_.ok()
      || (has_list && listed_ == source_.only.size()
          && cursor_.element_cursor == 0))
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
      return fail(errc::bad_message, "a node sent a key without its record");
    auto slot = slot_by_rule(source_.slots, entry.key);
    backup_row row{slot, std::move(entry.key), std::move(entry.record)};
    auto begins_parts = has_more && &entry == &page.entries.back();
    if (has_list && !continues && !take_listed_key(row, rows))
      page.next.element_cursor = begins_parts ? 0 : page.next.element_cursor;
    else if (!continues && !begins_parts)
      rows.push_back(std::move(row));
    else if (elements_of(row.record))
      add_part(std::move(row), !has_more, rows);
    else
      return fail(errc::bad_message, "a node sent an invalid part");
  }
  pass_listed_keys(place_of(page.next.slot, page.next.after_key + '\0'), rows);
  page.next.slot = std::min(page.next.slot, source_.end_slot);
  if (source_.snapshots != nullptr && page.next.slot > cursor_.slot)
    source_.snapshots->finish(cursor_.slot, page.next.slot);
  cursor_ = std::move(page.next);
  return true;
}

} // namespace covey::client
