#include "covey/client/backup/part_writer.hpp"

#include "covey/core/ring/slot.hpp"
#include "covey/core/versions/record.hpp"
#include "covey/scanner.hpp"

#include <algorithm>
#include <optional>
#include <thread>

namespace covey::client {

namespace {

constexpr uint32_t page_bytes = 64 << 10;
constexpr auto slots_of_part = core::slot_count / parts_of_keyspace;

/// Nodes are restarted, and others take over: a page is asked for again for so
/// long.
constexpr auto patience = std::chrono::seconds{60};
constexpr auto pause = std::chrono::milliseconds{500};

bool may_pass(errc code) {
  return code == errc::overloaded || code == errc::unavailable
         || code == errc::timed_out || code == errc::connection_lost
         || code == errc::shutting_down || code == errc::deadline_expired;
}

/// True if both are versions of the same.
bool is_same(const std::string& x, const std::string& y) {
  if (x == y)
    return true;
  auto a = core::decode_record(x);
  auto b = core::decode_record(y);
  return a && b && core::version_hash(*a) == core::version_hash(*b);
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
    auto was_there
      = known_ && known_->slot == now.slot && known_->key == now.key;
    if (!was_there || !is_same(known_->record, now.record))
      out_.add(now.slot, now.key, now.record);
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
    out_.add(known_->slot, known_->key, {});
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

part_outcome copy_part(client& kv, const request_options& how, bool hash_tags,
                       uint32_t part, chain_reader before,
                       const std::string& path, backup_progress& progress) {
  part_outcome result;
  row_writer out{path};
  difference changes{std::move(before), out};
  scan_options what;
  what.request = how;
  what.page_bytes = page_bytes;
  what.records = true;
  what.last_slot = static_cast<uint16_t>((part + 1) * slots_of_part - 1);
  scan_cursor from{part * slots_of_part, {}};
  auto give_up = std::chrono::steady_clock::now() + patience;
  auto failed = [&](errc code, std::string why) {
    progress.stopped = true;
    result.code = code;
    result.why = std::move(why);
    return result;
  };
  while (from.slot <= *what.last_slot && !progress.stopped) {
    scanner pages{kv, what, from};
    scan_page page;
    while (!progress.stopped && pages.next(page)) {
      if (!page.ok())
        break;
      uint64_t bytes = 0;
      for (auto& entry : page.entries) {
        if (entry.record.empty())
          return failed(errc::bad_message,
                        "a node runs an older version that does not support "
                        "backups: upgrade all nodes first");
        bytes += entry.key.size() + entry.record.size();
        auto slot = core::slot_of(entry.key, hash_tags);
        changes.add({slot, std::move(entry.key), std::move(entry.record)});
      }
      result.keys += page.entries.size();
      progress.keys += page.entries.size();
      progress.slots += page.next.slot - from.slot;
      from = page.next;
      give_up = std::chrono::steady_clock::now() + patience;
      if (!out.why().empty())
        return failed(errc::none, out.why());
      if (auto why = changes.why(); !why.empty())
        return failed(errc::none, why);
      progress.rate.spend(bytes);
    }
    if (page.ok())
      continue;
    if (!may_pass(page.code) || std::chrono::steady_clock::now() >= give_up)
      return failed(page.code, page.text);
    std::this_thread::sleep_for(pause);
  }
  if (progress.stopped)
    return result;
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
