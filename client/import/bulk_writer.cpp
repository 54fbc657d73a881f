#include "covey/client/import/bulk_writer.hpp"

#include "covey/client/common/keyspace_status.hpp"
#include "covey/core/cluster/ring/key_span.hpp"
#include "covey/core/cluster/ring/slot.hpp"

#include <algorithm>
#include <utility>

namespace covey::client {

namespace {

/// A larger value gains little from sharing a request.
constexpr size_t max_bulk_value_bytes = 16 << 10;
/// Of the keys that wait, so that a leader needs only milliseconds for them.
constexpr size_t max_open_keys = 1000;
constexpr size_t max_open_bytes = 256 << 10;
constexpr std::chrono::milliseconds max_open_time{20};
constexpr size_t min_single_keys = 1000;

} // namespace

bool bulk_writer::is_ready() {
  if (keyspace_ && was_refused_.exchange(false)) {
    keyspace_.reset();
    pause_ = has_succeeded_.exchange(false)
               ? min_single_keys
               : std::max(2 * pause_, min_single_keys);
    single_keys_ = pause_;
  }
  if (keyspace_ || single_keys_-- > 0)
    return keyspace_.has_value();
  auto status = kv_.describe(how_);
  const auto* found = find_keyspace(status, how_.keyspace);
  if (found != nullptr && is_linearizable(*found))
    keyspace_ = *found;
  pause_ = std::max(2 * pause_, min_single_keys);
  single_keys_ = found != nullptr ? SIZE_MAX : pause_;
  was_refused_ = false;
  return keyspace_.has_value();
}

uint32_t bulk_writer::partition_of(std::string_view key) const {
  const auto& ks = *keyspace_;
  uint32_t slot = core::slot_of(key, ks.hash_tags());
  if (ks.ranges().empty())
    return slot * ks.partitions() / core::slot_count;
  auto next = std::partition_point(
    ks.ranges().begin() + 1, ks.ranges().end(), [&](const auto& range) {
      return ks.ordered() ? range.after_key() < key
                          : range.first_slot() <= slot;
    });
  return std::prev(next)->partition();
}

bool bulk_writer::add(const entry& x, callback done) {
  // DynamoDB's catalog recognizes a restore by the different versions of its
  // keys, and the keys of one request share a version.
  if (max_keys_ < 2 || x.value.size() > max_bulk_value_bytes
      || x.key.rfind(core::catalog_group, 0) == 0 || !is_ready())
    return false;
  if (open_keys_++ == 0)
    opened_ = clock::now();
  open_bytes_ += x.key.size() + x.value.size();
  auto& to = open_[partition_of(x.key)];
  if (x.is_restored)
    to.body.restore(std::string{x.key}, std::string{x.value}, x.expires_at_ms);
  else
    to.body.load(std::string{x.key}, std::string{x.value}, x.expires_at_ms);
  to.callbacks.push_back(std::move(done));
  if (open_keys_ >= std::min(max_keys_, max_open_keys)
      || open_bytes_ >= max_open_bytes)
    flush();
  return true;
}

bool bulk_writer::is_due() const {
  return open_keys_ > 0 && clock::now() >= opened_ + max_open_time;
}

void bulk_writer::flush() {
  open_keys_ = open_bytes_ = 0;
  for (auto& [partition, x] : std::exchange(open_, {}))
    kv_.transact(std::move(x.body), how_,
                 [this, callbacks = std::move(x.callbacks)](result&& answer) {
                   (answer.ok() ? has_succeeded_ : was_refused_) = true;
                   auto is_refused = !answer.ok() && !answer.maybe_written;
                   for (const auto& done : callbacks)
                     done(is_refused ? nullptr : &answer);
                 });
}

} // namespace covey::client
