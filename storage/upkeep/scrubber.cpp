#include "covey/storage/upkeep/scrubber.hpp"

#include "covey/core/runs/upkeep_schedule.hpp"
#include "covey/storage/wiredtiger/config.hpp"
#include "covey/storage/wiredtiger/statistics.hpp"

#include <algorithm>
#include <utility>

namespace covey::storage {

namespace {

constexpr size_t scrub_chunk_bytes = 256 << 10;
/// The thread sleeps for a second when it is ahead of the pace.
constexpr std::chrono::seconds max_scrub_backlog{2};

} // namespace

void scrubber::begin_if_due(WT_SESSION* session, uint64_t now_s) {
  auto interval_s = context_.options.scrub_interval_s;
  if (interval_s == 0 || clock::now() < next_check_)
    return;
  next_check_ = clock::now() + std::chrono::seconds{interval_s / 256};
  std::deque<source> all;
  uint64_t bytes = 0;
  for (const auto* table : context_.runs.all_tables()) {
    auto runs = table->view()->runs;
    for (const auto& run : runs->manifest.runs)
      for (const auto& info : run.segments) {
        bytes += info.bytes;
        if (info.id >= record_.next_segment)
          all.push_back({table, info.id});
      }
  }
  std::sort(all.begin(), all.end(), [](const source& x, const source& y) {
    return x.id < y.id;
  });
  for (auto table : context_.trees()) {
    bytes += read_table_bytes(session, table_uri(table));
    if (record_.next_segment == 0 || table == system_table)
      all.push_front({nullptr, table});
  }
  if (record_.next_segment == 0
      && !core::runs::is_scrub_due(now_s - record_.scrubbed_s, bytes,
                                   interval_s))
    return;
  sources_ = std::move(all);
  bytes_per_s_ = core::runs::scrub_rate(bytes, interval_s);
}

uint64_t scrubber::read_tree(WT_SESSION* session, table_id table) {
  wiredtiger_cursor rows{session, table_uri(table), "read_once=true"};
  uint64_t bytes = 0;
  auto found = rows.seek_ceiling(std::exchange(cursor_, {}));
  for (; found && bytes < scrub_chunk_bytes; found = rows.next())
    bytes += rows.key().size() + rows.value().size();
  if (found)
    cursor_ = rows.key();
  has_failed_ = has_failed_ || rows.error() != 0;
  return bytes;
}

uint64_t scrubber::read_segment(WT_SESSION* session, const source& x) {
  auto runs = x.runs->view()->runs;
  auto from = std::exchange(cursor_, {});
  // A merge has read the segment meanwhile.
  if (runs->files.count(x.id) == 0)
    return 0;
  auto [run, index] = core::runs::find_segment(runs->manifest, x.id);
  const auto& info = runs->manifest.runs[run].segments[index];
  from = std::max({from, info.first_key, runs->manifest.runs[run].from});
  if (info.ends_before(from))
    return 0;
  const auto& file = *runs->files.at(x.id);
  std::string chunk;
  int code = file.damage().at(from)
               ? bad_block_error
               : file.read(session, from, scrub_chunk_bytes, chunk);
  if (code != 0) {
    auto range = file.damage().at(from);
    has_failed_ = has_failed_ || !range;
    cursor_ = range ? range->to : "";
    return 0;
  }
  std::string_view rest = chunk;
  packed_row last;
  for (packed_row row; core::runs::take_row(rest, row);)
    last = row;
  if (!chunk.empty())
    cursor_.assign(last.key).push_back('\0');
  return chunk.size();
}

bool scrubber::step(WT_SESSION* session, uint64_t now_s) {
  if (sources_.empty())
    begin_if_due(session, now_s);
  auto now = clock::now();
  if (sources_.empty() || now < paid_until_)
    return false;
  auto next = sources_.front();
  if (next.runs != nullptr)
    record_.next_segment = next.id;
  auto bytes = next.runs != nullptr
                 ? read_segment(session, next)
                 : read_tree(session, static_cast<table_id>(next.id));
  paid_until_ = std::max(paid_until_, now - max_scrub_backlog)
                + std::chrono::microseconds{bytes * 1'000'000 / bytes_per_s_};
  if (cursor_.empty())
    sources_.pop_front();
  if (!sources_.empty())
    return true;
  record_.next_segment = 0;
  if (!std::exchange(has_failed_, false))
    record_.scrubbed_s = now_s;
  return false;
}

} // namespace covey::storage
