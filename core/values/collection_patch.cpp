#include "covey/core/values/collection_patch.hpp"

#include "covey/core/base/hash.hpp"

#include <algorithm>

namespace covey::core {

namespace {

// DO NOT CHANGE: backups have it. It is the header of a collection of no kind.
constexpr std::string_view patch_magic{"\x00\xc0\x7e\x59\xfe\x1d\x01\x00\xff",
                                       9};

bool has_one_element(const element_span& x) {
  return x.end.size() == x.first.size() + 1 && x.end.back() == '\0'
         && x.end.compare(0, x.first.size(), x.first) == 0;
}

void write_element_changes(byte_writer& out, const element_changes& x) {
  out.varint(x.old_first);
  out.varint(x.spans.size());
  for (const auto& span : x.spans) {
    out.bytes(span.first);
    out.bytes(has_one_element(span) ? std::string_view{} : span.end);
  }
}

bool read_element_changes(byte_reader& in, element_changes& out) {
  out.old_first = in.varint();
  for (auto count = in.varint(); count > 0 && in.ok(); --count) {
    auto span = span_of_element(in.bytes());
    if (auto end = in.bytes(); !end.empty())
      span.end = end;
    if (span.first >= span.end
        || (!out.spans.empty() && span.first < out.spans.back().end))
      return false;
    out.spans.push_back(std::move(span));
  }
  return in.ok();
}

} // namespace

uint64_t bucket_of_field(std::string_view field) {
  return hash64(field) % (uint64_t{1} << 63);
}

std::string element_key(value_kind kind, std::string_view field) {
  if (kind == value_kind::list)
    return std::string{field};
  if (kind == value_kind::stream)
    return std::string{std::min(field, stream_groups_key)};
  std::string result;
  byte_writer{result}.u64(bucket_of_field(field));
  return result;
}

element_span span_of_element(std::string_view key) {
  element_span result{std::string{key}, std::string(key.size() + 1, '\0')};
  key.copy(result.end.data(), key.size());
  return result;
}

void span_set::add(element_span x) {
  auto i = ends_.upper_bound(x.first);
  if (i != ends_.begin() && std::prev(i)->second >= x.first)
    x.first = (--i)->first;
  for (; i != ends_.end() && i->first <= x.end; i = ends_.erase(i))
    x.end = std::max(x.end, i->second);
  ends_.emplace_hint(i, std::move(x.first), std::move(x.end));
}

std::vector<element_span> span_set::spans() const {
  std::vector<element_span> result;
  result.reserve(ends_.size());
  for (const auto& [first, end] : ends_)
    result.push_back({first, end});
  return result;
}

std::string encode(const element_changes& x) {
  std::string result;
  byte_writer out{result};
  write_element_changes(out, x);
  return result;
}

std::optional<element_changes> decode_element_changes(std::string_view bytes) {
  byte_reader in{bytes};
  element_changes result;
  if (!read_element_changes(in, result) || !in.done())
    return std::nullopt;
  return result;
}

void collection_patch::add(std::string field, std::string value) {
  auto key = element_key(kind, field);
  items.push_back({std::move(key), std::move(field), std::move(value)});
}

std::string encode(const collection_patch& x) {
  std::string result{patch_magic};
  byte_writer out{result};
  out.u8(static_cast<uint8_t>(x.kind));
  out.u8(x.is_last ? 1 : 0);
  out.varint(x.size);
  out.varint(x.first);
  write_element_changes(out, x);
  for (const auto& item : x.items) {
    out.bytes(item.field);
    out.bytes(item.value);
  }
  return result;
}

std::optional<collection_patch> decode_patch(std::string_view bytes) {
  byte_reader in{bytes};
  if (in.raw(patch_magic.size()) != patch_magic)
    return std::nullopt;
  collection_patch result;
  result.kind = static_cast<value_kind>(in.u8());
  result.is_last = in.u8() != 0;
  result.size = in.varint();
  result.first = in.varint();
  if (result.kind == value_kind::string || result.kind > value_kind::stream
      || !read_element_changes(in, result))
    return std::nullopt;
  while (in.ok() && in.remaining() > 0) {
    std::string field{in.bytes()};
    if (result.kind == value_kind::list && field.size() != sizeof(uint64_t))
      return std::nullopt;
    result.add(std::move(field), std::string{in.bytes()});
  }
  auto by_key = [](const patch_item& x, const patch_item& y) {
    return x.key < y.key;
  };
  if (!in.ok()
      || !std::is_sorted(result.items.begin(), result.items.end(), by_key))
    return std::nullopt;
  return result;
}

} // namespace covey::core
