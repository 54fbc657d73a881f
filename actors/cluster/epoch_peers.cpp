#include "covey/actors/cluster/epoch_peers.hpp"

#include "covey/core/cluster/ring/epoch_codec.hpp"

namespace covey {

void epoch_peers::set_link(core::member_index m,
                           const gossip_link_actor& link) {
  if (link && links_.size() <= m)
    links_.resize(m + size_t{1});
  if (m < links_.size())
    links_[m] = link;
}

bool epoch_peers::may_send_deltas() const {
  // Members may have started from different versions of the first epoch.
  return !core::is_configured(store_.newest()->id);
}

void epoch_peers::send(core::member_index to, frame_kind kind,
                       std::string message) const {
  if (is_connected(to))
    cx_.self->send(links_[to], gossip_frame{to, kind, std::move(message)});
}

void epoch_peers::send_id(core::member_index to) const {
  send(to, frame_kind::epoch_word,
       serialize(epoch_word{store_.newest()->id, {}}));
}

void epoch_peers::send_epoch(core::member_index to) const {
  const auto& newest = *store_.newest();
  if (is_connected(to))
    send(to, frame_kind::epoch_word,
         serialize(epoch_word{newest.id, core::encode(newest),
                              *cx_.node->cluster.history()}));
}

void epoch_peers::send_delta(core::member_index to) const {
  if (may_send_deltas() && !delta_.empty())
    send(to, frame_kind::epoch_word, delta_);
  else
    send_epoch(to);
}

void epoch_peers::receive(core::member_index from, const epoch_word& in) {
  const auto& newest = *store_.newest();
  if (in.id < newest.id)
    return send_epoch(from);
  if (in.id == newest.id || (store_.saving() && !(store_.saving()->id < in.id)))
    return;
  auto bytes = core::expand_delta(newest, in.epoch);
  if (!bytes || bytes->empty())
    return send_id(from);
  // Links have already rejected the nodes of other clusters.
  if (core::compare(*cx_.node->cluster.history(), in.history)
      == core::kinship::fork)
    return;
  auto next = store_.successor(*bytes, newest.members[from].name);
  if (!next || next->id != in.id)
    return;
  sender_ = from;
  store_.commit(std::move(*next), in.history);
}

void epoch_peers::on_adopted(const core::epoch& before) {
  const auto& newest = *store_.newest();
  delta_ = serialize(epoch_word{newest.id, core::encode_delta(before, newest),
                                *cx_.node->cluster.history()});
  // A removed proposer may be waiting for this, and its link is about to close.
  if (auto m = std::exchange(sender_, std::nullopt);
      m && newest.members[*m].state == core::member_state::removed)
    send_delta(*m);
}

void epoch_peers::poll(size_t count) {
  for (size_t i = 0; i < links_.size() && count > 0; ++i) {
    last_polled_ = (last_polled_ + 1) % links_.size();
    if (!links_[last_polled_])
      continue;
    send_id(static_cast<core::member_index>(last_polled_));
    --count;
  }
}

void epoch_peers::tick() {
  // Each may respond with a whole epoch.
  constexpr size_t peers_asked_when_behind = 8;
  auto missed = cx_.node->cluster.epochs_missed.load();
  if (std::exchange(epochs_missed_, missed) != missed)
    poll(peers_asked_when_behind);
  if (auto now = cx_.now_ms(); now >= next_poll_ms_ && !links_.empty()) {
    next_poll_ms_ = now + cx_.config.word_ms;
    poll(1);
  }
}

} // namespace covey
