#include "covey/core/runs/segment_summary.hpp"

#include "covey/core/base/hash.hpp"

namespace covey::core::runs {

namespace {

constexpr size_t filter_line_bytes = 64;
constexpr size_t filter_bits_per_key = 12;
constexpr size_t filter_probes = 7;
constexpr size_t max_samples = 128;

/// Calls `probe(byte, mask)` for the bits of a key, until it returns false.
/// Part of the stored format.
template <class Probe>
bool probe_filter(size_t filter_bytes, uint64_t key_hash, const Probe& probe) {
  auto lines = filter_bytes / filter_line_bytes;
  auto line = ((key_hash >> 32) * lines >> 32) * filter_line_bytes;
  auto bits = key_hash * 0x9e3779b97f4a7c15;
  for (size_t i = 0; i < filter_probes; ++i, bits <<= 9)
    if (!probe(line + (bits >> 58), static_cast<char>(1 << (bits >> 55 & 7))))
      return false;
  return true;
}

} // namespace

void segment_summary::builder::add(const packed_row& row) {
  hashes_.push_back(hash64(row.key));
  if (row.deleted)
    return;
  bytes_ += row.size();
  // Sample i is the row that contains byte i * step_.
  while (samples_.size() * step_ < bytes_) {
    if (samples_.size() < max_samples) {
      samples_.emplace_back(row.key);
      continue;
    }
    for (size_t i = 1; i < max_samples / 2; ++i)
      samples_[i] = std::move(samples_[2 * i]);
    samples_.resize(max_samples / 2);
    step_ *= 2;
  }
}

segment_summary segment_summary::builder::finish() {
  segment_summary result;
  auto& filter = result.filter_;
  auto lines = hashes_.size() * filter_bits_per_key / 8 / filter_line_bytes + 1;
  filter.resize(lines * filter_line_bytes);
  for (auto hash : hashes_)
    probe_filter(filter.size(), hash, [&filter](size_t byte, char mask) {
      filter[byte] = static_cast<char>(filter[byte] | mask);
      return true;
    });
  result.samples_ = std::move(samples_);
  return result;
}

bool segment_summary::may_contain(uint64_t key_hash) const {
  return probe_filter(filter_.size(), key_hash, [this](size_t byte, char mask) {
    return (filter_[byte] & mask) != 0;
  });
}

std::string segment_summary::encode() const {
  std::string result;
  byte_writer out{result};
  out.bytes(filter_);
  for (const auto& key : samples_)
    out.bytes(key);
  return result;
}

std::optional<segment_summary> segment_summary::decode(std::string_view bytes) {
  byte_reader in{bytes};
  segment_summary result;
  result.filter_ = in.bytes();
  while (in.ok() && in.remaining() > 0 && result.samples_.size() < max_samples)
    result.samples_.emplace_back(in.bytes());
  if (!in.done() || result.filter_.empty()
      || result.filter_.size() % filter_line_bytes != 0)
    return std::nullopt;
  return result;
}

} // namespace covey::core::runs
