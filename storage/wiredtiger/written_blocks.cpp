#include "covey/storage/wiredtiger/written_blocks.hpp"

#include <algorithm>

namespace covey::storage {

void written_blocks::reset(bool is_tracking) {
  auto guard = lock();
  files_.clear();
  is_tracking_ = is_tracking;
}

void written_blocks::note(const std::string& file, file_extent written) {
  if (!is_tracking_ || written.size == 0)
    return;
  auto last = (written.offset + written.size - 1) / default_allocation_bytes;
  auto guard = lock();
  auto& blocks = files_[file];
  blocks.resize(std::max<size_t>(blocks.size(), last + 1));
  for (auto i = written.offset / default_allocation_bytes; i <= last; ++i)
    blocks[i] = true;
}

bool written_blocks::has(const std::string& file, uint64_t offset) const {
  auto found = files_.find(file);
  auto index = offset / default_allocation_bytes;
  return found != files_.end() && index < found->second.size()
         && found->second[index];
}

} // namespace covey::storage
