#include "covey/actors/repair/repair_responder.hpp"

namespace covey {

repair_responder::session* repair_responder::find(core::member_index peer,
                                                  uint64_t id) {
  auto i = sessions_.find(peer);
  return i != sessions_.end() && i->second.id == id ? &i->second : nullptr;
}

void repair_responder::respond(core::member_index to, uint64_t id, errc code,
                               core::exchange_answer answer) {
  exchange_answer out{id, code, tree_number, std::move(answer)};
  cx_.send(to, frame_kind::exchange_answer, serialize(out));
}

void repair_responder::take(core::member_index from, const exchange_ask& in) {
  auto code = in.begins ? accept(from, in) : read(from, in);
  if (in.begins || code != errc::none)
    respond(from, in.exchange, code, {in.question.id, {}, {}});
}

errc repair_responder::accept(core::member_index from, const exchange_ask& in) {
  if (in.epoch != cx_.view->id())
    return errc::stale_epoch;
  if (cx_.groups.count(in.group) == 0)
    return errc::unknown_keyspace;
  auto given = std::make_shared<std::vector<uint16_t>>();
  for (const auto& r : in.question.ranges)
    for (uint32_t slot = r.first; slot <= r.last; ++slot) {
      given->push_back(static_cast<uint16_t>(slot));
      if (!cx_.groups[in.group]->now->at(given->back()).is_home(cx_.me))
        return errc::not_owner;
    }
  if (sessions_.count(from) == 0 && sessions_.size() >= cx_.config.max_sessions)
    return errc::overloaded;
  auto gives = !in.question.ranges.empty();
  tree_scope scope{in.group, gives ? given : cx_.shared_with({in.group, from})};
  sessions_[from]
    = {in.exchange, std::move(scope), gives, cx_.node->wall_us(), cx_.now_ms()};
  return errc::none;
}

errc repair_responder::read(core::member_index from, const exchange_ask& in) {
  auto* s = find(from, in.exchange);
  if (s == nullptr)
    return errc::unavailable;
  s->heard_ms = cx_.now_ms();
  size_t roots = 0;
  if (in.question.kind == core::question_kind::roots)
    for (const auto& r : in.question.ranges) {
      auto [first, end] = slots_in(*s->scope.shared, r);
      roots += static_cast<size_t>(end - first);
    }
  if (roots > core::max_exchange_roots)
    return errc::bad_message;
  if (s->open >= cx_.config.max_questions)
    return errc::overloaded;
  ++s->open;
  read_trees(cx_.self, cx_.with.trees, s->scope, in.question,
             [this, from, id = s->id](core::exchange_answer answer) {
               if (auto* current = find(from, id)) {
                 --current->open;
                 respond(from, id, errc::none, std::move(answer));
               }
             });
  return errc::none;
}

bool repair_responder::take(core::member_index from, const exchange_end& in) {
  auto* s = find(from, in.exchange);
  if (s == nullptr)
    return false;
  s->heard_ms = cx_.now_ms();
  const auto& shared = *s->scope.shared;
  // A handoff says nothing about what the replicas have.
  if (!s->gives)
    for (const auto& r : in.equal)
      for (auto [slot, end] = slots_in(shared, r); slot != end; ++slot)
        cx_.note_equal(s->scope.group, from, *slot, s->began_us);
  std::vector<std::pair<uint16_t, uint64_t>> watermarks;
  for (const auto& x : in.watermarks)
    if (std::binary_search(shared.begin(), shared.end(), x.first))
      watermarks.push_back(x);
  purge_.raise(s->scope.group, watermarks);
  if (in.over)
    drop(from);
  return in.over;
}

void repair_responder::tick() {
  for (auto i = sessions_.begin(); i != sessions_.end();)
    i = cx_.now_ms() >= i->second.heard_ms + cx_.config.session_ms
          ? sessions_.erase(i)
          : std::next(i);
}

} // namespace covey
