#include "covey/core/runs/manifest.hpp"

#include "covey/core/base/bytes.hpp"
#include "covey/core/base/check.hpp"

#include <algorithm>
#include <set>

namespace covey::core::runs {

namespace {

constexpr uint8_t manifest_format = 1;
constexpr uint8_t manifest_format_with_drops = 2;

run_info read_run_info(byte_reader& in) {
  run_info result;
  result.from = in.bytes();
  result.merge_inputs = in.varint();
  for (auto count = in.varint(); count > 0 && in.ok(); --count) {
    auto& segment = result.segments.emplace_back();
    segment.id = in.varint();
    segment.bytes = in.varint();
    segment.marker_bytes = in.varint();
    segment.file_bytes = in.varint();
    segment.first_key = in.bytes();
    segment.last_key = in.bytes();
  }
  return result;
}

bool has_valid_segments(const run_info& run, std::set<uint64_t>& ids) {
  std::string_view previous_key;
  for (const auto& x : run.segments) {
    auto is_placed = x.is_unconverted() ? run.segments.size() == 1
                                        : previous_key < x.first_key
                                            && x.first_key <= x.last_key;
    if (!is_placed || x.marker_bytes > x.bytes || !ids.insert(x.id).second
        || x.ends_before(run.from))
      return false;
    previous_key = x.last_key;
  }
  return true;
}

/// `inputs`: the runs with a `from` that directly precede `run`.
bool ends_merge_of(const run_info& run, size_t inputs, std::string_view from) {
  return run.merge_inputs == inputs
         && (inputs == 0 || run.segments.empty()
             || run.segments.back().ends_before(from));
}

} // namespace

uint64_t run_info::bytes() const {
  uint64_t result = 0;
  for (const auto& segment : segments)
    result += segment.bytes;
  return result;
}

size_t run_info::seek(std::string_view key) const {
  auto found = std::partition_point(segments.begin(), segments.end(),
                                    [key](const segment_info& segment) {
                                      return segment.ends_before(key);
                                    });
  return static_cast<size_t>(found - segments.begin());
}

uint64_t manifest::bytes() const {
  uint64_t result = 0;
  for (const auto& run : runs)
    result += run.bytes();
  return result;
}

const dropped_range* manifest::hiding(const segment_info& in,
                                      std::string_view key) const {
  const auto* x = dropped.empty() ? nullptr : dropped.at_or_after(key);
  return x != nullptr && x->from <= key && in.id < x->mark ? x : nullptr;
}

const dropped_range* manifest::next_hiding(const segment_info& in,
                                           std::string_view key) const {
  for (const auto* x = dropped.empty() ? nullptr : dropped.at_or_after(key);
       x != nullptr && x->from <= in.last_key; x = dropped.at_or_after(x->to))
    if (in.id < x->mark)
      return x;
  return nullptr;
}

bool manifest::is_converting() const {
  return std::any_of(runs.begin(), runs.end(), [](const run_info& run) {
    return !run.segments.empty() && run.segments.front().is_unconverted();
  });
}

bool is_valid(const manifest& x) {
  std::set<uint64_t> ids;
  size_t inputs = 0;
  std::string_view from;
  for (const auto& run : x.runs) {
    if (!has_valid_segments(run, ids))
      return false;
    if (run.from.empty()) {
      if (!ends_merge_of(run, std::exchange(inputs, 0), from))
        return false;
    } else if (run.merge_inputs != 0 || (inputs++ > 0 && run.from != from)) {
      return false;
    }
    from = run.from;
  }
  return inputs == 0 && x.first_log > 0;
}

void check_change(const manifest& before, const manifest& after) {
  COVEY_CHECK(is_valid(after));
  COVEY_CHECK(after.first_log >= before.first_log);
  COVEY_CHECK(!after.is_converting());
  // Only a flush adds rows, and it retires their commit log.
  COVEY_CHECK(!before.runs.empty() || after.runs.empty()
              || after.first_log > before.first_log);
}

bool has_known_format(std::string_view bytes) {
  return byte_reader{bytes}.u8() <= manifest_format_with_drops;
}

std::string encode(const manifest& x) {
  std::string result;
  byte_writer out{result};
  out.u8(x.dropped.empty() ? manifest_format : manifest_format_with_drops);
  out.varint(x.first_log);
  out.varint(x.runs.size());
  for (const auto& run : x.runs) {
    out.bytes(run.from);
    out.varint(run.merge_inputs);
    out.varint(run.segments.size());
    for (const auto& segment : run.segments) {
      out.varint(segment.id);
      out.varint(segment.bytes);
      out.varint(segment.marker_bytes);
      out.varint(segment.file_bytes);
      out.bytes(segment.first_key);
      out.bytes(segment.last_key);
    }
  }
  if (!x.dropped.empty())
    out.varint(x.dropped.size());
  x.dropped.for_each([&out](const dropped_range& range) {
    out.bytes(range.from);
    out.bytes(range.to);
    out.varint(range.mark);
  });
  return result;
}

std::optional<manifest> decode_manifest(std::string_view bytes) {
  byte_reader in{bytes};
  auto format = in.u8();
  if (format != manifest_format && format != manifest_format_with_drops)
    return std::nullopt;
  manifest result;
  result.first_log = in.varint();
  for (auto count = in.varint(); count > 0 && in.ok(); --count)
    result.runs.push_back(read_run_info(in));
  for (auto count = format == manifest_format ? 0 : in.varint(); count > 0;
       --count) {
    dropped_range range{std::string{in.bytes()}, std::string{in.bytes()},
                        in.varint()};
    if (!in.ok() || range.from >= range.to)
      return std::nullopt;
    result.dropped.add(std::move(range));
  }
  return in.done() && is_valid(result) ? std::optional{std::move(result)}
                                       : std::nullopt;
}

void advance_merge(manifest& x, const merge_plan& plan,
                   const std::optional<segment_info>& output,
                   const std::optional<std::string>& next_key) {
  COVEY_CHECK(plan.inputs > 0
              && plan.older + plan.inputs + (plan.started ? 1 : 0)
                   <= x.runs.size());
  auto first = static_cast<ptrdiff_t>(plan.first_input(x));
  auto last = first + static_cast<ptrdiff_t>(plan.inputs);
  if (!plan.started)
    x.runs.emplace(x.runs.begin() + last);
  auto merged = x.runs.begin() + last;
  COVEY_CHECK(merged->merge_inputs == (plan.started ? plan.inputs : 0));
  if (output)
    merged->segments.push_back(*output);
  merged->merge_inputs = next_key ? plan.inputs : 0;
  if (!next_key) {
    x.runs.erase(x.runs.begin() + first,
                 merged->segments.empty() ? merged + 1 : merged);
    return;
  }
  for (auto input = x.runs.begin() + first; input != merged; ++input) {
    // Going back would expose rows that the output has replaced.
    COVEY_CHECK(input->from < *next_key);
    input->from = *next_key;
    auto& segments = input->segments;
    auto done = static_cast<ptrdiff_t>(input->seek(*next_key));
    segments.erase(segments.begin(), segments.begin() + done);
  }
}

void forget_needless_drops(manifest& x) {
  x.dropped.erase_if([&runs = x.runs](const dropped_range& range) {
    for (const auto& run : runs)
      for (auto i = run.seek(range.from);
           i < run.segments.size() && run.segments[i].first_key < range.to; ++i)
        if (run.segments[i].id < range.mark)
          return false;
    return true;
  });
}

std::pair<size_t, size_t> find_segment(const manifest& x, uint64_t id) {
  for (size_t run = 0; run < x.runs.size(); ++run)
    for (size_t i = 0; i < x.runs[run].segments.size(); ++i)
      if (x.runs[run].segments[i].id == id)
        return {run, i};
  check_failed("the manifest lists the segment", __FILE__, __LINE__);
}

void replace_segment(manifest& x, uint64_t id,
                     const std::optional<segment_info>& output) {
  auto [run_index, index] = find_segment(x, id);
  auto run = x.runs.begin() + static_cast<ptrdiff_t>(run_index);
  auto old = run->segments.begin() + static_cast<ptrdiff_t>(index);
  if (output) {
    COVEY_CHECK(output->first_key >= old->first_key
                && output->last_key <= old->last_key);
    *old = *output;
    return;
  }
  run->segments.erase(old);
  // An unfinished merge counts its runs.
  if (run->segments.empty() && run->from.empty() && run->merge_inputs == 0)
    x.runs.erase(run);
}

} // namespace covey::core::runs
