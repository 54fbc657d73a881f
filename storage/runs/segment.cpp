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

int segment::open(WT_SESSION* session, table_id table,
                  const core::runs::segment_info& info,
                  std::shared_ptr<const segment>& out) {
  auto result = std::make_shared<segment>();
  result->uri_ = segment_uri(table, info.id);
  result->first_key_ = info.first_key;
  result->last_key_ = info.last_key;
  result->is_unconverted_ = info.is_unconverted();
  wiredtiger_cursor cursor{session, result->uri_};
  if (cursor.error() == bad_block_error)
    result->damage_.add(info.first_key, info.last_key + '\0');
  if (!info.is_unconverted() && cursor.find(summary_key))
    result->summary_ = core::runs::segment_summary::decode(cursor.value());
  if (cursor.error() != 0 && cursor.error() != bad_block_error)
    return cursor.error();
  if (!info.is_unconverted() && !result->summary_ && cursor.error() == 0)
    return WT_TRY_SALVAGE;
  if (!holds_records(table))
    result->hot_blocks_ = std::make_unique<hot_blocks>();
  out = std::move(result);
  return 0;
}

void segment::locate_damage(WT_SESSION* session, std::string_view key) const {
  const std::vector<std::string> none;
  damage_search search{session, uri_, first_key_, last_key_,
                       summary_ ? summary_->samples() : none};
  if (auto found = search.run(key))
    damage_.add(found->first, found->second);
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
  return check_read(session, key, code);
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
  wiredtiger_cursor cursor{session, uri_};
  if (is_unconverted_) {
    if (seek_last_before(cursor, end))
      core::runs::append_row(rows, {cursor.key(), cursor.value()});
    return cursor.error();
  }
  if (!seek_last_before(cursor, block_key_prefix + std::string{end})) {
    if (cursor.error() != bad_block_error)
      return error_or_damage(cursor);
    cursor.close();
    locate_damage(session, end);
    return damage_.before(end) ? bad_block_error : EIO;
  }
  auto block = cursor.value();
  auto rest = block;
  if (!skip_to(rest, end))
    return WT_TRY_SALVAGE;
  rows.assign(block.substr(0, block.size() - rest.size()));
  return 0;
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
