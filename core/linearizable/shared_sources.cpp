#include "covey/core/linearizable/shared_sources.hpp"

#include "covey/core/linearizable/operation.hpp"

#include <algorithm>

namespace covey::core {

namespace {

// DO NOT CHANGE: the first byte of an operation with such references.
constexpr char abridged_operation = 0x7f;
constexpr size_t max_sources_per_batch = 32;
constexpr size_t max_restored_operation_bytes = 64 << 20;

/// Calls `f` with each long first argument of an encoded `command_list`.
template <class F>
void for_each_source(std::string_view operation, F f) {
  byte_reader in{operation};
  if (operation.size() < min_shared_argument_bytes || in.u8() != 0)
    return;
  in.varint();
  for (auto strings = 2 * in.varint(); strings > 0 && in.ok(); --strings)
    in.bytes();
  for (auto lines = in.varint(); lines > 0 && in.ok(); --lines) {
    in.varint();
    auto count = in.varint();
    for (uint64_t i = 0; i < count && in.ok(); ++i)
      if (auto x = in.bytes(); i == 1 && x.size() >= min_shared_argument_bytes)
        f(x);
  }
}

struct known_source {
  /// Keeps the original operation alive.
  shared_bytes text;
  size_t item = 0;
  size_t offset = 0;
};

} // namespace

void share_sources(std::vector<batch_item>& items) {
  std::vector<known_source> known;
  for (size_t i = 0; items.size() > 1 && i < items.size(); ++i) {
    const auto& encoded = items[i].operation;
    auto rest = encoded.view();
    std::string abridged;
    byte_writer out{abridged};
    auto earlier = static_cast<ptrdiff_t>(known.size());
    for_each_source(encoded.view(), [&](std::string_view text) {
      auto same = std::find_if(known.begin(), known.begin() + earlier,
                               [&](const auto& x) {
                                 return x.text.view() == text;
                               });
      auto offset = static_cast<size_t>(text.data() - encoded.view().data());
      if (same == known.begin() + earlier) {
        if (known.size() < max_sources_per_batch)
          known.push_back({encoded.slice(text), i, offset});
        return;
      }
      if (abridged.empty())
        abridged += abridged_operation;
      out.bytes(rest.substr(0, static_cast<size_t>(text.data() - rest.data())));
      for (auto number : {same->item, same->offset, text.size()})
        out.varint(number);
      rest = encoded.view().substr(offset + text.size());
    });
    if (abridged.empty())
      continue;
    // References point only into operations that are sent unchanged.
    known.resize(static_cast<size_t>(earlier));
    out.bytes(rest);
    items[i].operation = std::move(abridged);
  }
}

std::string_view expand_sources(const std::vector<batch_item>& items,
                                const batch_item& item, std::string& buffer) {
  auto bytes = item.operation.view();
  if (bytes.empty() || bytes.front() != abridged_operation)
    return bytes;
  byte_reader in{bytes.substr(1)};
  buffer = in.bytes();
  while (in.ok() && in.remaining() > 0) {
    auto index = in.varint();
    auto offset = in.varint();
    auto size = in.varint();
    auto source = index < items.size() ? items[index].operation.view() : "";
    if (offset > source.size() || size > source.size() - offset
        || buffer.size() + size > max_restored_operation_bytes)
      return {};
    buffer.append(source.substr(offset, size)).append(in.bytes());
  }
  return in.ok() ? std::string_view{buffer} : std::string_view{};
}

} // namespace covey::core
