// Patches of collections against a model.

#define CAF_SUITE core.patch_merger

#include "covey/core/values/patch_merger.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace patch_merger_test {

using namespace covey::core;

namespace {

using encoded_rows = std::vector<std::string>;
/// Fields and values. The fields of a list are its positions.
using elements = std::map<std::string, std::string>;

std::string numbered(uint64_t number) {
  std::string result;
  byte_writer{result}.u64(number);
  return result;
}

patch_merger::input input_of(const encoded_rows& rows) {
  return [&rows, next = size_t{0}]() mutable {
    return next < rows.size() ? std::optional{rows[next++]} : std::nullopt;
  };
}

/// Empty after a failure. Without a base, the result is a patch.
encoded_rows merged(const encoded_rows* base,
                    const std::vector<encoded_rows>& patches) {
  std::vector<patch_merger::input> inputs;
  inputs.reserve(patches.size());
  for (const auto& x : patches)
    inputs.push_back(input_of(x));
  patch_merger merger{base != nullptr ? input_of(*base) : nullptr, inputs};
  encoded_rows result;
  while (auto row = merger.next())
    result.push_back(*row);
  return merger.has_failed() ? encoded_rows{} : result;
}

/// A collection, and the patches of its random changes.
struct model {
  value_kind kind;
  std::mt19937_64 random;
  elements now{};
  uint64_t first = 1 << 20;

  std::string field_of(uint64_t number) const {
    return kind == value_kind::stream ? 'e' + numbered(number)
                                      : numbered(number);
  }

  encoded_rows change(size_t count) {
    collection_patch piece;
    piece.kind = kind;
    piece.old_first = first;
    elements changed;
    auto write = [&](const std::string& field) {
      changed[element_key(kind, field)] = field;
      now[field] = std::to_string(random());
    };
    for (size_t i = 0; i < count; ++i) {
      auto field = field_of(random() % 20'000);
      auto choice = now.empty() ? 0 : random() % 6;
      if (kind != value_kind::list) {
        write(field);
        if (choice > 3)
          now.erase(field);
      } else if (choice < 3) {
        write(numbered(choice == 0 ? --first : first + now.size()));
      } else if (choice == 3) {
        write(numbered(first + random() % now.size()));
      } else {
        now.erase(numbered(choice == 4 ? first++ : first + now.size() - 1));
      }
    }
    piece.first = first;
    piece.size = now.size();
    encoded_rows result;
    for (const auto& [key, field] : changed) {
      piece.spans.push_back(
        kind == value_kind::list
          ? element_span{key, numbered(byte_reader{key}.u64() + 1)}
          : span_of_element(key));
      if (now.count(field) != 0)
        piece.add(field, now[field]);
      if (random() % 1000 == 0) {
        result.push_back(encode(piece));
        piece.spans.clear();
        piece.items.clear();
      }
    }
    piece.is_last = true;
    result.push_back(encode(piece));
    return result;
  }

  bool is_in(const encoded_rows& parts) const {
    elements found;
    for (const auto& part : parts)
      for (const auto& [field, value] :
           decode_items(part, kind).value_or(collection_items{}))
        found[kind == value_kind::list
                ? numbered(first + byte_reader{field}.u64())
                : std::string{field}]
          = value;
    return found == now;
  }
};

const encoded_rows no_parts;

} // namespace

CAF_TEST(patches give the same parts however they have been combined) {
  for (auto kind : {value_kind::hash, value_kind::list, value_kind::stream}) {
    model x{kind, std::mt19937_64{static_cast<uint64_t>(kind)}};
    auto base = merged(&no_parts, {x.change(30'000)});
    CAF_REQUIRE(base.size() > 2 && x.is_in(base));
    std::vector<encoded_rows> patches;
    for (size_t count : {3, 9000, 0, 200, 6000})
      patches.push_back(x.change(count));
    auto whole = merged(&base, patches);
    CAF_CHECK(x.is_in(whole));
    auto early = merged(nullptr, {patches[0], patches[1]});
    auto late = merged(nullptr, {patches[2], patches[3], patches[4]});
    CAF_CHECK(merged(nullptr, {early, late}) == merged(nullptr, patches));
    auto middle = merged(&base, {early});
    CAF_CHECK(merged(&middle, {late}) == whole);
  }
}

CAF_TEST(a missing patch or piece or part is a failure) {
  for (auto kind : {value_kind::hash, value_kind::list}) {
    model x{kind, std::mt19937_64{7}};
    auto base = merged(&no_parts, {x.change(30'000)});
    auto skipped = x.change(500);
    auto last = x.change(9000);
    CAF_CHECK(x.is_in(merged(&base, {skipped, last})));
    CAF_CHECK(merged(&base, {last}).empty());
    encoded_rows fewer_parts{base.begin() + 1, base.end()};
    CAF_CHECK(merged(&fewer_parts, {skipped, last}).empty());
    last.pop_back();
    CAF_CHECK(merged(&base, {skipped, last}).empty());
  }
}

CAF_TEST(a truncated piece is refused or has fewer items) {
  model x{value_kind::hash, std::mt19937_64{1}};
  auto bytes = x.change(20).back();
  auto items = decode_patch(bytes).value_or(collection_patch{}).items.size();
  CAF_REQUIRE(items > 0);
  for (size_t size = 0; size < bytes.size(); ++size)
    if (auto piece = decode_patch(bytes.substr(0, size)))
      CAF_CHECK_LESS(piece->items.size(), items);
}

} // namespace patch_merger_test
