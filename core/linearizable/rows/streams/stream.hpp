// The entries of a stream in rows (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/linearizable/rows/streams/entry_id.hpp"
#include "covey/core/linearizable/rows/streams/name_index.hpp"

namespace covey::core::streams {

/// Of the rows of the entries and of their index. DO NOT CHANGE: it is stored.
inline constexpr uint8_t entries_tag = 0x80;

struct stream_state {
  entry_id last_id;
  /// The greatest ID that XDEL has deleted.
  entry_id max_deleted_id;
  uint64_t entries_added = 0;
};

void write_state(byte_writer& out, const stream_state& x);
stream_state read_state(byte_reader& in);

/// The row of an entry whose fields and values begin at index `first`.
std::string encode_entry(const command_line& line, size_t first);
bool is_valid_entry(std::string_view row);

/// Each entry is a row, and an index of their IDs gives the order. Only one
/// object may exist for a stream at a time.
class stream {
public:
  /// `head` is of a stream, or from `database::new_collection`.
  stream(database& db, key_head head);

  uint64_t length() const {
    return head_.size;
  }
  /// The number of entries with a smaller ID.
  uint64_t rank(entry_id id);
  /// `min_id` if there is no such entry.
  entry_id id_at(uint64_t rank);
  /// The first `count` IDs in the interval, or the last in descending order.
  /// Stops above the number of rows that an operation may read.
  std::vector<entry_id> ids_in(id_interval interval, uint64_t count,
                               bool descending = false);
  /// The view is valid until the next use of the database.
  std::optional<std::string_view> find(entry_id id);
  /// The ID and the fields, which are a null array if there is no such entry.
  reply entry_reply(entry_id id, reply_sink* sink = nullptr);
  /// `ids` are from `ids_in`.
  reply entries_reply(const std::vector<entry_id>& ids,
                      reply_sink* sink = nullptr);

  /// Does nothing if the entry exists. Leaves `state` to the caller.
  void insert(entry_id id, std::string row);
  /// Returns false if there was no such entry.
  bool erase(entry_id id);
  /// Deletes the `count` oldest entries.
  void trim(uint64_t count);

  /// Whether XDEL may have left a gap at or after `id`.
  bool has_gap_from(entry_id id);
  /// Whether there are entries, all follow `id`, and XDEL has left no gap
  /// between them.
  bool is_whole_after(entry_id id);
  /// The number of entries ever added up to `id`, if the counters tell it.
  std::optional<uint64_t> entries_up_to(entry_id id);

  name_index& groups() {
    return groups_;
  }
  /// The prefix of all rows of a group.
  std::string rows_of_group(uint64_t number) const;
  /// Never returns a number twice.
  uint64_t new_number() {
    return ++last_number_;
  }
  database& db() {
    return db_;
  }

  /// Writes the changes, and returns the head that the caller must store.
  key_head save();

  stream_state state;

private:
  void open_entries(uint64_t number);
  std::string row_of(entry_id id) const;
  reply reply_of_row(entry_id id, std::optional<std::string_view> row,
                     reply_sink* sink);
  /// Keeps the entries from rank `first` on by copying them to a new prefix.
  void move_entries(uint64_t first);

  database& db_;
  key_head head_;
  uint64_t last_number_ = 0;
  /// Part of `entry_prefix_`.
  uint64_t entries_number_ = 0;
  /// Of the entries' rows. That of their index differs in the last byte.
  std::string entry_prefix_;
  std::optional<ranked_index> ids_;
  name_index groups_;
  uint64_t strings_read_ = 0;
};

} // namespace covey::core::streams
