#include "covey/core/leaderless/caspaxos/update_level.hpp"

#include <utility>

namespace covey::core {

bool is_local(const consistency& x) {
  return x.level == consistency_level::local_one
         || x.level == consistency_level::local_quorum;
}

consistency level_of_update(const consistency& asked, uint32_t homes,
                            bool several_centres) {
  if (several_centres && is_local(asked))
    return asked;
  uint32_t copies = 0;
  if (asked.level == consistency_level::three)
    copies = 3;
  else if (asked.level == consistency_level::number)
    copies = asked.count;
  auto is_strong = asked.level == consistency_level::all
                   || asked.level == consistency_level::each_quorum
                   || copies > homes / 2;
  return is_strong ? asked : consistency{consistency_level::quorum, 0};
}

requirement everywhere(const requirement& all, const requirement& local) {
  std::vector<requirement::part> parts(all.begin(), all.end());
  parts.insert(parts.end(), local.begin(), local.end());
  return requirement{std::move(parts), all.overlaps_itself()};
}

} // namespace covey::core
