#include "covey/core/linearizable/rows/streams/stream_parts.hpp"

#include "covey/core/linearizable/rows/streams/consumer_group.hpp"

#include <utility>

namespace covey::core::streams {

namespace {

/// A cursor is a section and a position in it. The sections are the stream's
/// state, its entries, and each of its groups.
constexpr unsigned position_bits = 36;
constexpr uint64_t position_mask = (uint64_t{1} << position_bits) - 1;
constexpr uint64_t entries_section = 1;
constexpr uint64_t first_group_section = 2;
static_assert(first_group_cursor == first_group_section << position_bits);

using stream_item = std::pair<std::string, std::string>;

stream_item entry_item_at(stream& entries, uint64_t rank) {
  auto id = entries.id_at(rank);
  auto row = entries.find(id);
  if (!row)
    entries.db().fail_damaged();
  return {'e' + to_key(id), std::string{row.value_or("")}};
}

stream_item group_item_at(consumer_group& group, std::string_view name,
                          uint64_t rank) {
  stream_item result;
  byte_writer field{result.first};
  byte_writer value{result.second};
  auto consumers = group.consumers().size();
  field.u8(rank == 0 ? 'g' : rank <= consumers ? 'h' : 'p');
  field.bytes(name);
  if (rank == 0) {
    write_group_state(value, group.state);
  } else if (rank <= consumers) {
    auto x = group.consumer(group.consumers().at(rank - 1).number);
    field.raw(x.name);
    value.varint(x.seen_ms);
  } else {
    auto x = group.pending_at(all_consumers, rank - consumers - 1);
    write_id(field, x.id);
    value.varint(x.delivered_ms);
    value.varint(x.deliveries);
    value.raw(group.consumer(x.consumer).name);
  }
  return result;
}

/// Fills a part.
class item_reader {
public:
  item_reader(stream& entries, collection_part& out)
    : entries_(entries), out_(out) {}

  /// Returns the position of the first item that does not fit, if there is one.
  std::optional<uint64_t> read_section(uint64_t section,
                                       std::optional<uint64_t> position) {
    if (section >= first_group_section)
      return read_group(section - first_group_section, position.value_or(0));
    if (section == entries_section)
      return read_entries(position);
    std::string state;
    byte_writer value{state};
    write_state(value, entries_.state);
    out_.add("a", std::move(state), true);
    return std::nullopt;
  }

private:
  /// A position also counts the deleted entries, so a scan without a snapshot
  /// skips nothing if the stream is trimmed between two parts.
  std::optional<uint64_t> read_entries(std::optional<uint64_t> position) {
    auto deleted = entries_.state.entries_added - entries_.length();
    auto rank = (position.value_or(deleted) - deleted) & position_mask;
    auto was_trimmed = rank > position_mask / 2;
    auto next
      = read(was_trimmed ? 0 : rank, entries_.length(), [this](uint64_t i) {
          return entry_item_at(entries_, i);
        });
    return next ? std::optional{(*next + deleted) & position_mask} : next;
  }

  std::optional<uint64_t> read_group(uint64_t index, uint64_t rank) {
    auto x = entries_.groups().at(index);
    consumer_group group{entries_, x.number};
    auto end
      = 1 + group.consumers().size() + group.pending_count(all_consumers);
    return read(rank, end, [&](uint64_t i) {
      return group_item_at(group, x.name, i);
    });
  }

  template <class F>
  std::optional<uint64_t> read(uint64_t rank, uint64_t end, F item_at) {
    auto& db = entries_.db();
    for (; rank < end && db.status() == operation_status::ok; ++rank) {
      auto [field, value] = item_at(rank);
      // Each item of a group repeats its name, which is read only once.
      bytes_ += field.size();
      hold_element(db, field.size() + value.size());
      if (!out_.add(std::move(field), std::move(value)))
        return rank;
      if (bytes_ > db.context().limits.bytes_read)
        db.fail(operation_status::too_large,
                "the stream is too large for one value; use 'covey backup'");
    }
    return std::nullopt;
  }

  stream& entries_;
  collection_part& out_;
  size_t bytes_ = 0;
};

/// Adds items to a stream. What exists already is left as it is. A later part
/// may be newer than the first, if a scan has read them without a snapshot.
class item_writer {
public:
  item_writer(database& db, const key_head& head)
    : is_later_part_(!head.value.empty()), has_state_(is_later_part_),
      entries_(db, head) {}

  /// Returns false if the item is malformed.
  bool add(std::string_view field, std::string_view value) {
    byte_reader name{field};
    byte_reader in{value};
    auto kind = name.u8();
    if (kind == 'a')
      return name.done() && add_state(in);
    if (!has_state_)
      return false;
    if (kind == 'e')
      return add_entry(name, value);
    auto group = name.bytes();
    if (kind == 'g')
      return name.done() && add_group(group, in);
    if (!name.ok() || !open_group(group))
      return false;
    return kind == 'h' ? add_consumer(name.raw(name.remaining()), in)
                       : kind == 'p' && add_pending_entry(name, in);
  }

  key_head save() {
    if (group_)
      group_->save();
    return entries_.save();
  }

private:
  bool add_state(byte_reader& in) {
    auto state = read_state(in);
    // The parts of an RDB file advance the state. A repeated one is behind it.
    auto& old = entries_.state;
    if (!std::exchange(has_state_, true)
        || !(state.last_id < old.last_id
             || state.max_deleted_id < old.max_deleted_id
             || state.entries_added < old.entries_added))
      old = state;
    return in.done();
  }

  bool add_entry(byte_reader& name, std::string_view row) {
    auto id = read_id(name);
    if (!name.done() || id == min_id || !is_valid_entry(row))
      return false;
    if (auto& state = entries_.state; state.last_id < id) {
      if (!is_later_part_)
        return false;
      state.last_id = id;
      ++state.entries_added;
    }
    entries_.db().admit_value(row.size());
    entries_.insert(id, std::string{row});
    return true;
  }

  bool add_group(std::string_view name, byte_reader& in) {
    consumer_group::create(entries_, name, read_group_state(in));
    return in.done();
  }

  bool open_group(std::string_view name) {
    if (group_ && name == group_name_)
      return true;
    auto number = entries_.groups().find(name);
    if (!number)
      return false;
    if (group_)
      group_->save();
    group_.emplace(entries_, *number);
    group_name_ = name;
    return true;
  }

  bool add_consumer(std::string_view name, byte_reader& in) {
    auto seen_ms = in.varint();
    if (!group_->consumers().find(name))
      group_->see_consumer(name, seen_ms);
    return in.done();
  }

  bool add_pending_entry(byte_reader& name, byte_reader& in) {
    auto id = read_id(name);
    auto delivered_ms = in.varint();
    auto deliveries = in.varint();
    auto owner = in.raw(in.remaining());
    auto consumer = group_->consumers().find(owner);
    if (!consumer && is_later_part_)
      consumer = group_->see_consumer(owner, delivered_ms);
    if (!name.done() || !in.done() || !consumer)
      return false;
    if (!group_->find_pending(id))
      group_->put_pending({id, *consumer, delivered_ms, deliveries});
    return true;
  }

  bool is_later_part_;
  bool has_state_;
  stream entries_;
  std::optional<consumer_group> group_;
  std::string_view group_name_;
};

} // namespace

uint64_t read_items(database& db, const key_head& head, uint64_t cursor,
                    collection_part& out) {
  stream entries{db, head};
  item_reader reader{entries, out};
  auto first_section = cursor >> position_bits;
  auto end = first_group_section + entries.groups().size();
  for (auto section = first_section;
       section < end && db.status() == operation_status::ok; ++section)
    if (auto next
        = reader.read_section(section, section == first_section
                                         ? std::optional{cursor & position_mask}
                                         : std::nullopt))
      return section << position_bits | *next;
  return 0;
}

void add_items(database& db, key_head& head, const collection_items& items) {
  item_writer writer{db, head};
  for (const auto& [field, value] : items)
    if (!writer.add(field, value))
      return db.fail(operation_status::invalid,
                     "the stream is malformed; check the source of the data");
  head = writer.save();
}

} // namespace covey::core::streams
