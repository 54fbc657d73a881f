#include "covey/client/archive/keyspace_copy.hpp"

#include "covey/client/archive/patch_reader.hpp"
#include "covey/client/backup/chain_reader.hpp"
#include "covey/client/common/interrupt.hpp"
#include "covey/client/common/progress_line.hpp"
#include "covey/client/common/table.hpp"
#include "covey/core/leaderless/records/record.hpp"

#include <algorithm>
#include <future>
#include <thread>

namespace covey::client {

namespace {

constexpr size_t copy_threads = 4;
/// Each thread writes a file of its own, which fewer keys are not worth.
constexpr size_t min_keys_per_thread = 2048;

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

bool never_expires(const std::string& encoded) {
  auto record = core::decode_record(encoded);
  return record
         && std::none_of(record->siblings.begin(), record->siblings.end(),
                         [](const core::sibling& x) {
                           return x.expires_at_ms != 0
                                  || x.entry == core::entry_kind::expiry;
                         });
}

/// Takes the current rows in their order, and writes those that are new,
/// changed or deleted.
class row_difference {
public:
  row_difference(chain_reader& before, part_writer& out, bool has_whole_keys)
    : before_(before), out_(out), has_whole_keys_(has_whole_keys) {
    advance();
  }

  void add(const backup_row& now) {
    while (has_known_ && comes_before(known_, now))
      drop();
    auto was_there = has_known_ && !comes_before(now, known_);
    if (!was_there || (has_whole_keys_ && now.part != 0)
        || !is_same(known_.record, now.record))
      write(now);
    if (was_there)
      advance();
  }
  void finish() {
    while (has_known_)
      drop();
  }

private:
  void write(const backup_row& row) {
    auto replaces_parts = has_whole_keys_ && row.part != 0;
    if (replaces_parts && row.key != last_key_)
      out_.add({row.slot, row.key, {}});
    if (!replaces_parts || !row.record.empty())
      out_.add(row);
    last_key_ = row.key;
  }
  void drop() {
    known_.record.clear();
    write(known_);
    advance();
  }
  void advance() {
    has_known_ = before_.next_or_throw(known_);
  }

  chain_reader& before_;
  part_writer& out_;
  bool has_whole_keys_;
  backup_row known_;
  bool has_known_ = false;
  std::string last_key_;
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

request_options backup_requests(const common_arguments& opts,
                                const std::string& keyspace) {
  auto result = opts.request;
  result.keyspace = keyspace;
  // A backup has the writes that were acknowledged before it began.
  if (opts.consistency.empty())
    result.level = {core::consistency_level::quorum, 0};
  return result;
}

record_scan::source keyspace_copy::whole_keyspace() const {
  return {from_.how, slot_rule_of(from_.settings), 0, core::slot_count,
          from_.snapshots};
}

backup_keyspace keyspace_copy::scan(const backup_chain& base) {
  const auto& partitions = from_.settings.ranges();
  auto is_by_key = from_.settings.ordered() && partitions.size() > 1;
  auto count
    = std::min<int>(is_by_key ? partitions.size() : INT_MAX, parts_of_keyspace);
  auto boundary = [&](int i) {
    return i % count == 0
             ? ""
             : partitions[i * partitions.size() / count].after_key() + '\0';
  };
  std::vector<task> ranges;
  for (int i = 0; i < count; ++i) {
    auto& x = ranges.emplace_back().range.emplace(whole_keyspace());
    if (is_by_key) {
      x.keys = {boundary(i), boundary(i + 1)};
    } else {
      x.first_slot = static_cast<uint32_t>(i) * slots_of_part;
      x.end_slot = x.first_slot + slots_of_part;
    }
  }
  return copy_all(std::move(ranges), base);
}

backup_keyspace keyspace_copy::read(const key_changes::batch& changes) {
  // A patch takes a request of its own.
  constexpr size_t patch_weight = 64;
  auto weight_of = [](const key_change& x) {
    return x.is_whole ? 1 : patch_weight;
  };
  size_t total = 0;
  for (const auto& x : changes)
    total += weight_of(x.second);
  auto share = std::max(min_keys_per_thread, total / copy_threads + 1);
  std::vector<task> tasks;
  auto weight = share;
  for (const auto& x : changes) {
    if (weight >= share) {
      tasks.emplace_back();
      weight = 0;
    }
    weight += weight_of(x.second);
    auto& range = tasks.back().range;
    if (!x.second.is_whole)
      tasks.back().patches.push_back(&x);
    else
      (range ? *range : range.emplace(whole_keyspace()))
        .only.push_back(x.first);
  }
  return copy_all(std::move(tasks), {});
}

void keyspace_copy::copy_patches(task& x, const std::string& end,
                                 part_writer& out) {
  auto add = [&](const backup_row& row) {
    if (has_failed_ || was_interrupted())
      throw tool_error{"interrupted"};
    out.add(row);
    bytes_ += row.key.size() + row.record.size();
    from_.rate.spend(row.key.size() + row.record.size());
  };
  for (; !x.patches.empty() && (end.empty() || x.patches.front()->first < end);
       x.patches.pop_front(), ++keys_)
    if (const auto& [place, changed] = *x.patches.front();
        !read_patch(from_.kv, whole_keyspace(), place, changed, add))
      throw tool_error{"the change feed of keyspace " + from_.how.keyspace
                         + " does not match its keys",
                       tool_error::kind::damaged};
}

std::vector<backup_part> keyspace_copy::copy(task x, size_t number,
                                             const backup_chain& base) {
  part_writer out{to_, number};
  if (!x.range) {
    copy_patches(x, {}, out);
    return out.finish();
  }
  auto& range = *x.range;
  if (!is_point_)
    out.open();
  chain_reader before{
    to_.store,
    base,
    {from_.how.keyspace,
     {place_of(range.first_slot, range.keys.first),
      place_of(range.keys.end.empty() ? range.end_slot : 0, range.keys.end)}}};
  row_difference changes{before, out, is_point_};
  auto is_stopped = [this] {
    return has_failed_ || was_interrupted();
  };
  record_scan pages{from_.kv, std::move(range), is_stopped};
  std::pair<uint64_t, std::string> largest;
  uint64_t key_bytes = 0;
  for (std::vector<backup_row> rows; !is_stopped() && pages.next(rows);) {
    uint64_t bytes = 0;
    for (const auto& row : rows) {
      bytes += row.key.size() + row.record.size();
      keys_ += row.begins_key() && !row.record.empty() ? 1 : 0;
      if (from_.snapshots == nullptr && never_expires(row.record))
        ++lasting_keys_;
      key_bytes = row.record.size() + (row.begins_key() ? 0 : key_bytes);
      if (key_bytes > largest.first)
        largest = {key_bytes, row.key};
      if (!x.patches.empty())
        copy_patches(x, place_of(row.slot, row.key), out);
      changes.add(row);
    }
    bytes_ += bytes;
    from_.rate.spend(bytes);
  }
  if (is_stopped())
    throw tool_error{"interrupted"};
  // A leader's refusal of a snapshot says itself what to do.
  if (from_.snapshots != nullptr && pages.error().code == errc::bad_message)
    throw tool_error{"keyspace " + from_.how.keyspace + ": "
                     + pages.error().text};
  checked(pages.error());
  changes.finish();
  copy_patches(x, {}, out);
  if (std::lock_guard<std::mutex> guard{mutex_}; largest > largest_)
    largest_ = largest;
  return out.finish();
}

backup_keyspace keyspace_copy::copy_all(std::vector<task> ranges,
                                        const backup_chain& base) {
  std::vector<std::vector<backup_part>> files(ranges.size());
  auto first_number
    = std::exchange(started_tasks_, started_tasks_ + ranges.size());
  std::atomic<size_t> next{0};
  std::atomic<size_t> finished{0};
  auto work = [&] {
    try {
      for (auto i = next++; i < ranges.size() && !has_failed_;
           i = next++, ++finished)
        files[i] = copy(std::move(ranges[i]), first_number + i, base);
    } catch (const tool_error&) {
      // The first failure stops the other threads, and is the one to report.
      if (!has_failed_.exchange(true))
        throw;
    }
  };
  std::vector<std::future<void>> threads;
  while (threads.size() < std::min(copy_threads, ranges.size()))
    threads.push_back(std::async(std::launch::async, work));
  progress_line progress;
  for (auto& thread : threads) {
    while (thread.wait_for(std::chrono::seconds{1})
           == std::future_status::timeout)
      if (progress.is_due())
        progress.show(from_.how.keyspace + ": " + std::to_string(keys_)
                      + " keys, " + show_bytes(bytes_) + ", "
                      + std::to_string(finished) + " of "
                      + std::to_string(ranges.size()) + " ranges");
    thread.get();
  }
  backup_keyspace result{from_.settings, keys_, {}};
  for (const auto& some : files)
    result.parts.insert(result.parts.end(), some.begin(), some.end());
  return result;
}

} // namespace covey::client
