#include "covey/client/backup/row_source.hpp"

#include "covey/client/common/report.hpp"
#include "covey/core/base/hash.hpp"

#include <cstdio>

namespace covey::client {

namespace {

uint64_t hash_with_row(uint64_t hash, const backup_row& row) {
  return core::hash64(row.record, core::hash64(row.key, hash + row.part));
}

} // namespace

row_source::row_source(object_store& store, std::string folder,
                       const backup_keyspace& keyspace, options how)
  : store_(store), folder_(std::move(folder)), how_(std::move(how)) {
  for (auto i = keyspace.parts.rbegin(); i != keyspace.parts.rend(); ++i)
    if (!intersection(i->places, how_.places).empty())
      bytes_ += files_.emplace_back(*i).bytes;
}

bool row_source::read_from_file() {
  if (!reader_) {
    reader_.emplace(store_, folder_, files_.back(), read_ahead_,
                    how_.skips_damage && !how_.open_substitute);
    file_rows_ = 0;
  }
  const auto& places = how_.places;
  auto wants_all = places.first.empty() && places.end.empty();
  // Only the end of a file shows whether a block is missing.
  while (reader_->next(head))
    if (++file_rows_ > skipped_rows_
        && (wants_all || places.has(place_of(head.slot, head.key))))
      return true;
  return false;
}

bool row_source::switch_to_substitute(const std::string& problem) {
  try {
    auto next = std::exchange(how_.open_substitute, nullptr)();
    uint64_t hash = 0;
    for (uint64_t i = 0; i < rows_ && next(head); ++i)
      hash = hash_with_row(hash, head);
    if (hash != hash_)
      return false;
    substitute_ = std::move(next);
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    return false;
  }
  std::fprintf(stderr,
               "covey: warning: %s; reading the points that it was made of.\n",
               for_terminal(problem).c_str());
  return true;
}

bool row_source::advance() {
  while (!substitute_ && !files_.empty()) {
    if (read_from_file()) {
      if (how_.open_substitute) {
        ++rows_;
        hash_ = hash_with_row(hash_, head);
      }
      return true;
    }
    auto problem = reader_->problem();
    auto blocks = reader_->damaged_blocks();
    reader_.reset();
    skipped_rows_ = 0;
    if (!problem.empty() && how_.open_substitute
        && (switch_to_substitute(problem) || how_.skips_damage)) {
      skipped_rows_ = file_rows_;
      continue;
    }
    files_.pop_back();
    damaged_blocks_ += blocks;
    if (!problem.empty())
      damage_.push_back(std::move(problem));
    if (!damage_.empty() && !how_.skips_damage)
      return false;
  }
  try {
    return substitute_ && substitute_(head);
  } catch (const tool_error& error) {
    if (!error.is_data_loss())
      throw;
    damage_.emplace_back(error.what());
    return false;
  }
}

} // namespace covey::client
