#include "covey/client/archive/patch_reader.hpp"

#include "covey/client/backup/record_parts.hpp"
#include "covey/client/common/retries.hpp"

namespace covey::client {

namespace {

constexpr size_t spans_per_request = 2048;
constexpr uint64_t first_patch_cursor = 1;

scan_page read_piece(client& kv, const record_scan::source& from,
                     const scan_cursor& cursor,
                     const std::deque<core::element_span>& spans) {
  core::element_changes wanted;
  wanted.spans.assign(spans.begin(), spans.begin()
                                       + static_cast<ptrdiff_t>(std::min(
                                         spans.size(), spans_per_request)));
  scan_options what;
  what.request = from.how;
  what.records = true;
  what.collections = large_collections::in_parts;
  what.snapshot = from.snapshots->id();
  what.element_spans = encode(wanted);
  checked(with_retries([&] {
    return from.snapshots->pin(cursor.slot);
  }));
  return checked(with_retries([&] {
    return kv.scan(cursor, what);
  }));
}

void drop_spans_below(const std::string& end,
                      std::deque<core::element_span>& spans) {
  while (!spans.empty() && spans.front().end <= end)
    spans.pop_front();
  if (!spans.empty())
    spans.front().first = std::max(spans.front().first, end);
}

} // namespace

bool read_patch(client& kv, const record_scan::source& from,
                const std::string& place, const key_change& changed,
                const std::function<void(const backup_row&)>& f) {
  auto row = row_at(place);
  row.part = first_patch_part;
  auto all = changed.spans.spans();
  std::deque<core::element_span> spans{std::make_move_iterator(all.begin()),
                                       std::make_move_iterator(all.end())};
  scan_cursor cursor{row.slot, row.key, first_patch_cursor};
  for (;; ++row.part) {
    auto page = read_piece(kv, from, cursor, spans);
    auto piece
      = page.entries.empty()
          ? std::nullopt
          : core::decode_patch(value_of_record(page.entries.front().record));
    if (!piece || (piece->spans.empty() && !spans.empty()))
      return false;
    if (!piece->spans.empty())
      drop_spans_below(piece->spans.back().end, spans);
    piece->old_first = changed.old_first;
    piece->is_last = spans.empty() && page.next.element_cursor == 0;
    row.record = with_value(page.entries.front().record, encode(*piece));
    f(row);
    if (piece->is_last)
      return true;
    cursor.element_cursor
      = std::max(page.next.element_cursor, first_patch_cursor);
  }
}

} // namespace covey::client
