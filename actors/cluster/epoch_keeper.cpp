// The epoch keeper: what it has on disk, hears of, and is asked for.

#include "covey/actors/cluster/epoch_keeper.hpp"

#include "covey/actors/node/timeouts.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/burst.hpp"

#include <algorithm>

namespace covey {

namespace {

std::string text_of(const core::epoch_id& x) {
  return std::to_string(x.generation) + "." + std::to_string(x.number);
}

} // namespace

uint64_t epoch_keeper_state::now_ms() const {
  return static_cast<uint64_t>(
    std::chrono::duration_cast<std::chrono::milliseconds>(
      self->clock().now().time_since_epoch())
      .count());
}

void epoch_keeper_state::start(const epoch_keeper_config& cfg,
                               const node_context_ptr& ctx) {
  config = cfg;
  node = ctx;
  newest = node->newest_view()->epoch_handle();
  life_ = core::hash64(std::to_string(node->run), config.seed);
  load();
}

// -- the disk

void epoch_keeper_state::load() {
  asking_rows_ = true;
  auto failed = [this](const caf::error&) {
    asking_rows_ = false;
    retry_at_ms_ = now_ms() + config.retry_ms;
    node->log->warn(
      "epoch-keeper: cannot read the stored cluster configuration; retrying");
  };
  self
    ->request(rows, row_timeout,
              kept_rows_query{{epoch_name, vote_name, claim_name}})
    .then(
      [this](const kept_rows& found) {
        asking_rows_ = false;
        loaded(found);
      },
      failed);
}

void epoch_keeper_state::loaded(const kept_rows& found) {
  core::acceptor_state vote;
  for (const auto& [row, bytes] : found.rows) {
    if (row == vote_name || row == claim_name) {
      if (is_planted(config.planted, planted_bug::forget_votes))
        continue;
      auto stored = core::decode_acceptor_state(bytes);
      if (stored && row == claim_name) {
        claim_ = core::generation_claim{std::move(*stored)};
        continue;
      }
      if (!stored) {
        node->log->error(
          "epoch-keeper: this node cannot vote on cluster changes because its "
          "stored vote is damaged; replace the node");
        return;
      }
      vote = std::move(*stored);
      continue;
    }
    auto stored = core::decode_epoch(bytes);
    if (!stored || stored->cluster != newest->cluster
        || stored->members.size() <= node->self
        || stored->members[node->self].id != node->me().id) {
      node->log->error(
        "epoch-keeper: this node cannot vote on cluster changes because the "
        "stored epoch is damaged or does not belong to {} in cluster {}; check "
        "node.data-directory, or replace the node",
        node->me().name, newest->cluster);
      return;
    }
    if (!core::continues(*newest, *stored) && stored->id != newest->id)
      node->log->warn("epoch-keeper: using stored epoch {}, whose members "
                      "differ from cluster.members",
                      text_of(stored->id));
    newest = std::make_shared<const core::epoch>(std::move(*stored));
  }
  ready_ = true;
  acceptor_ = core::acceptor{next_id(), vote};
  if (acceptor_.state().accepted)
    open_since_ms_ = now_ms();
  auto may_have_voted = acceptor_.state().accepted || acceptor_.abstains();
  node->cluster.voted_epoch = (may_have_voted ? next_id() : newest->id).number;
  node->log->debug("epoch-keeper: starting at epoch {}", text_of(newest->id));
  node->worker.counters.epoch_generation = newest->id.generation;
  node->worker.counters.epoch_number = newest->id.number;
  for (const auto& sink : sinks)
    publish(sink);
  for (size_t m = 0; m < links_.size(); ++m)
    send_word(static_cast<core::member_index>(m), false);
}

void epoch_keeper_state::decided(core::epoch next,
                                 const core::epoch_history& led_to) {
  if (!core::continues(*newest, next) || claim_.bars(next.id)
      || (saving_ && !(saving_->id < next.id)))
    return;
  saving_history_ = core::follow(*node->cluster.history(), led_to, next);
  saving_ = std::make_shared<const core::epoch>(std::move(next));
  save_decided();
}

void epoch_keeper_state::save_decided() {
  if (asking_save_)
    return;
  asking_save_ = true;
  auto done = [this, what = saving_](bool saved) {
    asking_save_ = false;
    retry_at_ms_ = now_ms() + config.retry_ms;
    if (!saved)
      node->log->warn("epoch-keeper: cannot save epoch {}; retrying",
                      text_of(what->id));
    else if (what == saving_)
      adopt();
    else
      save_decided();
  };
  self
    ->request(rows, row_timeout,
              kept_rows{{{epoch_name, core::encode(*saving_)},
                         {history_name, core::encode(saving_history_)}}})
    .then(done, [done](const caf::error&) {
      done(false);
    });
}

void epoch_keeper_state::adopt() {
  auto before = std::move(newest);
  newest = std::move(saving_);
  saving_ = nullptr;
  node->cluster.voted_epoch = newest->id.number;
  node->cluster.replace_history(std::move(saving_history_));
  node->worker.counters.epoch_generation = newest->id.generation;
  node->worker.counters.epoch_number = newest->id.number;
  node->log->info("epoch-keeper: committed epoch {}: {}", text_of(newest->id),
                  core::difference(*before, *newest));
  // Who got it decided tells all; the others hear of it from word to word.
  auto ours = (proposer_ && proposer_->decided()) || attempt_;
  note_offered();
  proposer_.reset();
  acceptor_ = core::acceptor{next_id(), acceptor_.state()};
  open_since_ms_ = 0;
  promised_value_.clear();
  next_relay_ms_ = 0;
  delta_word_
    = serialize(epoch_word{newest->id, core::encode_delta(*before, *newest),
                           *node->cluster.history()});
  // It may be waiting for this (learn_chosen), and its link is about to close.
  if (auto m = std::exchange(sender_, std::nullopt);
      m && newest->members[*m].state == core::member_state::removed)
    send_news(*m);
  for (const auto& sink : sinks)
    publish(sink);
  for (size_t m = 0; ours && m < links_.size(); ++m)
    send_news(static_cast<core::member_index>(m));
  settle_attempt();
  work_queue();
}

void epoch_keeper_state::publish(const epoch_sink_actor& sink) const {
  self->send(sink, epoch_atom::value, newest);
}

void epoch_keeper_state::add_sink(const epoch_sink_actor& sink) {
  sinks.push_back(sink);
  if (ready_)
    publish(sink);
}

// -- peers

void epoch_keeper_state::connected(core::member_index m,
                                   const gossip_link_actor& link) {
  if (links_.size() <= m)
    links_.resize(m + size_t{1});
  links_[m] = link;
  if (ready_)
    send_word(m, false);
}

void epoch_keeper_state::disconnected(core::member_index m) {
  if (m < links_.size())
    links_[m] = gossip_link_actor{};
}

void epoch_keeper_state::send(core::member_index to, frame_kind kind,
                              std::string message) {
  if (to < links_.size() && links_[to])
    self->send(links_[to], gossip_frame{to, kind, std::move(message)});
}

void epoch_keeper_state::send_word(core::member_index to, bool with_epoch) {
  if (to >= links_.size() || !links_[to])
    return;
  send(to, frame_kind::epoch_word,
       serialize(with_epoch ? epoch_word{newest->id, core::encode(*newest),
                                         *node->cluster.history()}
                            : epoch_word{newest->id, {}, {}}));
}

bool epoch_keeper_state::reads_deltas(core::member_index m) const {
  // Members may have started from different versions of the first epoch.
  return !core::is_configured(newest->id)
         && node->cluster.peers[m].epoch_format >= core::batch_epoch_format;
}

void epoch_keeper_state::send_news(core::member_index to) {
  if (reads_deltas(to) && !delta_word_.empty())
    send(to, frame_kind::epoch_word, delta_word_);
  else
    send_word(to, true);
}

void epoch_keeper_state::poll_peers(size_t count) {
  for (size_t i = 0; i < links_.size() && count > 0; ++i) {
    last_word_to_ = (last_word_to_ + 1) % links_.size();
    if (!links_[last_word_to_])
      continue;
    send_word(static_cast<core::member_index>(last_word_to_), false);
    --count;
  }
}

void epoch_keeper_state::take(const gossip_frame& in) {
  // What a member says that only a later epoch has can wait for that.
  if (!ready_ || in.peer >= newest->members.size())
    return;
  auto sound = false;
  if (in.kind == frame_kind::paxos) {
    auto message = parse_paxos(in.message);
    sound = message.has_value();
    if (sound && message->verb == core::paxos_verb::accept
        && message->instance == next_id())
      if (auto value = core::expand_delta(*newest, message->value))
        message->value = std::move(*value);
    if (sound)
      on_paxos(in.peer, *message);
  } else if (auto word = parse_epoch_word(in.message)) {
    sound = true;
    on_word(in.peer, *word);
  }
  if (!sound)
    node->log->warn(
      "epoch-keeper: dropped a malformed message of {} bytes from {}",
      in.message.size(), newest->members[in.peer].name);
  pump();
}

void epoch_keeper_state::on_word(core::member_index from,
                                 const epoch_word& in) {
  if (in.id < newest->id)
    send_word(from, true);
  if (!(newest->id < in.id) || (saving_ && !(saving_->id < in.id)))
    return;
  auto bytes = core::expand_delta(*newest, in.epoch);
  if (!bytes || bytes->empty()) {
    send_word(from, false);
    return;
  }
  // Links let in nobody else than those of this cluster.
  if (core::compare(*node->cluster.history(), in.history)
      == core::kinship::fork)
    return;
  auto next = successor(*bytes, newest->members[from].name.c_str());
  if (!next || next->id != in.id)
    return;
  sender_ = from;
  decided(std::move(*next), in.history);
}

std::optional<core::epoch>
epoch_keeper_state::successor(std::string_view bytes, const char* whose) const {
  auto result = core::decode_epoch(bytes);
  if (result && core::why_not_follows(*newest, *result).empty())
    return result;
  if (result && (is_left_out(*result) || has_forgotten(*result)))
    return std::nullopt;
  node->log->error("epoch-keeper: rejected an epoch from {}: it is malformed "
                   "or is not a valid successor of epoch {}",
                   whose, text_of(newest->id));
  return std::nullopt;
}

epoch_keeper_actor::behavior_type
epoch_keeper(epoch_keeper_actor::stateful_pointer<epoch_keeper_state> self,
             const epoch_keeper_config& config, const node_context_ptr& node,
             const row_keeper_actor& rows) {
  auto& st = self->state;
  st.rows = rows;
  st.start(config, node);
  return {
    [&st](const gossip_frame& in) {
      st.take(in);
    },
    [&st](peer_up_atom, uint16_t member, const gossip_link_actor& link,
          uint64_t) {
      st.connected(member, link);
    },
    [&st](peer_down_atom, uint16_t member) {
      st.disconnected(member);
    },
    [&st](caf::subscribe_atom, const epoch_sink_actor& sink) {
      st.add_sink(sink);
    },
    [&st](epoch_proposal& what) {
      return st.propose(what);
    },
    [&st](tick_atom) {
      st.tick();
    },
  };
}

} // namespace covey
