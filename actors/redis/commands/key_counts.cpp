#include "covey/actors/redis/commands/key_counts.hpp"

#include <algorithm>

namespace covey::redis {

namespace {

constexpr uint64_t max_count_wait_us = 100'000;
/// In a leaderless keyspace DBSIZE is a scan. It runs for at most 2% of the
/// time, and is cancelled if the keyspace is large.
constexpr uint64_t count_pause_factor = 50;
constexpr uint64_t max_count_scan_us = 1'000'000;

} // namespace

void key_counts::refresh(std::function<void()> done) {
  counts_.resize(std::max(counts_.size(), host_.databases().size()));
  auto now_us = host_.now_us();
  for (size_t i = 0; i < host_.databases().size(); ++i)
    if (!counts_[i].is_wanted && now_us >= counts_[i].due_us)
      start(i);
  waiting_.emplace_back(now_us + max_count_wait_us, std::move(done));
  release_waiting();
}

void key_counts::start(size_t database) {
  redis_client client;
  client.database = database;
  client.is_on_cluster_port = is_for_cluster_port_;
  auto& x = counts_[database];
  x.is_wanted = client.is_there;
  const auto* ks = keyspace_of(host_, database).keyspace();
  // The owners of a cache count their items, but not by slot.
  x.scans = ks == nullptr
            || (ks->is_cache() ? is_for_cluster_port_ : !ks->is_linearizable());
  x.started_us = host_.now_us();
  auto done = [this, &x, is_wanted = x.is_wanted](const core::reply& result) {
    if (!*is_wanted)
      return;
    if (!result.is_error())
      x.keys = result.number;
    auto now_us = host_.now_us();
    x.due_us
      = x.scans ? now_us + (now_us - x.started_us) * count_pause_factor : 0;
    x.is_wanted = nullptr;
    release_waiting();
  };
  runner_.run_rewritten({host_, client, {"dbsize"}, std::move(done)});
}

std::optional<int64_t> key_counts::of(size_t database) const {
  return database < counts_.size() ? counts_[database].keys : std::nullopt;
}

void key_counts::tick() {
  auto now_us = host_.now_us();
  for (auto& x : counts_)
    if (x.is_wanted && x.scans && now_us > x.started_us + max_count_scan_us) {
      *x.is_wanted = false;
      x = {};
      x.due_us = now_us + max_count_scan_us * count_pause_factor;
    }
  release_waiting();
}

void key_counts::release_waiting() {
  auto now_us = host_.now_us();
  auto is_awaited = [now_us](const count& x) {
    return x.is_wanted && now_us < x.started_us + max_count_wait_us;
  };
  while (!waiting_.empty()
         && (waiting_.front().first <= now_us
             || std::none_of(counts_.begin(), counts_.end(), is_awaited))) {
    auto done = std::move(waiting_.front().second);
    waiting_.pop_front();
    done();
  }
}

} // namespace covey::redis
