#include "covey/storage/runs/hot_blocks.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/runs/packed_rows.hpp"

#include <algorithm>

namespace covey::storage {

std::shared_ptr<const hot_blocks::block>
hot_blocks::find(std::string_view key) const {
  std::lock_guard<std::mutex> lock{mutex_};
  for (const auto& x : blocks_)
    if (x && x->first <= key && key <= x->last)
      return x;
  return nullptr;
}

void hot_blocks::note_read(std::string_view first, std::string_view rows) {
  constexpr size_t max_block_bytes = 16 << 10;
  auto rest = rows;
  core::runs::packed_row row;
  if (rows.size() > max_block_bytes || !core::runs::take_row(rest, row))
    return;
  auto hash = core::hash64(row.key);
  std::lock_guard<std::mutex> lock{mutex_};
  if (std::find(recent_reads_.begin(), recent_reads_.end(), hash)
      == recent_reads_.end()) {
    recent_reads_[reads_++ % recent_reads_.size()] = hash;
    return;
  }
  auto last = row.key;
  while (core::runs::take_row(rest, row))
    last = row.key;
  blocks_[kept_++ % blocks_.size()] = std::make_shared<block>(
    block{std::string{first}, std::string{last}, std::string{rows}});
}

} // namespace covey::storage
