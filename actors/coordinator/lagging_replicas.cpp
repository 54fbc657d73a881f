#include "covey/actors/coordinator/lagging_replicas.hpp"

#include <iterator>
#include <utility>

namespace covey {

bool lagging_replicas::settle(const chosen_round& round, uint64_t now_us,
                              std::vector<addressed_op>& out) {
  auto missing = core::first_homes(round.replicas.homes) & ~round.stored;
  if ((missing & ~round.failed) != 0 && now_us < round.chosen_us + timeout_us)
    return false;
  auto keeper = round.replicas[__builtin_ctz(round.stored)];
  for (uint8_t i = 0; i < round.replicas.homes; ++i) {
    if (!core::contains(missing, i))
      continue;
    out.push_back({round.replicas[i], round.release});
    auto hint = round.release;
    hint.emplace<replica_hint>().hint_for
      = round.view->at(round.replicas[i]).id;
    out.push_back({keeper, std::move(hint)});
  }
  return true;
}

void lagging_replicas::track(uint64_t number, chosen_round round,
                             std::vector<addressed_op>& out) {
  if (!settle(round, round.chosen_us, out))
    rounds_.emplace(number, std::move(round));
}

void lagging_replicas::on_answer(uint64_t number, core::member_index from,
                                 bool stored, uint64_t now_us,
                                 std::vector<addressed_op>& out) {
  auto found = rounds_.find(number);
  if (found == rounds_.end())
    return;
  auto& round = found->second;
  for (uint8_t i = 0; i < round.replicas.homes; ++i)
    if (round.replicas[i] == from)
      (stored ? round.stored : round.failed) |= core::only(i);
  if (settle(round, now_us, out))
    rounds_.erase(found);
}

void lagging_replicas::tick(uint64_t now_us, std::vector<addressed_op>& out) {
  for (auto i = rounds_.begin(); i != rounds_.end();)
    i = settle(i->second, now_us, out) ? rounds_.erase(i) : std::next(i);
}

} // namespace covey
