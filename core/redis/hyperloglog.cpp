#include "covey/core/redis/hyperloglog.hpp"

#include <algorithm>
#include <cmath>

namespace covey::core {

namespace {

// DO NOT CHANGE: these define the format.
constexpr std::string_view hll_magic = "HYLL";
constexpr size_t hll_encoding_at = 4;
constexpr size_t hll_header_bytes = 16;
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

} // namespace

bool hyperloglog::has_header(std::string_view value) {
  if (value.size() < hll_header_bytes
      || value.substr(0, hll_magic.size()) != hll_magic)
    return false;
  return value[hll_encoding_at] == hll_sparse
         || (value[hll_encoding_at] == hll_dense
             && value.size() == hll_dense_bytes);
}

bool hyperloglog::merge(std::string_view value) {
  auto body = value.substr(hll_header_bytes);
  if (value[hll_encoding_at] == hll_sparse)
    return merge_sparse(body);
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

bool hyperloglog::merge_sparse(std::string_view opcodes) {
  size_t next = 0;
  for (size_t i = 0; i < opcodes.size(); ++i) {
    size_t code = static_cast<uint8_t>(opcodes[i]);
    auto run = (code & (code >= 0x80 ? 3 : 63)) + 1;
    if (code >= 0x40 && code < 0x80) {
      if (++i == opcodes.size())
        return false;
      run = ((code & 63) << 8 | static_cast<uint8_t>(opcodes[i])) + 1;
    }
    if (run > register_count - next)
      return false;
    if (code >= 0x80)
      for (auto k = next; k < next + run; ++k)
        registers_[k]
          = std::max(registers_[k], static_cast<uint8_t>((code >> 2 & 31) + 1));
    next += run;
  }
  return next == register_count;
}

bool hyperloglog::add(std::string_view element) {
  auto hash = murmur_hash(element);
  auto rank = static_cast<uint8_t>(
    __builtin_ctzll(hash >> hll_index_bits | uint64_t{1} << hll_rank_bits) + 1);
  auto& stored = registers_[hash % register_count];
  if (rank <= stored)
    return false;
  stored = rank;
  return true;
}

int64_t hyperloglog::count() const {
  constexpr double m = register_count;
  // 1 / (2 ln 2)
  constexpr double alpha = 0.7213475204444817;
  std::array<double, 64> histogram{};
  for (auto rank : registers_)
    ++histogram[rank];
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

bool hyperloglog::append_sparse(std::string& out) const {
  constexpr size_t max_sparse_bytes = 3000;
  for (size_t i = 0, run = 0; i < register_count; i += run) {
    auto rank = registers_[i];
    auto end = rank == 0 ? register_count : std::min(i + 4, register_count);
    for (run = 1; i + run < end && registers_[i + run] == rank;)
      ++run;
    if (rank != 0) {
      out += static_cast<char>(0x80 | (rank - 1U) << 2 | (run - 1));
    } else {
      if (run > 64)
        out += static_cast<char>(0x40 | (run - 1) >> 8);
      out += static_cast<char>(run - 1);
    }
    if (rank > 32 || out.size() > max_sparse_bytes)
      return false;
  }
  return true;
}

std::string hyperloglog::encode() const {
  std::string result{hll_magic};
  result.resize(hll_header_bytes);
  // Marks the cached count as stale.
  result.back() = '\x80';
  if (!is_dense_ && append_sparse(result)) {
    result[hll_encoding_at] = hll_sparse;
    return result;
  }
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
