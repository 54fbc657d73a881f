#include "covey/core/linearizable/rows/streams/stream.hpp"

#include "covey/core/values/reply_sink.hpp"

#include <algorithm>

namespace covey::core::streams {

namespace {

// DO NOT CHANGE: the tags are stored.
constexpr uint8_t group_names_tag = 0x81;
constexpr uint8_t groups_tag = 0x82;

/// Emptying a longer stream leaves its entries to the sweeper.
constexpr uint64_t max_entries_emptied_at_once = 1000;
/// A string takes far more memory in a reply than in a row.
constexpr uint64_t max_strings_read = 2'000'000;

entry_id id_of_key(std::string_view key) {
  byte_reader in{key};
  return read_id(in);
}

} // namespace

void write_state(byte_writer& out, const stream_state& x) {
  write_id(out, x.last_id);
  write_id(out, x.max_deleted_id);
  out.varint(x.entries_added);
}

stream_state read_state(byte_reader& in) {
  return {read_id(in), read_id(in), in.varint()};
}

std::string encode_entry(const command_line& line, size_t first) {
  size_t usual_bytes = 1;
  for (auto i = first; i < line.size(); ++i)
    usual_bytes += 1 + line[i].size();
  std::string result;
  result.reserve(usual_bytes);
  byte_writer out{result};
  out.varint(line.size() - first);
  for (auto i = first; i < line.size(); ++i)
    out.bytes(line[i]);
  return result;
}

bool is_valid_entry(std::string_view row) {
  byte_reader in{row};
  auto count = in.varint();
  for (uint64_t i = 0; i < count && in.ok(); ++i)
    in.bytes();
  return in.done() && count > 0 && count % 2 == 0;
}

stream::stream(database& db, key_head head)
  : db_(db), head_(std::move(head)),
    groups_(db, db.rows_of(head_, group_names_tag)) {
  if (!head_.value.empty()) {
    byte_reader in{head_.value};
    state = read_state(in);
    last_number_ = in.varint();
    entries_number_ = in.varint();
    if (!in.done())
      db_.fail_damaged();
  }
  open_entries(entries_number_);
}

void stream::open_entries(uint64_t number) {
  entries_number_ = number;
  entry_prefix_ = with_number(db_.rows_of(head_, entries_tag), number);
  entry_prefix_ += 'i';
  ids_.emplace(db_, entry_prefix_);
  entry_prefix_.back() = 'e';
}

std::string stream::row_of(entry_id id) const {
  return to_key(id, entry_prefix_);
}

std::string stream::rows_of_group(uint64_t number) const {
  return with_number(db_.rows_of(head_, groups_tag), number);
}

uint64_t stream::rank(entry_id id) {
  return state.last_id < id ? length() : ids_->rank(to_key(id));
}

entry_id stream::id_at(uint64_t rank) {
  auto keys = ids_->range(rank, 1);
  return keys.empty() ? min_id : id_of_key(keys.front());
}

std::vector<entry_id> stream::ids_in(id_interval interval, uint64_t count,
                                     bool descending) {
  auto next = successor(interval.last);
  auto first = rank(interval.first);
  auto end = next ? rank(*next) : length();
  std::vector<entry_id> result;
  if (first >= end)
    return result;
  count = std::min<uint64_t>(
    {count, end - first, db_.context().limits.rows_read + 1});
  for (const auto& key : ids_->range(descending ? end - count : first, count))
    result.push_back(id_of_key(key));
  if (descending)
    std::reverse(result.begin(), result.end());
  return result;
}

std::optional<std::string_view> stream::find(entry_id id) {
  return db_.get_row(row_of(id));
}

reply stream::entry_reply(entry_id id, reply_sink* sink) {
  return reply_of_row(id, find(id), sink);
}

reply stream::reply_of_row(entry_id id, std::optional<std::string_view> row,
                           reply_sink* sink) {
  reply_items result{sink, reply::kind::array, 2};
  result.add(to_reply(id));
  if (!row) {
    result.add(reply::null_array());
    return result.finish();
  }
  byte_reader in{*row};
  auto count = std::min<uint64_t>(in.varint(), row->size());
  reply_items fields{sink, reply::kind::array, count};
  for (uint64_t i = 0; i < count; ++i) {
    auto text = in.bytes();
    fields.add_bulk(text);
    hold_element(db_, text.size());
  }
  result.add(fields.finish());
  strings_read_ += count;
  if (!in.done())
    db_.fail_damaged();
  else if (strings_read_ > max_strings_read)
    db_.fail(operation_status::too_large,
             "the command reads more than " + std::to_string(max_strings_read)
               + " fields and values and was not applied; use a smaller COUNT");
  return result.finish();
}

reply stream::entries_reply(const std::vector<entry_id>& ids,
                            reply_sink* sink) {
  reply_items result{sink, reply::kind::array, ids.size()};
  // A scan is cheaper per row, but costs more to start.
  constexpr size_t min_scanned = 16;
  auto next = ids.begin();
  auto add_row = [&](std::string_view key, std::string_view row) {
    if (id_of_key(key.substr(entry_prefix_.size())) != *next)
      return false;
    result.add(reply_of_row(*next, row, sink));
    return ++next != ids.end();
  };
  if (ids.size() >= min_scanned && ids.front() < ids.back())
    db_.scan_rows(row_of(ids.front()), row_of(ids.back()) + '\0', add_row);
  for (; next != ids.end(); ++next)
    result.add(entry_reply(*next, sink));
  return result.finish();
}

void stream::insert(entry_id id, std::string row) {
  if (!ids_->insert(to_key(id)))
    return;
  ++head_.size;
  db_.put_row(row_of(id), std::move(row));
}

bool stream::erase(entry_id id) {
  if (!ids_->erase(to_key(id)))
    return false;
  --head_.size;
  db_.put_row(row_of(id), std::nullopt);
  return true;
}

void stream::trim(uint64_t count) {
  // The remaining rows of the limit are for the index.
  auto max_deletes = count == length()
                       ? max_entries_emptied_at_once
                       : db_.context().limits.rows_written / 10 * 9;
  // Deleting reads each entry, so moving a much smaller remainder is cheaper.
  constexpr uint64_t many_entries = 90'000;
  if (count > max_deletes
      || (count > many_entries && length() - count <= many_entries))
    return move_entries(count);
  for (const auto& key : ids_->range(0, count))
    erase(id_of_key(key));
}

void stream::move_entries(uint64_t first) {
  if (length() - first > db_.context().limits.rows_written / 10 * 9)
    return db_.fail(operation_status::too_large,
                    "the command deletes too many entries at once and was not "
                    "applied; repeat XTRIM with ~ until it returns 0");
  auto keys = ids_->range(first, length() - first);
  auto old_prefix = entry_prefix_;
  // Without its last byte, the prefix includes the index.
  db_.add_garbage(old_prefix.substr(0, old_prefix.size() - 1));
  open_entries(new_number());
  head_.size = 0;
  for (const auto& key : keys)
    if (auto row = db_.get_row(old_prefix + key))
      insert(id_of_key(key), std::string{*row});
    else
      return db_.fail_damaged();
}

bool stream::has_gap_from(entry_id id) {
  auto deleted = state.max_deleted_id;
  return length() > 0 && deleted != min_id && !(deleted < id);
}

bool stream::is_whole_after(entry_id id) {
  return length() > 0 && std::max(id, state.max_deleted_id) < id_at(0);
}

std::optional<uint64_t> stream::entries_up_to(entry_id id) {
  if (state.entries_added == 0)
    return 0;
  if (state.last_id < id)
    return std::nullopt;
  if (length() == 0)
    return state.entries_added;
  if (id != min_id && id < state.max_deleted_id)
    return std::nullopt;
  if (id == state.last_id)
    return state.entries_added;
  auto first = id_at(0);
  if (first < id || has_gap_from(first))
    return std::nullopt;
  return state.entries_added - length() + (id == first ? 1 : 0);
}

key_head stream::save() {
  ids_->save();
  groups_.save();
  head_.value.clear();
  byte_writer out{head_.value};
  write_state(out, state);
  out.varint(last_number_);
  out.varint(entries_number_);
  return head_;
}

} // namespace covey::core::streams
