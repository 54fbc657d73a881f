#include "covey/client/backup/chain_reader.hpp"

#include <algorithm>

namespace covey::client {

namespace {

/// The sources of a chain share this in proportion to their sizes.
constexpr double chain_read_ahead_bytes = 2 << 20;
constexpr size_t min_read_ahead_bytes = 128 << 10;

} // namespace

chain_reader::chain_reader(object_store& store, const backup_chain& chain,
                           selection wanted)
  : store_(store), wanted_(std::move(wanted)) {
  for (const auto& backup : chain) {
    const auto* ks = backup.find(wanted_.keyspace);
    if (ks == nullptr)
      continue;
    auto& x = sources_.emplace_back();
    x.folder = backup.folder;
    for (auto i = ks->parts.rbegin(); i != ks->parts.rend(); ++i)
      if (!intersection(i->places, wanted_.places).empty())
        x.bytes += x.files.emplace_back(*i).bytes;
    total_bytes_ += x.bytes;
  }
  for (size_t i = 0; i < sources_.size(); ++i)
    advance(i);
}

bool chain_reader::read_head(source& x) {
  const auto& places = wanted_.places;
  auto wants_all = places.first.empty() && places.end.empty();
  for (; !x.files.empty() && (damage_.empty() || wanted_.skips_damage);
       x.files.pop_back()) {
    if (!x.reader) {
      auto share
        = static_cast<double>(x.bytes) / static_cast<double>(total_bytes_);
      x.reader.emplace(store_, x.folder, x.files.back(),
                       min_read_ahead_bytes
                         + static_cast<size_t>(share * chain_read_ahead_bytes),
                       wanted_.skips_damage);
    }
    // Only the end of a file shows whether a block is missing.
    while (x.reader->next(x.head))
      if (wants_all || places.has(place_of(x.head.slot, x.head.key)))
        return true;
    if (auto problem = x.reader->problem(); !problem.empty())
      damage_.push_back(std::move(problem));
    damaged_blocks_ += x.reader->damaged_blocks();
    x.reader.reset();
  }
  return false;
}

/// Of equal rows, that of the newest backup comes first.
bool chain_reader::comes_later(size_t x, size_t y) const {
  return x < y ? !comes_before(sources_[x].head, sources_[y].head)
               : comes_before(sources_[y].head, sources_[x].head);
}

void chain_reader::advance(size_t index) {
  if (!read_head(sources_[index]))
    return;
  heap_.push_back(index);
  std::push_heap(heap_.begin(), heap_.end(), [this](size_t x, size_t y) {
    return comes_later(x, y);
  });
}

bool chain_reader::next(backup_row& row) {
  while (!heap_.empty() && (damage_.empty() || wanted_.skips_damage)) {
    std::pop_heap(heap_.begin(), heap_.end(), [this](size_t x, size_t y) {
      return comes_later(x, y);
    });
    auto index = heap_.back();
    heap_.pop_back();
    std::swap(row, sources_[index].head);
    advance(index);
    // A row with part 0 replaces all parts that its key had before.
    if (row.slot != last_.slot || row.key != last_.key)
      first_current_ = row.part == 0 ? index : 0;
    else if (row.part == last_.part || index < first_current_)
      continue;
    last_.slot = row.slot;
    last_.key = row.key;
    last_.part = row.part;
    if (!row.record.empty() || wanted_.keeps_deletions)
      return true;
  }
  return false;
}

bool chain_reader::next_or_throw(backup_row& row) {
  auto has_row = next(row);
  if (!damage_.empty())
    throw backup_error{damage_.front(), backup_error::kind::damaged};
  return has_row;
}

} // namespace covey::client
