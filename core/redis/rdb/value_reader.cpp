#include "covey/core/redis/rdb/value_reader.hpp"

#include "covey/core/redis/rdb/containers.hpp"
#include "covey/core/redis/rdb/stream_reader.hpp"
#include "covey/core/values/hash_value.hpp"

#include <cmath>
#include <cstdlib>

namespace covey::core::rdb {

namespace {

/// Reads lists, sets, hashes and sorted sets.
class element_reader {
public:
  element_reader(input& in, value_kind kind, const part_consumer& consume)
    : in_(in), kind_(kind), parts_(in, kind, consume) {}

  /// A count, followed by strings.
  void read_strings(bool has_binary_scores = false);
  void read_container(container format);
  /// A list as a sequence of containers.
  void read_quicklist(container format);
  void read_expiring_hash(value_type type);

private:
  bool has_pairs() const {
    return kind_ == value_kind::hash || kind_ == value_kind::sorted_set;
  }
  void add_container(container format);
  /// `second` is a hash's value, or the text of a score.
  void add(std::string first, std::string second = {});
  void add_score(std::string member, double score);
  /// An `expires_at_ms` of 0 means never.
  void add_field(std::string field, std::string value, uint64_t expires_at_ms);
  void add_expiring_listpack();
  std::string score_text();

  input& in_;
  value_kind kind_;
  part_builder parts_;
  uint64_t next_index_ = 0;
};

void element_reader::add_score(std::string member, double score) {
  if (std::isnan(score))
    in_.fail_damaged("a score is not a number");
  uint64_t bits = 0;
  std::memcpy(&bits, &score, sizeof(bits));
  std::string value;
  byte_writer{value}.u64(bits);
  parts_.add(std::move(member), std::move(value));
}

void element_reader::add(std::string first, std::string second) {
  if (kind_ == value_kind::list) {
    std::string index;
    byte_writer{index}.u64(next_index_++);
    parts_.add(std::move(index), std::move(first));
  } else if (kind_ == value_kind::sorted_set) {
    char* end = nullptr;
    auto score = std::strtod(second.c_str(), &end);
    auto is_number = !second.empty() && end == second.c_str() + second.size();
    add_score(std::move(first), is_number ? score : std::nan(""));
  } else {
    add_field(std::move(first), std::move(second), 0);
  }
}

std::string element_reader::score_text() {
  auto size = in_.u8();
  return size == 253   ? "nan"
         : size == 254 ? "inf"
         : size == 255 ? "-inf"
                       : in_.raw(size);
}

void element_reader::read_strings(bool has_binary_scores) {
  for (auto n = in_.length(); n > 0 && in_.ok(); --n) {
    auto first = in_.string().value_or("");
    if (has_binary_scores) {
      auto bits = little_endian(in_.raw(sizeof(double)));
      double score = 0;
      std::memcpy(&score, &bits, sizeof(score));
      add_score(std::move(first), score);
    } else if (kind_ == value_kind::sorted_set) {
      add(std::move(first), score_text());
    } else {
      add(std::move(first), has_pairs() ? in_.string().value_or("") : "");
    }
  }
  parts_.finish();
}

void element_reader::add_container(container format) {
  auto bytes = in_.string();
  if (!bytes)
    return;
  container_reader elements{format, *bytes};
  while (elements.has_next() && in_.ok()) {
    auto first = elements.next();
    add(std::move(first), has_pairs() ? elements.next() : "");
  }
  if (!elements.done())
    in_.fail_damaged("a listpack, ziplist, zipmap or intset is invalid");
}

void element_reader::read_container(container format) {
  add_container(format);
  parts_.finish();
}

void element_reader::read_quicklist(container format) {
  constexpr uint64_t plain_node = 1;
  constexpr uint64_t packed_node = 2;
  for (auto n = in_.length(); n > 0 && in_.ok(); --n) {
    auto node = format == container::listpack ? in_.length() : packed_node;
    if (node == packed_node)
      add_container(format);
    else if (node == plain_node)
      add(in_.string().value_or(""));
    else
      in_.fail_damaged("a node of a list is invalid");
  }
  parts_.finish();
}

void element_reader::add_field(std::string field, std::string value,
                               uint64_t expires_at_ms) {
  if (expires_at_ms != 0 && expires_at_ms <= in_.now_ms)
    return;
  if (hash_value x{value, std::min<uint64_t>(expires_at_ms, INT64_MAX)};
      needs_hash_envelope(x))
    value = encode(x);
  parts_.add(std::move(field), std::move(value));
}

void element_reader::add_expiring_listpack() {
  auto bytes = in_.string();
  if (!bytes)
    return;
  container_reader elements{container::listpack, *bytes};
  while (elements.has_next() && in_.ok()) {
    auto field = elements.next();
    auto value = elements.next();
    add_field(std::move(field), std::move(value), elements.next_integer());
  }
  if (!elements.done())
    in_.fail_damaged("the listpack of a hash is invalid");
}

void element_reader::read_expiring_hash(value_type type) {
  auto is_valkey = type == value_type::valkey_expiring_hash;
  auto earliest_ms = is_valkey ? 0 : little_endian(in_.raw(8));
  if (type == value_type::expiring_hash_listpack) {
    add_expiring_listpack();
    return parts_.finish();
  }
  for (auto n = in_.length(); n > 0 && in_.ok(); --n) {
    // Redis counts from 1 at the earliest time. Valkey has -1 for no expiry.
    auto distance = is_valkey ? 0 : in_.length();
    auto field = in_.string().value_or("");
    auto value = in_.string().value_or("");
    auto ms = distance != 0 ? earliest_ms + distance - 1 : 0;
    if (is_valkey)
      ms = little_endian(in_.raw(8));
    add_field(std::move(field), std::move(value), ms == UINT64_MAX ? 0 : ms);
  }
  parts_.finish();
}

} // namespace

void read_value(input& in, value_type type, const part_consumer& consume) {
  auto reader = [&](value_kind kind) {
    return element_reader{in, kind, consume};
  };
  switch (type) {
    case value_type::string:
      if (auto text = in.string(); in.ok() && in.skipped_bytes == 0) {
        value_part part{value_kind::string, std::move(text).value_or(""), {}};
        consume(part);
      }
      return;
    case value_type::list:
      return reader(value_kind::list).read_strings();
    case value_type::list_ziplist:
      return reader(value_kind::list).read_container(container::ziplist);
    case value_type::ziplist_quicklist:
      return reader(value_kind::list).read_quicklist(container::ziplist);
    case value_type::listpack_quicklist:
      return reader(value_kind::list).read_quicklist(container::listpack);
    case value_type::set:
      return reader(value_kind::set).read_strings();
    case value_type::intset:
      return reader(value_kind::set).read_container(container::intset);
    case value_type::set_listpack:
      return reader(value_kind::set).read_container(container::listpack);
    case value_type::hash:
      return reader(value_kind::hash).read_strings();
    case value_type::valkey_expiring_hash:
      if (in.version != valkey_version)
        break;
      [[fallthrough]];
    case value_type::expiring_hash:
    case value_type::expiring_hash_listpack:
      return reader(value_kind::hash).read_expiring_hash(type);
    case value_type::hash_zipmap:
      return reader(value_kind::hash).read_container(container::zipmap);
    case value_type::hash_ziplist:
      return reader(value_kind::hash).read_container(container::ziplist);
    case value_type::hash_listpack:
      return reader(value_kind::hash).read_container(container::listpack);
    case value_type::sorted_set_with_text_scores:
    case value_type::sorted_set:
      return reader(value_kind::sorted_set)
        .read_strings(type == value_type::sorted_set);
    case value_type::sorted_set_ziplist:
      return reader(value_kind::sorted_set).read_container(container::ziplist);
    case value_type::sorted_set_listpack:
      return reader(value_kind::sorted_set).read_container(container::listpack);
    case value_type::stream_1:
    case value_type::stream_2:
    case value_type::stream_3:
    case value_type::stream_4:
    case value_type::stream_5:
      return read_stream(in, type, consume);
    default:
      break;
  }
  in.fail_damaged("the value has the unknown type "
                  + std::to_string(static_cast<int>(type)));
}

} // namespace covey::core::rdb
