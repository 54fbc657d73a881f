#include "covey/core/runs/manifest.hpp"

#include "covey/core/base/bytes.hpp"

#include <algorithm>

namespace covey::core::runs {

namespace {

constexpr uint8_t manifest_format = 1;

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

bool manifest::is_converting() const {
  return std::any_of(runs.begin(), runs.end(), [](const run_info& run) {
    return !run.segments.empty() && run.segments.front().is_unconverted();
  });
}

std::string encode(const manifest& x) {
  std::string result;
  byte_writer out{result};
  out.u8(manifest_format);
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
  return result;
}

std::optional<manifest> decode_manifest(std::string_view bytes) {
  byte_reader in{bytes};
  if (in.u8() != manifest_format)
    return std::nullopt;
  manifest result;
  result.first_log = in.varint();
  for (auto count = in.varint(); count > 0 && in.ok(); --count) {
    auto run = read_run_info(in);
    if (run.merge_inputs > result.runs.size())
      return std::nullopt;
    result.runs.push_back(std::move(run));
  }
  return in.done() ? std::optional{std::move(result)} : std::nullopt;
}

void advance_merge(manifest& x, const merge_plan& plan,
                   const std::optional<segment_info>& output,
                   const std::optional<std::string>& next_key) {
  auto first = static_cast<ptrdiff_t>(plan.first_input(x));
  auto last = first + static_cast<ptrdiff_t>(plan.inputs);
  if (!plan.started)
    x.runs.emplace(x.runs.begin() + last);
  auto merged = x.runs.begin() + last;
  if (output)
    merged->segments.push_back(*output);
  merged->merge_inputs = next_key ? plan.inputs : 0;
  if (!next_key) {
    x.runs.erase(x.runs.begin() + first,
                 merged->segments.empty() ? merged + 1 : merged);
    return;
  }
  for (auto input = x.runs.begin() + first; input != merged; ++input) {
    input->from = *next_key;
    auto& segments = input->segments;
    auto done = static_cast<ptrdiff_t>(input->seek(*next_key));
    segments.erase(segments.begin(), segments.begin() + done);
  }
}

} // namespace covey::core::runs
