#include "covey/client/backup/part_writer.hpp"

#include "covey/core/leaderless/records/record.hpp"

#include <algorithm>
#include <optional>
#include <thread>

namespace covey::client {

namespace {

/// True if both are versions of the same.
bool is_same(const std::string& x, const std::string& y) {
  if (x == y)
    return true;
  auto a = core::decode_record(x);
  auto b = core::decode_record(y);
  // The versions of a linearizable keyspace repeat in a restored cluster, and
  // the parts of a collection share one.
  auto has_same_value = [](const core::sibling& s, const core::sibling& t) {
    return s.value == t.value && s.expires_at_ms == t.expires_at_ms;
  };
  return a && b && core::version_hash(*a) == core::version_hash(*b)
         && std::equal(a->siblings.begin(), a->siblings.end(),
                       b->siblings.begin(), b->siblings.end(), has_same_value);
}

/// Takes the keys of now in their order, and writes what is new of them, what
/// has changed, and what has gone.
class difference {
public:
  difference(chain_reader before, row_writer& out)
    : before_(std::move(before)), out_(out) {
    advance();
  }

  void add(const backup_row& now) {
    while (known_ && comes_before(*known_, now))
      drop();
    auto was_there = known_ && !comes_before(now, *known_);
    if (!was_there || !is_same(known_->record, now.record))
      out_.add(now);
    if (was_there)
      advance();
  }
  void finish() {
    while (known_)
      drop();
  }
  std::string why() const {
    return before_.why();
  }

private:
  void drop() {
    known_->record.clear();
    out_.add(*known_);
    advance();
  }
  void advance() {
    known_.emplace();
    if (!before_.next(*known_))
      known_.reset();
  }

  chain_reader before_;
  row_writer& out_;
  std::optional<backup_row> known_;
};

} // namespace

void shared_rate::spend(uint64_t bytes) {
  clock::time_point due;
  {
    std::lock_guard<std::mutex> guard{mutex_};
    due_ = std::max(due_, clock::now())
           + std::chrono::microseconds{bytes * 1'000'000 / bytes_per_s_};
    due = due_;
  }
  std::this_thread::sleep_until(due);
}

part_outcome copy_part(client& kv, const record_scan::source& from,
                       chain_reader before, const std::string& path,
                       backup_progress& progress) {
  part_outcome result;
  row_writer out{path, from.snapshots != nullptr};
  difference changes{std::move(before), out};
  auto failed = [&](errc code, std::string why) {
    progress.stopped = true;
    result.code = code;
    result.why = std::move(why);
    return result;
  };
  record_scan scan{kv, from, [&] {
                     return progress.stopped.load();
                   }};
  auto slot = scan.slot();
  for (std::vector<backup_row> rows; !progress.stopped && scan.next(rows);) {
    uint64_t bytes = 0;
    uint64_t keys = 0;
    for (const auto& row : rows) {
      bytes += row.key.size() + row.record.size();
      keys += row.begins_key() ? 1 : 0;
      changes.add(row);
    }
    result.keys += keys;
    progress.keys += keys;
    progress.slots += scan.slot() - slot;
    slot = scan.slot();
    if (!out.why().empty())
      return failed(errc::none, out.why());
    if (auto why = changes.why(); !why.empty())
      return failed(errc::none, why);
    progress.rate.spend(bytes);
  }
  if (progress.stopped)
    return result;
  if (!scan.error().ok())
    return failed(scan.error().code, scan.error().text);
  changes.finish();
  if (auto why = changes.why(); !why.empty())
    return failed(errc::none, why);
  if (!out.finish())
    return failed(errc::none, out.why());
  result.file.rows = out.rows();
  result.file.bytes = out.bytes();
  return result;
}

} // namespace covey::client
