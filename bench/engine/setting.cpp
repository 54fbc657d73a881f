#include "covey/bench/engine/setting.hpp"

#include "covey/storage/wiredtiger_config.hpp"

#include <stdexcept>

namespace covey::bench {

namespace {

/// As storage.leaf-page-kb takes it.
constexpr uint32_t largest_leaf_kb = 64;

setting parse_table(const std::string& text) {
  for (auto type : {storage::table_type::btree, storage::table_type::lsm,
                    storage::table_type::runs})
    for (uint32_t kb = 4; kb <= largest_leaf_kb; kb += 4) {
      setting result{type, kb, storage::compression::none};
      if (text
          == std::string{storage::to_string(type)} + "-" + std::to_string(kb))
        return result;
    }
  throw std::invalid_argument(
    text
    + " is not a valid table layout: use btree-KB, lsm-KB or runs-KB, with a "
      "leaf page size from 4 to 64 KB in steps of 4");
}

storage::compression parse_compressor(const std::string& text) {
  for (auto x : {storage::compression::none, storage::compression::snappy,
                 storage::compression::zlib})
    if (text == storage::to_string(x))
      return x;
  throw std::invalid_argument(
    text + " is not a valid compressor: use none, snappy or zlib");
}

} // namespace

std::string setting::name() const {
  return std::string{storage::to_string(type)} + "-"
         + std::to_string(leaf_page_kb) + "-" + storage::to_string(compressor);
}

std::vector<setting>
make_settings(const std::vector<std::string>& tables,
              const std::vector<std::string>& compressors) {
  std::vector<setting> result;
  for (const auto& table : tables)
    for (const auto& compressor : compressors) {
      auto x = parse_table(table);
      x.compressor = parse_compressor(compressor);
      result.push_back(x);
    }
  return result;
}

} // namespace covey::bench
