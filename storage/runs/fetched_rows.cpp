#include "covey/storage/runs/fetched_rows.hpp"

namespace covey::storage {

namespace {

constexpr size_t max_large_bytes = 4 << 20;
/// At least what a row_cache and `keep` add to a row.
constexpr size_t entry_overhead = 64;

} // namespace

fetched_rows::fetched_rows(uint32_t tables)
  : rows_(tables == 1 ? 4 << 20 : 2 << 20), large_(max_large_bytes) {}

std::optional<presence> fetched_rows::find(const segment& file,
                                           std::string_view key,
                                           std::string& value) {
  std::lock_guard<std::mutex> lock{mutex_};
  const auto& name = entry_key(file, key);
  if (auto entry = rows_.find(name)) {
    value.assign(entry->substr(1));
    return static_cast<presence>(entry->front());
  }
  const auto* large = large_.find(name);
  if (large == nullptr)
    return std::nullopt;
  value = large->view();
  return presence::present;
}

void fetched_rows::keep(const segment& file, std::string_view key,
                        presence found, std::string_view value) {
  if (found != presence::present)
    value = {};
  std::lock_guard<std::mutex> lock{mutex_};
  const auto& name = entry_key(file, key);
  if (!value.empty()
      && name.size() + value.size() + entry_overhead > row_cache::max_row) {
    large_.keep(name, value);
    return;
  }
  entry_.assign(1, static_cast<char>(found)).append(value);
  rows_.keep(name, entry_);
}

const std::string& fetched_rows::entry_key(const segment& file,
                                           std::string_view key) {
  return key_.assign(file.uri()).append(1, '\0').append(key);
}

} // namespace covey::storage
