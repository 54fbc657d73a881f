// Positions on the earth, and the scores that stand for them.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace covey::core::geo {

/// In degrees.
struct position {
  double longitude = 0;
  double latitude = 0;
};

/// A circle or a box around a position.
struct region {
  position centre;
  bool is_box = false;
  /// In metres. Both are the radius of a circle.
  double half_width = 0;
  double half_height = 0;

  bool contains(position x) const;
};

/// The scores from `first` up to, but not including, `end`.
struct score_range {
  uint64_t first = 0;
  uint64_t end = 0;
};

/// Whether the position is on the Web Mercator map, which lacks the poles.
bool is_valid(position x);
/// Interleaves 26 bits of each coordinate of a valid position, as Redis does.
uint64_t to_hash(position x);
/// The centre of the score's cell. Any score gives a valid position.
position from_score(double score);
/// The standard geohash of 11 characters. The last is always '0'.
std::string to_text(position x);

/// The great-circle distance in metres, by the haversine formula.
double distance(position from, position to);

/// The cell of the region's centre and those of its neighbours that the region
/// reaches. They are the cells that Redis searches, in its order, so unsorted
/// results and COUNT ANY agree with it.
std::vector<score_range> cells_around(const region& x);

} // namespace covey::core::geo
