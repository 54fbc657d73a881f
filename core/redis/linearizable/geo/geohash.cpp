#include "covey/core/redis/linearizable/geo/geohash.hpp"

#include <algorithm>
#include <array>
#include <cmath>

namespace covey::core::geo {

namespace {

// DO NOT CHANGE: scores and distances must equal those of Redis.
constexpr int full_precision = 26;
constexpr double earth_radius_m = 6372797.560856;
constexpr double half_equator_m = 20037726.37;
constexpr double radians_per_degree = M_PI / 180;

/// The degrees from `-limit` to `limit`, in 2^`bits` cells.
struct axis {
  double limit;

  /// `limit` itself is in one more cell, beyond the last.
  uint64_t cell_of(double degrees, int bits) const {
    return static_cast<uint64_t>(
      std::ldexp((degrees + limit) / (2 * limit), bits));
  }
  double start_of(uint64_t cell, int bits) const {
    return std::ldexp(static_cast<double>(cell), -bits) * (2 * limit) - limit;
  }
  double middle_of(uint64_t cell, int bits) const {
    return std::min((start_of(cell, bits) + start_of(cell + 1, bits)) / 2,
                    limit);
  }
};

constexpr axis longitudes{180};
constexpr axis latitudes{85.05112878};
constexpr axis standard_latitudes{90};

uint64_t interleave(uint64_t column, uint64_t row) {
  uint64_t result = 0;
  for (unsigned i = 0; i < 32; ++i)
    result |= ((column >> i & 1) << 1 | (row >> i & 1)) << 2 * i;
  return result;
}

uint64_t even_bits(uint64_t x) {
  uint64_t result = 0;
  for (unsigned i = 0; i < 32; ++i)
    result |= (x >> 2 * i & 1) << i;
  return result;
}

uint64_t hash_on(const axis& rows, position x) {
  return interleave(longitudes.cell_of(x.longitude, full_precision),
                    rows.cell_of(x.latitude, full_precision));
}

double meridian_distance(position from, position to) {
  return earth_radius_m
         * std::abs(to.latitude * radians_per_degree
                    - from.latitude * radians_per_degree);
}

/// The extent of a region along one axis, on a grid of 2^`bits` cells.
struct extent {
  axis along;
  double centre;
  /// Degrees to either side.
  double reach;

  /// `offset` is -1, 0 or 1. The grid wraps around.
  uint64_t cell(int offset, int bits) const {
    auto own = along.cell_of(centre, bits);
    auto mask = (uint64_t{1} << bits) - 1;
    return offset == 0 ? own : (own + static_cast<uint64_t>(offset)) & mask;
  }
  bool fits_neighbours(int bits) const {
    return !(along.start_of(cell(-1, bits), bits) > centre - reach
             || along.start_of(cell(1, bits) + 1, bits) < centre + reach);
  }
  bool misses(int offset, int bits) const {
    if (offset == 0 || bits == 1)
      return false;
    auto own = cell(0, bits);
    return offset < 0 ? along.start_of(own, bits) < centre - reach
                      : along.start_of(own + 1, bits) > centre + reach;
  }
};

/// The bits per axis at which a cell is about as wide as the region.
int estimate_precision(const region& x) {
  auto radius
    = x.is_box
        ? std::sqrt(x.half_width * x.half_width + x.half_height * x.half_height)
        : x.half_width;
  if (radius == 0)
    return full_precision;
  auto bits = -1;
  while (std::ldexp(radius, bits + 1) < half_equator_m)
    ++bits;
  // Cells are narrower towards the poles.
  for (auto degrees : {66, 80})
    bits -= std::abs(x.centre.latitude) > degrees ? 1 : 0;
  return std::clamp(bits, 1, full_precision);
}

} // namespace

bool region::contains(position x) const {
  if (!is_box)
    return distance(centre, x) <= half_width;
  return meridian_distance(x, centre) <= half_height
         && distance(x, {centre.longitude, x.latitude}) <= half_width;
}

bool is_valid(position x) {
  return std::abs(x.longitude) <= longitudes.limit
         && std::abs(x.latitude) <= latitudes.limit;
}

uint64_t to_hash(position x) {
  return hash_on(latitudes, x);
}

position from_score(double score) {
  auto hash = static_cast<uint64_t>(std::clamp(score, 0.0, 0x1p63));
  return {longitudes.middle_of(even_bits(hash >> 1), full_precision),
          latitudes.middle_of(even_bits(hash), full_precision)};
}

std::string to_text(position x) {
  constexpr std::string_view digits = "0123456789bcdefghjkmnpqrstuvwxyz";
  auto hash = hash_on(standard_latitudes, x);
  std::string result;
  for (auto shift = 2 * full_precision - 5; shift >= 0; shift -= 5)
    result += digits[(hash >> shift) % digits.size()];
  return result + '0';
}

double distance(position from, position to) {
  auto half_sine = [](double first, double second) {
    return std::sin((second * radians_per_degree - first * radians_per_degree)
                    / 2);
  };
  auto across = half_sine(from.longitude, to.longitude);
  if (across == 0)
    return meridian_distance(from, to);
  auto up = half_sine(from.latitude, to.latitude);
  auto haversine = up * up
                   + std::cos(from.latitude * radians_per_degree)
                       * std::cos(to.latitude * radians_per_degree) * across
                       * across;
  // Rounding can exceed 1 for opposite points.
  return 2 * earth_radius_m * std::asin(std::sqrt(std::min(haversine, 1.0)));
}

std::vector<score_range> cells_around(const region& x) {
  extent rows{latitudes, x.centre.latitude,
              x.half_height / earth_radius_m / radians_per_degree};
  // The region spans the most degrees at its edge that is nearer to a pole.
  auto shrinkage
    = std::cos((std::abs(rows.centre) + rows.reach) * radians_per_degree);
  extent columns{longitudes, x.centre.longitude,
                 x.half_width / earth_radius_m / shrinkage
                   / radians_per_degree};
  auto bits = estimate_precision(x);
  if (bits > 1
      && !(rows.fits_neighbours(bits) && columns.fits_neighbours(bits)))
    --bits;
  constexpr std::array<std::pair<int, int>, 9> offsets{{{0, 0},
                                                        {0, 1},
                                                        {0, -1},
                                                        {1, 0},
                                                        {-1, 0},
                                                        {1, 1},
                                                        {-1, 1},
                                                        {1, -1},
                                                        {-1, -1}}};
  auto shift = 2 * (full_precision - bits);
  std::vector<score_range> result;
  for (auto [east, north] : offsets) {
    auto cell = interleave(columns.cell(east, bits), rows.cell(north, bits));
    score_range scores{cell << shift, (cell + 1) << shift};
    auto is_same = [&scores](const score_range& other) {
      return other.first == scores.first;
    };
    if (!columns.misses(east, bits) && !rows.misses(north, bits)
        && std::none_of(result.begin(), result.end(), is_same))
      result.push_back(scores);
  }
  return result;
}

} // namespace covey::core::geo
