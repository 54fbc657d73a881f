#include "covey/core/linearizable/rows/streams/name_index.hpp"

namespace covey::core::streams {

namespace {

/// Keeps the order of names, and no result is a prefix of another.
std::string terminated(std::string_view name) {
  std::string result;
  for (auto c : name) {
    result += c;
    if (c == '\0')
      result += '\1';
  }
  return result.append(2, '\0');
}

} // namespace

std::optional<uint64_t> name_index::find(std::string_view name) {
  auto rank = index_.rank(terminated(name));
  if (rank >= size())
    return std::nullopt;
  auto found = at(rank);
  return found.name == name ? std::optional{found.number} : std::nullopt;
}

numbered_name name_index::at(uint64_t rank) {
  auto keys = index_.range(rank, 1);
  byte_reader in{keys.empty() ? std::string_view{} : keys.front()};
  numbered_name result;
  for (auto c = in.u8(); c != 0 || in.u8() != 0; c = in.u8())
    result.name += static_cast<char>(c);
  result.number = in.varint();
  if (!in.done())
    db_.fail_damaged();
  return result;
}

void name_index::insert(std::string_view name, uint64_t number) {
  // New consumers must be able to drain a keyspace that has reached its quota.
  if (const auto& context = db_.context();
      context.disk_full || context.is_far_over_quota
      || name.size() > context.limits.value_bytes)
    db_.admit_value(name.size());
  index_.insert(with_number(terminated(name), number));
}

void name_index::erase(std::string_view name, uint64_t number) {
  index_.erase(with_number(terminated(name), number));
}

std::string with_number(std::string prefix, uint64_t number) {
  byte_writer{prefix}.varint(number);
  return prefix;
}

} // namespace covey::core::streams
