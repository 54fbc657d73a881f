#include "covey/storage/upkeep/loss_review.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/storage/runs/merged_rows.hpp"
#include "covey/storage/runs/run_files.hpp"
#include "covey/storage/wiredtiger/blocks.hpp"

#include <algorithm>
#include <utility>

namespace covey::storage {

namespace {

constexpr size_t review_chunk_bytes = 256 << 10;
constexpr size_t max_replacing_keys = 1 << 20;
constexpr int review_pause_factor = 20;

struct segment_review {
  bool is_replaced() {
    auto unread = file.read_key_digest(session);
    return unread && remove_readable_keys(*unread) && find_replacing_keys()
           && unread->is_covered_by(replacing);
  }

  /// Also notes the ranges that it skips. False if one of them is new.
  bool remove_readable_keys(core::runs::key_digest& digest) {
    std::string chunk;
    for (auto from = info.first_key; !info.ends_before(from);) {
      if (auto range = file.damage().at(from)) {
        if (range->state == damage_state::found)
          return false;
        skipped.emplace_back(*range).from = std::exchange(from, range->to);
        continue;
      }
      int code = file.read(session, from, review_chunk_bytes, chunk);
      if (code == bad_block_error)
        continue;
      if (code != 0 || chunk.empty() || stopping)
        return false;
      std::string_view rest = chunk;
      for (packed_row row; core::runs::take_row(rest, row);) {
        digest.toggle(core::hash64(row.key));
        from.assign(row.key).push_back('\0');
      }
    }
    return true;
  }

  /// Collects the newer rows and deletion markers in the skipped ranges.
  bool find_replacing_keys() {
    for (const auto& range : skipped) {
      merged_rows rows{session, range.from, range.to};
      rows.skip_damage();
      rows.add(*view.active);
      if (view.frozen)
        rows.add(*view.frozen);
      for (size_t newer = 0; newer < run; ++newer)
        rows.add(*view.runs, view.runs->manifest.runs[newer]);
      for (packed_row row; rows.next(row);) {
        if (stopping || replacing.size() == max_replacing_keys)
          return false;
        if (auto hash = core::hash64(row.key); file.may_contain(hash))
          replacing.push_back(hash);
      }
    }
    return true;
  }

  WT_SESSION* session;
  const std::atomic<bool>& stopping;
  const table_view& view;
  /// The index of the segment's run.
  size_t run;
  const core::runs::segment_info& info;
  const segment& file;
  std::vector<damaged_range> skipped{};
  std::vector<uint64_t> replacing{};
};

bool has_only_lost_damage(const segment& file, std::string_view from) {
  auto ranges = file.damage().unrepaired(from);
  return !ranges.empty()
         && std::all_of(ranges.begin(), ranges.end(), [](const auto& x) {
              return x.state == damage_state::lost;
            });
}

} // namespace

void loss_review::step(WT_SESSION* session, const std::atomic<bool>& stopping) {
  auto began = clock::now();
  if (segment_damage::latest_number() == 0 || began < next_review_)
    return;
  for (const auto* table : context_.runs.all_tables()) {
    auto view = table->view();
    const auto& runs = view->runs->manifest.runs;
    for (size_t run = 0; run < runs.size(); ++run)
      for (const auto& info : runs[run].segments) {
        const auto& file = *view->runs->files.at(info.id);
        segment_review review{session, stopping, *view, run, info, file};
        if (!has_only_lost_damage(file, runs[run].from)
            || !review.is_replaced())
          continue;
        for (auto& range : review.skipped) {
          range.state = damage_state::repaired;
          file.damage().mark(range);
        }
        context_.connection.log(
          "no key is lost in " + path_of(context_.options, file.uri())
            + ": all rows of its damaged blocks have been replaced",
          false);
      }
  }
  next_review_ = began + (clock::now() - began) * review_pause_factor;
}

} // namespace covey::storage
