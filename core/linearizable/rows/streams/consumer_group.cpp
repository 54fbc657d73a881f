#include "covey/core/linearizable/rows/streams/consumer_group.hpp"

namespace covey::core::streams {

namespace {

constexpr uint64_t pending_batch_size = 32;

std::string group_row(const group_state& state, uint64_t last_number,
                      uint64_t pending_number) {
  std::string result;
  byte_writer out{result};
  write_group_state(out, state);
  out.varint(last_number);
  out.varint(pending_number);
  return result;
}

std::string pending_key(const pending_entry& x) {
  auto result = to_key(x.id);
  byte_writer out{result};
  out.varint(x.consumer);
  out.varint(x.delivered_ms);
  out.varint(x.deliveries);
  return result;
}

} // namespace

void write_group_state(byte_writer& out, const group_state& x) {
  write_id(out, x.last_delivered_id);
  out.varint(x.entries_read ? *x.entries_read + 1 : 0);
}

group_state read_group_state(byte_reader& in) {
  group_state result{read_id(in), std::nullopt};
  if (auto count = in.varint(); count != 0)
    result.entries_read = count - 1;
  return result;
}

consumer_group::consumer_group(stream& owner, uint64_t number)
  : stream_(owner), db_(owner.db()), prefix_(owner.rows_of_group(number)),
    stored_row_(db_.get_row(prefix_).value_or("")),
    consumers_(db_, prefix_ + 'n') {
  byte_reader in{stored_row_};
  state = read_group_state(in);
  last_number_ = in.varint();
  pending_number_ = in.varint();
  if (!in.done())
    db_.fail_damaged();
}

bool consumer_group::create(stream& owner, std::string_view name,
                            const group_state& initial) {
  if (owner.groups().find(name))
    return false;
  auto number = owner.new_number();
  owner.groups().insert(name, number);
  owner.db().put_row(owner.rows_of_group(number), group_row(initial, 0, 0));
  return true;
}

bool consumer_group::destroy(stream& owner, std::string_view name) {
  auto number = owner.groups().find(name);
  if (!number)
    return false;
  owner.groups().erase(name, *number);
  owner.db().add_garbage(owner.rows_of_group(*number));
  return true;
}

void consumer_group::advance(const std::vector<entry_id>& ids) {
  // A trim may have deleted entries that the group has never read.
  if (!ids.empty() && state.entries_read && ids.front() == stream_.id_at(0))
    state.entries_read.reset();
  for (auto id : ids) {
    if (state.entries_read && !stream_.has_gap_from(state.last_delivered_id))
      ++*state.entries_read;
    else if (stream_.state.entries_added != 0)
      state.entries_read = stream_.entries_up_to(id);
    state.last_delivered_id = id;
  }
}

std::optional<uint64_t> consumer_group::lag() {
  auto added = stream_.state.entries_added;
  if (added == 0 || stream_.length() == 0)
    return 0;
  if (stream_.is_whole_after(state.last_delivered_id))
    return stream_.length();
  auto read = state.entries_read;
  if (!read || stream_.has_gap_from(state.last_delivered_id))
    read = stream_.entries_up_to(state.last_delivered_id);
  return read ? std::optional{added - *read} : std::nullopt;
}

std::string consumer_group::rows_of_consumer(uint64_t number) const {
  return with_number(prefix_ + 'c', number);
}

std::string consumer_group::rows_of_pending(uint64_t consumer) const {
  return with_number(prefix_ + 'p',
                     consumer == all_consumers ? pending_number_ : consumer);
}

consumer_state consumer_group::consumer(uint64_t number) {
  byte_reader in{db_.get_row(rows_of_consumer(number)).value_or("")};
  auto seen_ms = in.varint();
  if (!in.ok())
    db_.fail_damaged();
  return {std::string{in.raw(in.remaining())}, seen_ms};
}

uint64_t consumer_group::see_consumer(std::string_view name, uint64_t now_ms) {
  auto number = consumers_.find(name);
  if (!number) {
    number = ++last_number_;
    consumers_.insert(name, *number);
    has_new_consumer_ = true;
  }
  db_.put_row(rows_of_consumer(*number), with_number({}, now_ms).append(name));
  return *number;
}

std::optional<uint64_t> consumer_group::remove_consumer(std::string_view name) {
  auto number = consumers_.find(name);
  if (!number)
    return std::nullopt;
  auto count = pending_count(*number);
  if (count > 0 && count == pending_count(all_consumers)) {
    discard_pending(all_consumers);
    pending_number_ = ++last_number_;
  } else {
    visit_pending(*number, {}, [this](const pending_entry& x) {
      return pending_of(all_consumers).erase(pending_key(x));
    });
  }
  if (count > 0)
    discard_pending(*number);
  consumers_.erase(name, *number);
  db_.put_row(rows_of_consumer(*number), std::nullopt);
  return count;
}

ranked_index& consumer_group::pending_of(uint64_t consumer) {
  auto i = pending_.find(consumer);
  if (i == pending_.end())
    i = pending_.try_emplace(consumer, db_, rows_of_pending(consumer)).first;
  return i->second;
}

void consumer_group::discard_pending(uint64_t consumer) {
  pending_.erase(consumer);
  db_.add_garbage(rows_of_pending(consumer));
}

pending_entry consumer_group::decode_pending(std::string_view key) {
  byte_reader in{key};
  pending_entry result{read_id(in), in.varint(), in.varint(), in.varint()};
  if (!in.done())
    db_.fail_damaged();
  return result;
}

uint64_t consumer_group::pending_count(uint64_t consumer) {
  return pending_of(consumer).size();
}

pending_entry consumer_group::pending_at(uint64_t consumer, uint64_t rank) {
  auto keys = pending_of(consumer).range(rank, 1);
  return decode_pending(keys.empty() ? std::string_view{} : keys.front());
}

std::optional<pending_entry> consumer_group::find_pending(entry_id id) {
  auto rank = pending_of(all_consumers).rank(to_key(id));
  if (rank >= pending_count(all_consumers))
    return std::nullopt;
  auto found = pending_at(all_consumers, rank);
  return found.id == id ? std::optional{found} : std::nullopt;
}

void consumer_group::put_pending(const pending_entry& x) {
  remove_pending(x.id);
  auto key = pending_key(x);
  pending_of(all_consumers).insert(key);
  pending_of(x.consumer).insert(key);
}

bool consumer_group::remove_pending(entry_id id) {
  auto found = find_pending(id);
  if (!found)
    return false;
  auto key = pending_key(*found);
  pending_of(all_consumers).erase(key);
  pending_of(found->consumer).erase(key);
  return true;
}

void consumer_group::visit_pending(
  uint64_t consumer, id_interval interval,
  const std::function<bool(const pending_entry&)>& visit) {
  auto& index = pending_of(consumer);
  // Many pending entries share a row, so the limit on rows is not enough.
  auto limit = db_.context().limits.rows_read;
  size_t visited = 0;
  std::optional next = interval.first;
  while (next && db_.status() == operation_status::ok) {
    auto keys = index.range(index.rank(to_key(*next)), pending_batch_size);
    for (const auto& key : keys) {
      auto x = decode_pending(key);
      if (interval.last < x.id)
        return;
      if (++visited > limit)
        return db_.fail(operation_status::too_large,
                        "the command visits more than " + std::to_string(limit)
                          + " pending entries and was not applied; use a "
                            "smaller range, or acknowledge some first");
      if (!visit(x))
        return;
      next = successor(x.id);
    }
    if (keys.size() < pending_batch_size)
      return;
  }
}

void consumer_group::save() {
  consumers_.save();
  for (auto& [consumer, index] : pending_)
    index.save();
  auto row = group_row(state, last_number_, pending_number_);
  if (row != stored_row_)
    db_.put_row(prefix_, stored_row_ = std::move(row));
}

} // namespace covey::core::streams
