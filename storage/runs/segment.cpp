#include "covey/storage/runs/segment.hpp"

#include "covey/storage/runs/block_search.hpp"
#include "covey/storage/runs/run_files.hpp"

#include <cerrno>

namespace covey::storage {

namespace {

using core::runs::packed_row;

/// Removes the rows before `key` from a block. False if it is malformed.
bool skip_to(std::string_view& block, std::string_view key) {
  packed_row row;
  for (auto rest = block; core::runs::take_row(rest, row); block = rest)
    if (row.key >= key)
      return true;
  return block.empty();
}

/// Moves to the last key that is less than `end`.
bool seek_last_before(wiredtiger_cursor& cursor, std::string_view end) {
  // The block at `end` may be damaged, and this does not read it.
  if (end.size() > 1 && end.back() == '\0')
    return cursor.seek_floor(end.substr(0, end.size() - 1));
  return cursor.seek_floor(end) && (cursor.key() != end || cursor.previous());
}

int error_or_damage(const wiredtiger_cursor& cursor) {
  return cursor.error() != 0 ? cursor.error() : WT_TRY_SALVAGE;
}

} // namespace

segment::segment(table_id table, const core::runs::segment_info& info)
  : uri_(segment_uri(table, info.id)), first_key_(info.first_key),
    last_key_(info.last_key), is_unconverted_(info.is_unconverted()),
    hot_blocks_(holds_records(table) ? nullptr
                                     : std::make_unique<hot_blocks>()) {}

int segment::open(WT_SESSION* session, table_id table,
                  const core::runs::segment_info& info,
                  std::shared_ptr<const segment>& out) {
  auto result = std::make_shared<segment>(table, info);
  block_watch watch{result->uri_};
  wiredtiger_cursor cursor{session, result->uri_};
  if (cursor.error() == bad_block_error)
    result->damage_.add(info.first_key, info.last_key + '\0');
  if (!info.is_unconverted() && cursor.find(summary_key))
    result->summary_ = core::runs::segment_summary::decode(cursor.value());
  if (cursor.error() == bad_block_error)
    watch.report_damage();
  else if (cursor.error() != 0)
    return cursor.error();
  else if (!info.is_unconverted() && !result->summary_)
    return WT_TRY_SALVAGE;
  out = std::move(result);
  return 0;
}

std::shared_ptr<const segment>
segment::unreadable(table_id table, const core::runs::segment_info& info) {
  auto result = std::make_shared<segment>(table, info);
  result->damage_.add(info.first_key, info.last_key + '\0');
  return result;
}

void segment::locate_damage(WT_SESSION* session, std::string_view key) const {
  damage_search{session, uri_, first_key_, last_key_, damage_}.run(key);
}

int segment::check_read(WT_SESSION* session, std::string_view key,
                        int code) const {
  if (code != bad_block_error || damage_.at(key))
    return code;
  locate_damage(session, key);
  // Otherwise the same bytes have read differently twice.
  return damage_.at(key) ? code : EIO;
}

template <class Use>
int segment::visit_block(WT_SESSION* session, std::string_view key,
                         Use use) const {
  if (auto hot = hot_blocks_ ? hot_blocks_->find(key) : nullptr) {
    std::string_view rest = hot->rows;
    skip_to(rest, key);
    use(rest);
    return 0;
  }
  block_watch watch{uri_};
  wiredtiger_cursor cursor{session, uri_};
  if (!seek_block(cursor, key))
    return error_or_damage(cursor);
  auto first = cursor.key().substr(1);
  auto rest = cursor.value();
  if (!skip_to(rest, key))
    return WT_TRY_SALVAGE;
  if (rest.empty()) {
    if (!cursor.next() || cursor.key() == end_of_blocks_key)
      return cursor.error();
    first = key;
    rest = cursor.value();
  }
  if (hot_blocks_)
    hot_blocks_->note_read(first, cursor.value());
  use(rest);
  return 0;
}

int segment::get(WT_SESSION* session, std::string_view key, presence& found,
                 std::string& value) const {
  found = presence::absent;
  if (is_unconverted_) {
    wiredtiger_cursor cursor{session, uri_};
    if (cursor.find(key)) {
      found = presence::present;
      value.assign(cursor.value());
    }
    return cursor.error();
  }
  if (auto range = damage_.at(key))
    return error_in(*range);
  int code = visit_block(session, key, [&](std::string_view rows) {
    if (packed_row row; core::runs::take_row(rows, row) && row.key == key) {
      found = row.deleted ? presence::deleted : presence::present;
      value.assign(row.value);
    }
  });
  code = check_read(session, key, code);
  // The key may lie between a readable block and the damaged one.
  auto range = code == bad_block_error ? damage_.at(key) : std::nullopt;
  return range ? error_in(*range) : code;
}

int segment::read(WT_SESSION* session, std::string_view from, size_t bytes,
                  std::string& rows) const {
  rows.clear();
  return is_unconverted_
           ? read_unconverted(session, from, bytes, rows)
           : check_read(session, from, read_blocks(session, from, bytes, rows));
}

int segment::read_blocks(WT_SESSION* session, std::string_view from,
                         size_t bytes, std::string& rows) const {
  if (bytes == 0)
    return visit_block(session, from, [&rows](std::string_view found) {
      rows.assign(found);
    });
  block_watch watch{uri_};
  wiredtiger_cursor cursor{session, uri_};
  if (!seek_block(cursor, from))
    return error_or_damage(cursor);
  auto block = cursor.value();
  if (!skip_to(block, from))
    return WT_TRY_SALVAGE;
  rows.append(block);
  while (rows.size() <= bytes && cursor.next()
         && cursor.key() != end_of_blocks_key)
    rows.append(cursor.value());
  // The caller may not need the rows of a bad block that was only read ahead.
  return cursor.error() == bad_block_error && !rows.empty() ? 0
                                                            : cursor.error();
}

int segment::read_before(WT_SESSION* session, std::string_view end,
                         std::string& rows) const {
  rows.clear();
  if (is_unconverted_) {
    wiredtiger_cursor cursor{session, uri_};
    if (seek_last_before(cursor, end))
      core::runs::append_row(rows, {cursor.key(), cursor.value()});
    return cursor.error();
  }
  int code = read_block_before(session, end, rows);
  if (code != bad_block_error)
    return code;
  // The damaged block may be the one that begins at `end`.
  auto last = key_before(std::string{end});
  return check_read(session, last,
                    read_block_before(session, last + '\0', rows));
}

int segment::read_block_before(WT_SESSION* session, std::string_view end,
                               std::string& rows) const {
  block_watch watch{uri_};
  wiredtiger_cursor cursor{session, uri_};
  if (!seek_last_before(cursor, block_key_prefix + std::string{end}))
    return error_or_damage(cursor);
  auto block = cursor.value();
  auto rest = block;
  if (!skip_to(rest, end))
    return WT_TRY_SALVAGE;
  rows.assign(block.substr(0, block.size() - rest.size()));
  return 0;
}

std::optional<core::runs::key_digest>
segment::read_key_digest(WT_SESSION* session) const {
  // A segment that has caused a panic has no summary, and must stay closed.
  if (!summary_)
    return std::nullopt;
  block_watch watch{uri_};
  wiredtiger_cursor cursor{session, uri_};
  return cursor.find(key_digest_key)
           ? core::runs::key_digest::decode(cursor.value())
           : std::nullopt;
}

int segment::read_unconverted(WT_SESSION* session, std::string_view from,
                              size_t bytes, std::string& rows) const {
  wiredtiger_cursor cursor{session, uri_, "read_once=true"};
  for (auto found = cursor.seek_ceiling(from); found;
       found = rows.size() <= bytes && cursor.next())
    core::runs::append_row(rows, {cursor.key(), cursor.value()});
  return cursor.error();
}

} // namespace covey::storage
