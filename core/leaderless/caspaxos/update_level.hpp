// How many homes an update needs.

#pragma once

#include "covey/core/leaderless/quorums/consistency.hpp"

#include <cstdint>

namespace covey::core {

/// What an update at `asked` reads and writes at, with so many homes. One home
/// decides for all data centres, and by the newest value: so it is a quorum at
/// least. Where there are several data centres LOCAL levels stay, and are met
/// `everywhere`, too.
consistency level_of_update(const consistency& asked, uint32_t homes,
                            bool several_centres);
bool is_local(const consistency& level);
/// What meets both; `all` is a quorum.
requirement everywhere(const requirement& all, const requirement& local);

} // namespace covey::core
