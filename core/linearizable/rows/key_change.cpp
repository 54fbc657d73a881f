#include "covey/core/linearizable/rows/key_change.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/linearizable/rows/lost_changes.hpp"

#include <utility>

namespace covey::core {

namespace {

/// DO NOT CHANGE: it travels. Its first letter names no class of events.
constexpr std::string_view label_of_loss = "-lost";

} // namespace

key_change lost_changes() {
  key_change result;
  result.label = label_of_loss;
  return result;
}

bool is_loss(const key_change& x) {
  return x.what == key_change::action::unknown && x.label == label_of_loss;
}

std::string encode_change(key_change x) {
  change_list list;
  list.add(std::move(x));
  return list.take_encoded().front();
}

void change_list::add(key_change x) {
  if (bytes_ > max_bytes)
    return;
  bytes_ += sizeof(x) + x.key.size();
  items_.push_back(bytes_ > max_bytes ? lost_changes() : std::move(x));
}

std::vector<std::string> change_list::take_encoded() {
  constexpr size_t chunk_bytes = 64 << 10;
  std::vector<std::string> result;
  bytes_ = 0;
  for (const auto& x : std::exchange(items_, {})) {
    if (result.empty() || result.back().size() >= chunk_bytes)
      result.emplace_back();
    byte_writer out{result.back()};
    out.u8(static_cast<uint8_t>(x.what));
    out.u8(static_cast<uint8_t>(x.kind));
    out.bytes(x.key);
    out.bytes(x.label);
  }
  return result;
}

std::vector<key_change> decode_changes(std::string_view bytes) {
  std::vector<key_change> result;
  byte_reader in{bytes};
  while (in.remaining() > 0) {
    key_change x{static_cast<key_change::action>(in.u8()),
                 static_cast<value_kind>(in.u8()), std::string{in.bytes()},
                 std::string{in.bytes()}};
    if (!in.ok() || x.what > key_change::action::last_field_expired)
      return {lost_changes()};
    result.push_back(std::move(x));
  }
  return result;
}

} // namespace covey::core
