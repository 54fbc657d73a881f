#include "covey/core/redis/rdb/stream_reader.hpp"

#include "covey/core/redis/rdb/containers.hpp"

#include <algorithm>
#include <deque>

namespace covey::core::rdb {

namespace {

using entry_id = std::pair<uint64_t, uint64_t>;

void write_id(byte_writer& out, entry_id id) {
  out.u64(id.first);
  out.u64(id.second);
}

entry_id id_in(std::string_view bytes) {
  byte_reader in{bytes};
  return {in.u64(), in.u64()};
}

class stream_reader {
public:
  stream_reader(input& in, value_type type, const part_consumer& consume)
    : in_(in), type_(type), parts_(in, value_kind::stream, consume) {}

  void read();

private:
  static constexpr size_t id_bytes = 16;

  struct delivery {
    entry_id id;
    uint64_t time_ms = 0;
    uint64_t count = 0;
    bool has_owner = false;
  };

  void read_node();
  void read_entry(container_reader& node, entry_id base,
                  const container_reader& base_fields, uint64_t field_count);
  void read_counters();
  void read_group();
  void read_consumer(const std::string& group, std::deque<delivery>& pending);
  /// Gives `consumer` the pending entries whose IDs follow.
  void read_owned(const std::string& group, const std::string& consumer,
                  std::deque<delivery>& pending, uint64_t count);
  void skip_idempotency_ids();
  uint64_t derived_entries_read(entry_id delivered) const;
  void set_head(entry_id max_deleted, uint64_t added);
  entry_id read_id() {
    return {in_.length(), in_.length()};
  }
  uint64_t read_time_ms() {
    auto ms = signed_little_endian(in_.raw(8));
    return static_cast<uint64_t>(std::max<int64_t>(ms, 0));
  }

  input& in_;
  value_type type_;
  part_builder parts_;
  entry_id first_;
  entry_id last_;
  uint64_t entries_ = 0;
  /// Of the group that is being read.
  bool has_unnamed_consumer_ = false;
};

void stream_reader::set_head(entry_id max_deleted, uint64_t added) {
  parts_.stream_head.clear();
  byte_writer out{parts_.stream_head};
  write_id(out, last_);
  write_id(out, max_deleted);
  out.varint(added);
}

void stream_reader::read_entry(container_reader& node, entry_id base,
                               const container_reader& base_fields,
                               uint64_t field_count) {
  auto flags = node.next_integer();
  entry_id id{base.first + node.next_integer(),
              base.second + node.next_integer()};
  auto is_live = (flags & entry_is_deleted) == 0;
  auto has_same_fields = (flags & entry_has_same_fields) != 0;
  auto count = has_same_fields ? field_count : node.next_integer();
  auto names = base_fields;
  std::string value;
  byte_writer out{value};
  out.varint(count * 2);
  for (auto n = count; n > 0 && node.has_next(); --n) {
    if (is_live || !has_same_fields)
      out.bytes((has_same_fields ? names : node).next());
    out.bytes(node.next());
  }
  // The number of elements, for reading backwards.
  auto elements = node.next_integer();
  if (count == 0 || elements != (has_same_fields ? count + 3 : count * 2 + 4)
      || (is_live && id <= last_))
    return node.fail();
  if (!is_live)
    return;
  std::string field = "e";
  byte_writer name{field};
  write_id(name, id);
  parts_.add(std::move(field), std::move(value));
  if (entries_ == 0)
    first_ = id;
  last_ = id;
  set_head({}, ++entries_);
}

void stream_reader::read_node() {
  auto base = in_.string().value_or("");
  auto bytes = in_.string();
  if (!bytes)
    return;
  container_reader node{container::listpack, *bytes};
  auto expected = entries_ + node.next_integer();
  // The number of deleted entries.
  node.next_integer();
  auto field_count = node.next_integer();
  auto fields = node;
  for (auto n = field_count; n > 0 && node.has_next(); --n)
    node.next();
  if (node.next_integer() != 0 || base.size() != id_bytes)
    node.fail();
  while (node.has_next() && in_.ok())
    read_entry(node, id_in(base), fields, field_count);
  if (!node.done() || entries_ != expected)
    in_.fail_damaged("a node of a stream is invalid");
}

void stream_reader::read_counters() {
  // Redis 7.0 can save a length that differs from the number of entries.
  in_.length();
  auto last = read_id();
  entry_id max_deleted;
  auto added = entries_;
  if (type_ != value_type::stream_1) {
    // The ID of the first entry.
    read_id();
    max_deleted = read_id();
    added = in_.length();
  }
  last_ = std::max(last_, last);
  set_head(max_deleted, std::max(added, entries_));
}

void stream_reader::read_consumer(const std::string& group,
                                  std::deque<delivery>& pending) {
  auto name = in_.string().value_or("");
  std::string seen;
  byte_writer{seen}.varint(read_time_ms());
  // The time of its last successful read, which Redis 7.0 does not have.
  if (type_ >= value_type::stream_3)
    read_time_ms();
  parts_.add("h" + group + name, std::move(seen));
  has_unnamed_consumer_ = has_unnamed_consumer_ || name.empty();
  read_owned(group, name, pending, in_.length());
}

void stream_reader::read_owned(const std::string& group,
                               const std::string& consumer,
                               std::deque<delivery>& pending, uint64_t count) {
  for (auto n = count; n > 0 && in_.ok(); --n) {
    auto id = id_in(in_.raw(id_bytes));
    auto x = std::partition_point(pending.begin(), pending.end(),
                                  [id](const delivery& other) {
                                    return other.id < id;
                                  });
    if (x == pending.end() || x->id != id || std::exchange(x->has_owner, true))
      return in_.fail_damaged("a consumer has an unknown pending entry");
    auto field = "p" + group;
    byte_writer key{field};
    write_id(key, id);
    std::string value;
    byte_writer out{value};
    out.varint(x->time_ms);
    out.varint(x->count);
    out.raw(consumer);
    parts_.add(std::move(field), std::move(value));
  }
}

/// For a stream without counters; UINT64_MAX if it is not certain.
uint64_t stream_reader::derived_entries_read(entry_id delivered) const {
  if (entries_ == 0 || delivered == last_)
    return entries_;
  return delivered < first_ ? 0 : delivered == first_ ? 1 : UINT64_MAX;
}

void stream_reader::read_group() {
  std::string group;
  byte_writer{group}.bytes(in_.string().value_or(""));
  std::string value;
  byte_writer out{value};
  auto delivered = read_id();
  write_id(out, delivered);
  // Redis stores -1 if the number of entries read is unknown.
  auto entries_read = type_ == value_type::stream_1
                        ? derived_entries_read(delivered)
                        : in_.length();
  out.varint(entries_read + 1);
  has_unnamed_consumer_ = false;
  parts_.add("g" + group, std::move(value));
  std::deque<delivery> pending;
  for (auto n = in_.length(); n > 0 && in_.ok(); --n) {
    delivery x{id_in(in_.raw(id_bytes)), read_time_ms(), in_.length()};
    if (!pending.empty() && x.id <= pending.back().id)
      in_.fail_damaged("the pending entries of a group are out of order");
    pending.push_back(x);
  }
  for (auto n = in_.length(); n > 0 && in_.ok(); --n)
    read_consumer(group, pending);
  // Entries that XNACK has released. XPENDING shows them with an empty name.
  auto released = type_ >= value_type::stream_5 ? in_.length() : 0;
  if (released > 0 && !has_unnamed_consumer_)
    parts_.add("h" + group, std::string(1, '\0'));
  read_owned(group, "", pending, released);
  for (const auto& x : pending)
    if (!x.has_owner)
      return in_.fail_damaged("a pending entry has no consumer");
}

void stream_reader::skip_idempotency_ids() {
  // For how long, and how many, IDs are kept.
  in_.length();
  in_.length();
  for (auto producers = in_.length(); producers > 0 && in_.ok(); --producers) {
    in_.string();
    for (auto n = in_.length(); n > 0 && in_.ok(); --n) {
      in_.string();
      read_id();
      parts_.lost = loss::idempotency_ids;
    }
  }
  // The numbers of added and of repeated IDs.
  in_.length();
  in_.length();
}

void stream_reader::read() {
  for (auto n = in_.length(); n > 0 && in_.ok(); --n)
    read_node();
  read_counters();
  for (auto n = in_.length(); n > 0 && in_.ok(); --n)
    read_group();
  if (type_ >= value_type::stream_4)
    skip_idempotency_ids();
  parts_.finish();
}

} // namespace

void read_stream(input& in, value_type type, const part_consumer& consume) {
  stream_reader{in, type, consume}.read();
}

} // namespace covey::core::rdb
