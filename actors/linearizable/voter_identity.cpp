#include "covey/actors/linearizable/voter_identity.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/storage/layout.hpp"

namespace covey {

bool voter_identity::load() {
  std::string_view bytes;
  auto session = engine_.open_session();
  auto result
    = session->get(storage::system_table, storage::voter_row(), bytes);
  if (result == storage::status::ok)
    stored_ = core::byte_reader{bytes}.u64();
  else if (result == storage::status::not_found)
    stored_ = 0;
  return stored_.has_value();
}

bool voter_identity::store(uint64_t id) {
  std::string bytes;
  core::byte_writer{bytes}.u64(id);
  auto session = engine_.open_session();
  if (session->begin() != storage::status::ok)
    return false;
  session->put(storage::system_table, storage::voter_row(), bytes);
  if (session->commit() != storage::status::ok)
    return false;
  engine_.sync();
  stored_ = id;
  return true;
}

bool voter_identity::update(const facts& x, uint64_t random) {
  if (!stored_ && !load())
    return false;
  // A trusted disk knows the current epoch: no group has ever counted its vote.
  if (!x.has_partitions && !x.is_in_doubt) {
    doubts_ = x.doubts;
    awaits_listing_ = false;
    return *stored_ == x.listed || store(x.listed);
  }
  // A doubt may also be left over from before this process started.
  auto is_new_doubt
    = doubts_ ? x.doubts != *doubts_ : x.doubts != 0 || x.is_in_doubt;
  if (is_new_doubt || (*stored_ != x.listed && !awaits_listing_)) {
    if (!store(random | 1))
      return false;
  }
  doubts_ = x.doubts;
  awaits_listing_ = *stored_ != x.listed;
  return !awaits_listing_;
}

} // namespace covey
