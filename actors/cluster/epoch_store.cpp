#include "covey/actors/cluster/epoch_store.hpp"

#include "covey/actors/node/disk_trust.hpp"
#include "covey/actors/node/timeouts.hpp"
#include "covey/core/cluster/changes/epoch_difference.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"

#include <algorithm>

namespace covey {

namespace {

std::string text_of(const core::epoch_id& x) {
  return std::to_string(x.generation) + "." + std::to_string(x.number);
}

/// Stops the node if it was removed by force, or so long ago that member
/// indexes may have been reused.
bool stop_if_excluded(const node_context& node, const core::epoch& newest,
                      const core::epoch& next) {
  auto forced = next.id.generation > newest.id.generation;
  auto reused = next.id.number > newest.id.number + 1
                && next.members.size() > node.members_before_reuse;
  if (!forced && !reused)
    return false;
  node.log->warn(
    "epoch-keeper: epoch {} excludes {}, so this node is shutting down; "
    "writes that it accepted after its removal are not in the cluster",
    text_of(next.id), node.me().name);
  if (node.hooks.on_removed)
    node.hooks.on_removed();
  return true;
}

/// Reports a lost disk if `next` has reused the index of a current member. That
/// happens only after this node has reported a later epoch than `newest`.
bool report_if_reverted(const node_context& node, const core::epoch& newest,
                        const core::epoch& next) {
  if (!(newest.id < next.id)
      || next.members.size() <= node.members_before_reuse)
    return false;
  auto [mine, theirs] = std::mismatch(
    newest.members.begin(), newest.members.end(), next.members.begin(),
    next.members.end(), [](const auto& x, const auto& y) {
      return x.id == y.id || x.state == core::member_state::removed;
    });
  if (mine == newest.members.end() || theirs == next.members.end())
    return false;
  auto why = "the data directory has reverted to epoch "
             + std::to_string(newest.id.number)
             + " from a later epoch: the member index of " + mine->name
             + " now belongs to another member";
  doubt_disk(node, std::nullopt, why);
  if (node.hooks.on_disk_lost)
    node.hooks.on_disk_lost(why);
  return true;
}

void write_keeper_rows(const keeper_context& cx, kept_rows rows,
                       const std::function<void(bool saved)>& done) {
  cx.self->request(cx.rows, row_timeout, std::move(rows))
    .then(done, [done](const caf::error&) {
      done(false);
    });
}

} // namespace

std::optional<core::acceptor_state>
epoch_store::restore(const kept_rows& found) {
  const auto& node = *cx_.node;
  core::acceptor_state vote;
  for (const auto& [row, bytes] : found.rows) {
    if (row == vote_name || row == claim_name) {
      if (is_planted(cx_.config.planted, planted_bug::forget_votes))
        continue;
      auto stored = core::decode_acceptor_state(bytes);
      if (!stored) {
        node.log->error(
          "epoch-keeper: this node cannot vote on cluster changes because its "
          "stored vote is damaged; replace the node");
        return std::nullopt;
      }
      if (row == claim_name)
        claim = core::generation_claim{std::move(*stored)};
      else
        vote = std::move(*stored);
      continue;
    }
    auto stored = core::decode_epoch(bytes);
    if (!stored || stored->cluster != newest_->cluster
        || stored->members.size() <= node.self
        || stored->members[node.self].id != node.me().id) {
      node.log->error(
        "epoch-keeper: this node cannot vote on cluster changes because the "
        "stored epoch is damaged or does not belong to {} in cluster {}; check "
        "node.data-directory, or replace the node",
        node.me().name, newest_->cluster);
      return std::nullopt;
    }
    if (!core::continues(*newest_, *stored) && stored->id != newest_->id)
      node.log->warn("epoch-keeper: using stored epoch {}, whose members "
                     "differ from cluster.members",
                     text_of(stored->id));
    newest_ = std::make_shared<const core::epoch>(std::move(*stored));
  }
  node.log->debug("epoch-keeper: starting at epoch {}", text_of(newest_->id));
  set_gauges();
  return vote;
}

std::optional<core::epoch>
epoch_store::successor(std::string_view bytes,
                       const std::string& source) const {
  auto next = core::decode_epoch(bytes);
  if (next && core::why_not_follows(*newest_, *next).empty())
    return next;
  if (next && next->cluster == newest_->cluster) {
    auto me = next->find_member(cx_.node->me().id);
    if (me && next->members[*me].state != core::member_state::removed
          ? report_if_reverted(*cx_.node, *newest_, *next)
          : stop_if_excluded(*cx_.node, *newest_, *next))
      return std::nullopt;
  }
  cx_.node->log->error("epoch-keeper: rejected an epoch from {}: it is "
                       "malformed or is not a valid successor of epoch {}",
                       source, text_of(newest_->id));
  return std::nullopt;
}

void epoch_store::commit(core::epoch next,
                         const core::epoch_history& peer_history) {
  if (!core::continues(*newest_, next) || claim.bars(next.id)
      || (saving_ && !(saving_->id < next.id)))
    return;
  saving_history_
    = core::follow(*cx_.node->cluster.history(), peer_history, next);
  saving_ = std::make_shared<const core::epoch>(std::move(next));
  write_epoch();
}

void epoch_store::write_epoch() {
  if (std::exchange(is_writing_, true))
    return;
  kept_rows rows{{{epoch_name, core::encode(*saving_)},
                  {history_name, core::encode(saving_history_)}}};
  write_keeper_rows(cx_, std::move(rows), [this, what = saving_](bool saved) {
    is_writing_ = false;
    retry_at_ms_ = cx_.now_ms() + cx_.config.retry_ms;
    if (!saved)
      cx_.node->log->warn("epoch-keeper: cannot save epoch {}; retrying",
                          text_of(what->id));
    else if (what == saving_)
      adopt();
    else
      write_epoch();
  });
}

void epoch_store::adopt() {
  COVEY_CHECK(newest_->id < saving_->id && !claim.bars(saving_->id));
  auto before = std::exchange(newest_, std::exchange(saving_, nullptr));
  cx_.node->cluster.replace_history(std::move(saving_history_));
  set_gauges();
  cx_.node->log->info("epoch-keeper: committed epoch {}: {}",
                      text_of(newest_->id),
                      core::difference(*before, *newest_));
  on_adopted_(*before);
}

void epoch_store::set_gauges() const {
  cx_.node->worker.counters.epoch_generation = newest_->id.generation;
  cx_.node->worker.counters.epoch_number = newest_->id.number;
}

void epoch_store::save(const char* row, const core::acceptor_state& state,
                       const std::function<void()>& on_saved) const {
  write_keeper_rows(cx_, {{{row, core::encode(state)}}}, [on_saved](bool ok) {
    if (ok && on_saved)
      on_saved();
  });
}

void epoch_store::tick() {
  if (saving_ && cx_.now_ms() >= retry_at_ms_)
    write_epoch();
}

} // namespace covey
