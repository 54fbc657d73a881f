#include "covey/core/redis/hyperloglog.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <numeric>
#include <utility>

namespace covey::core {

namespace {

// DO NOT CHANGE: these define the format.
constexpr std::string_view hll_magic = "HYLL";
constexpr size_t hll_encoding_at = 4;
constexpr size_t hll_header_bytes = hyperloglog::header_bytes;
constexpr size_t hll_dense_bytes
  = hll_header_bytes + hyperloglog::register_count * 6 / 8;
constexpr char hll_dense = 0;
constexpr char hll_sparse = 1;
/// The bits of a hash that select the register, and the others.
constexpr size_t hll_index_bits = 14;
constexpr size_t hll_rank_bits = 64 - hll_index_bits;

/// Of up to 8 bytes.
uint64_t little_endian_of(std::string_view bytes) {
  uint64_t result = 0;
  for (size_t i = 0; i < bytes.size(); ++i)
    result |= uint64_t{static_cast<uint8_t>(bytes[i])} << (8 * i);
  return result;
}

/// Appleby's MurmurHash64A, with the seed that Redis uses.
uint64_t murmur_hash(std::string_view bytes) {
  constexpr uint64_t seed = 0xadc83b19;
  constexpr uint64_t factor = 0xc6a4a7935bd1e995;
  auto fold = [](uint64_t x) {
    return x ^ (x >> 47);
  };
  uint64_t hash = seed ^ (bytes.size() * factor);
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
    auto word = little_endian_of(bytes.substr(0, 8));
    hash = (hash ^ (fold(word * factor) * factor)) * factor;
  }
  if (!bytes.empty())
    hash = (hash ^ little_endian_of(bytes)) * factor;
  return fold(fold(hash) * factor);
}

/// Corrects for the share `x` of registers that are 0. `x` is below 1.
double ertl_sigma(double x) {
  auto sum = x;
  auto weight = 1.0;
  for (auto previous = -1.0; sum != previous;) {
    previous = sum;
    x *= x;
    sum += x * weight;
    weight *= 2;
  }
  return sum;
}

/// Corrects for saturated registers; `x` is the share of the others.
double ertl_tau(double x) {
  if (x == 0)
    return 0;
  auto sum = 1 - x;
  auto weight = 1.0;
  for (auto previous = -1.0; sum != previous;) {
    previous = sum;
    x = std::sqrt(x);
    weight /= 2;
    sum -= (1 - x) * (1 - x) * weight;
  }
  return sum / 3;
}

/// Its last byte marks the cached count as stale.
std::string hll_header(char encoding) {
  std::string result{hll_magic};
  result.resize(hll_header_bytes);
  result[hll_encoding_at] = encoding;
  result.back() = '\x80';
  return result;
}

/// Calls `f(first, count, rank)` for each run of equal registers. Returns false
/// if the opcodes are malformed.
template <class F>
bool for_each_run(std::string_view opcodes, F f) {
  size_t next = 0;
  for (size_t i = 0; i < opcodes.size(); ++i) {
    size_t code = static_cast<uint8_t>(opcodes[i]);
    auto run = (code & (code >= 0x80 ? 3 : 63)) + 1;
    if (code >= 0x40 && code < 0x80) {
      if (++i == opcodes.size())
        return false;
      run = ((code & 63) << 8 | static_cast<uint8_t>(opcodes[i])) + 1;
    }
    if (run > hyperloglog::register_count - next)
      return false;
    f(next, run, static_cast<uint8_t>(code >= 0x80 ? (code >> 2 & 31) + 1 : 0));
    next += run;
  }
  return next == hyperloglog::register_count;
}

/// Encodes registers, in their order, as a sparse value.
class sparse_writer {
public:
  void add(size_t count, uint8_t rank) {
    if (count != 0 && rank != rank_)
      end_run();
    rank_ = count != 0 ? rank : rank_;
    count_ += count;
  }
  /// Empty if the sketch needs the dense encoding.
  std::string finish() {
    constexpr size_t max_sparse_bytes = 3000;
    end_run();
    return fits_ && out_.size() <= max_sparse_bytes ? std::move(out_)
                                                    : std::string{};
  }

private:
  void end_run() {
    fits_ = fits_ && rank_ <= 32;
    if (rank_ == 0 && count_ > 64)
      out_ += static_cast<char>(0x40 | (count_ - 1) >> 8);
    if (rank_ == 0 && count_ > 0)
      out_ += static_cast<char>(std::exchange(count_, 0) - 1);
    for (size_t run = 0; count_ > 0; count_ -= run) {
      run = std::min<size_t>(count_, 4);
      out_ += static_cast<char>(0x80 | (rank_ - 1U) << 2 | (run - 1));
    }
  }

  std::string out_ = hll_header(hll_sparse);
  size_t count_ = 0;
  uint8_t rank_ = 0;
  bool fits_ = true;
};

bool raise_dense_register(string_access& value, hyperloglog::update x) {
  auto [index, rank] = x;
  auto offset = hll_header_bytes + index * 6 / 8;
  auto shift = index * 6 % 8;
  auto bytes = value.read(offset, 2);
  auto bits = little_endian_of(bytes);
  if (rank <= (bits >> shift & 63))
    return false;
  bits = (bits & ~(uint64_t{63} << shift)) | uint64_t{rank} << shift;
  for (size_t i = 0; i < bytes.size(); ++i)
    bytes[i] = static_cast<char>(bits >> (8 * i));
  value.write(offset, bytes);
  return true;
}

std::optional<bool> edit_sparse(std::string_view opcodes,
                                const std::vector<hyperloglog::update>& updates,
                                std::string& replacement) {
  sparse_writer out;
  auto next = updates.begin();
  auto has_changed = false;
  auto copy_run = [&](size_t first, size_t count, uint8_t rank) {
    auto end = first + count;
    for (; next != updates.end() && next->first < end; ++next) {
      // The last update of a register has the highest rank.
      if (next->second <= rank
          || (next + 1 != updates.end() && next[1].first == next->first))
        continue;
      out.add(next->first - first, rank);
      out.add(1, next->second);
      first = next->first + 1;
      has_changed = true;
    }
    out.add(end - first, rank);
  };
  if (!for_each_run(opcodes, copy_run))
    return std::nullopt;
  if (!has_changed)
    return false;
  replacement = out.finish();
  return replacement.empty() ? std::nullopt : std::optional{true};
}

} // namespace

bool hyperloglog::has_header(std::string_view start, size_t size) {
  if (start.size() < hll_header_bytes
      || start.substr(0, hll_magic.size()) != hll_magic)
    return false;
  return start[hll_encoding_at] == hll_sparse
         || (start[hll_encoding_at] == hll_dense && size == hll_dense_bytes);
}

hyperloglog::update hyperloglog::update_for(std::string_view element) {
  auto hash = murmur_hash(element);
  return {hash % register_count,
          static_cast<uint8_t>(__builtin_ctzll(hash >> hll_index_bits
                                               | uint64_t{1} << hll_rank_bits)
                               + 1)};
}

std::optional<bool> hyperloglog::edit(string_access& value,
                                      const std::vector<update>& updates,
                                      std::string& replacement) {
  // Each change in place copies a piece of the value.
  constexpr size_t max_dense_updates = 64;
  if (value.size() != hll_dense_bytes)
    return edit_sparse(value.read(hll_header_bytes, SIZE_MAX), updates,
                       replacement);
  if (updates.size() > max_dense_updates
      || value.read(hll_encoding_at, 1) != std::string(1, hll_dense))
    return std::nullopt;
  auto has_changed = false;
  for (auto x : updates)
    has_changed = raise_dense_register(value, x) || has_changed;
  if (has_changed)
    value.write(0, hll_header(hll_dense));
  return has_changed;
}

bool hyperloglog::merge(std::string_view value) {
  auto body = value.substr(hll_header_bytes);
  if (value[hll_encoding_at] == hll_sparse)
    return for_each_run(body, [this](size_t first, size_t count, uint8_t rank) {
      for (auto k = first; rank != 0 && k < first + count; ++k)
        registers_[k] = std::max(registers_[k], rank);
    });
  is_dense_ = true;
  // Three bytes hold four registers.
  for (size_t i = 0; i < register_count; i += 4) {
    auto bits = little_endian_of({&body[i / 4 * 3], 3});
    for (size_t k = 0; k < 4; ++k)
      registers_[i + k] = std::max(registers_[i + k],
                                   static_cast<uint8_t>(bits >> (6 * k) & 63));
  }
  return true;
}

bool hyperloglog::add(update x) {
  auto& stored = registers_[x.first];
  return std::exchange(stored, std::max(stored, x.second)) < x.second;
}

int64_t hyperloglog::count() const {
  constexpr double m = register_count;
  // 1 / (2 ln 2)
  constexpr double alpha = 0.7213475204444817;
  std::array<uint32_t, 64> histogram{};
  for (size_t i = 0; i < register_count; i += sizeof(uint64_t)) {
    uint64_t ranks = 0;
    std::memcpy(&ranks, &registers_[i], sizeof(ranks));
    for (; ranks != 0; ranks >>= 8)
      ++histogram[ranks & 63];
  }
  histogram[0] = register_count
                 - std::accumulate(histogram.begin() + 1, histogram.end(), 0U);
  if (histogram[0] == m)
    return 0;
  auto sum = m * ertl_tau(1 - histogram[hll_rank_bits + 1] / m);
  for (auto rank = hll_rank_bits; rank > 0; --rank)
    sum = (sum + histogram[rank]) / 2;
  sum += m * ertl_sigma(histogram[0] / m);
  // Only a forged value has registers this high.
  if (sum * 0x1p63 <= alpha * m * m)
    return INT64_MAX;
  return std::llround(alpha * m * m / sum);
}

std::string hyperloglog::encode() const {
  if (!is_dense_) {
    sparse_writer out;
    for (auto rank : registers_)
      out.add(1, rank);
    if (auto sparse = out.finish(); !sparse.empty())
      return sparse;
  }
  auto result = hll_header(hll_dense);
  result.resize(hll_dense_bytes);
  for (size_t i = 0; i < register_count; i += 4) {
    uint32_t bits = 0;
    for (size_t k = 0; k < 4; ++k)
      bits |= uint32_t{registers_[i + k]} << (6 * k);
    for (size_t k = 0; k < 3; ++k)
      result[hll_header_bytes + i / 4 * 3 + k]
        = static_cast<char>(bits >> (8 * k));
  }
  return result;
}

} // namespace covey::core
