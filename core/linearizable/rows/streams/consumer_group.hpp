// A consumer group of a stream, with its consumers and pending entries.

#pragma once

#include "covey/core/linearizable/rows/streams/stream.hpp"

#include <map>

namespace covey::core::streams {

struct group_state {
  entry_id last_delivered_id;
  /// The number of entries ever added up to that ID, if it is known.
  std::optional<uint64_t> entries_read;
};

void write_group_state(byte_writer& out, const group_state& x);
group_state read_group_state(byte_reader& in);

struct consumer_state {
  std::string name;
  uint64_t seen_ms = 0;
};

/// An entry that has been delivered and not acknowledged.
struct pending_entry {
  entry_id id;
  /// The consumer's number.
  uint64_t consumer = 0;
  uint64_t delivered_ms = 0;
  uint64_t deliveries = 1;
};

/// In place of a consumer's number: the whole group.
inline constexpr uint64_t all_consumers = 0;

/// A pending entry has no row. It is a key in the group's index and in its
/// consumer's. Only one object may exist for a group at a time.
class consumer_group {
public:
  /// `number` is from the stream's `groups`.
  consumer_group(stream& owner, uint64_t number);

  /// Returns false if the name is taken.
  static bool create(stream& owner, std::string_view name,
                     const group_state& initial);
  /// Returns false if there is no such group.
  static bool destroy(stream& owner, std::string_view name);

  /// Moves the group's position past `ids`, which are the next entries.
  void advance(const std::vector<entry_id>& ids);
  /// The number of entries that are yet to be delivered, if it is known.
  std::optional<uint64_t> lag();

  name_index& consumers() {
    return consumers_;
  }
  consumer_state consumer(uint64_t number);
  /// Creates the consumer if it is missing, and returns its number.
  uint64_t see_consumer(std::string_view name, uint64_t now_ms);
  /// Whether `see_consumer` has created one.
  bool has_new_consumer() const {
    return has_new_consumer_;
  }
  /// Returns the number of pending entries that it had, if it existed.
  std::optional<uint64_t> remove_consumer(std::string_view name);

  uint64_t pending_count(uint64_t consumer);
  pending_entry pending_at(uint64_t consumer, uint64_t rank);
  std::optional<pending_entry> find_pending(entry_id id);
  /// Replaces a pending entry with the same ID.
  void put_pending(const pending_entry& x);
  /// Returns false if the entry was not pending.
  bool remove_pending(entry_id id);
  /// Visits in ascending order until `visit` returns false. It may replace or
  /// remove the entry that it gets.
  void visit_pending(uint64_t consumer, id_interval interval,
                     const std::function<bool(const pending_entry&)>& visit);

  /// Writes the changes.
  void save();

  group_state state;

private:
  std::string rows_of_pending(uint64_t consumer) const;
  std::string rows_of_consumer(uint64_t number) const;
  ranked_index& pending_of(uint64_t consumer);
  void discard_pending(uint64_t consumer);
  pending_entry decode_pending(std::string_view key);

  stream& stream_;
  database& db_;
  std::string prefix_;
  std::string stored_row_;
  uint64_t last_number_ = 0;
  /// Part of the prefix of the group's index of pending entries.
  uint64_t pending_number_ = 0;
  name_index consumers_;
  bool has_new_consumer_ = false;
  std::map<uint64_t, ranked_index> pending_;
};

} // namespace covey::core::streams
