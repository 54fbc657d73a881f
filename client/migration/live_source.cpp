#include "covey/client/migration/live_source.hpp"

#include "covey/client/migration/replica_link.hpp"
#include "covey/client/migration/scan_link.hpp"

namespace covey::client {

namespace {

/// How long a link may wait for its turn.
constexpr std::chrono::milliseconds link_round{100};

} // namespace

live_source::live_source(link_context& context)
  : context_(context), report_(context.report),
    probe_(context.source, source_timeout),
    name_(to_string(context.source.address)) {
  context.serve_others = [this](const source_link& busy) {
    serve_others(busy);
  };
}

void live_source::check_server(const core::migration::source_status& status) {
  if (status.is_sentinel)
    report_.stop(name_
                   + " is a Sentinel, which has no data; import from the "
                     "server that SENTINEL GET-MASTER-ADDR-BY-NAME returns",
                 exits::usage);
  if (status.has_lost_primary)
    report_.stop(name_
                 + " is a replica that has lost its primary, so it may lack "
                   "writes; repair its link, import from the primary, or "
                   "accept the loss with --finish --no-wait");
  is_writable_replica = status.is_writable_replica;
  is_partial_shard
    = status.is_in_cluster && core::migration::is_partial_shard(probe_.nodes());
  if (is_partial_shard && !context_.mode.is_one_shard)
    report_.stop(name_
                   + " has only one shard of a Redis Cluster; allow CLUSTER "
                     "NODES and add --resync to copy all shards, or add "
                     "--one-shard to copy only this one",
                 exits::usage);
}

void live_source::survey() {
  const auto& mode = context_.mode;
  auto status = probe_.status();
  if (!status)
    return report_.stop(
      "cannot get INFO from " + name_ + ": " + probe_.error()
      + (context_.source.foreign_tls
           ? "; check the URL and the --source-tls options"
           : "; check the URL, which begins with rediss:// for TLS")
      + ", or name another node of a cluster");
  const auto& state = context_.target.state();
  auto keeps_copy = state.copied_shards() > 0 && !mode.may_resync;
  auto continues_server = keeps_copy && state.layout() == layout_;
  core::migration::cluster_nodes nodes;
  if (status->is_in_cluster && !mode.is_one_shard && !continues_server)
    nodes = probe_.nodes();
  if (nodes.size() > 1) {
    layout_ = core::migration::shard_layout(nodes);
    context_.nodes = std::move(nodes);
  } else {
    check_server(*status);
    if (!mode.scans && !state.shards.front().is_scanned())
      check_backlog(name_, *status, report_);
  }
  if (layout_.empty())
    report_.stop(name_
                 + " does not know a primary for every slot; see redis-cli "
                   "--cluster check, and repeat the command");
  if (keeps_copy && state.layout() != layout_)
    report_.stop(
      "the unfinished import is of other shards: slots have moved, or this is "
      "another source. Add --resync to empty the keyspaces and copy again");
}

void live_source::start_shard(size_t shard) {
  if (!context_.mode.scans
      && !context_.target.state().shards[shard].is_scanned()) {
    auto link = std::make_unique<replica_link>(context_, shard);
    auto refusal = link->start();
    if (refusal.empty() || !report_.ok())
      return links.push_back(std::move(link));
    report_.say("covey: import: " + link->name() + " refuses PSYNC (" + refusal
                + ").");
  }
  if (!std::exchange(is_scanned, true))
    report_.say(
      "covey: import: warning: SCAN and notifications cannot guarantee a "
      "consistent copy while the source is written. Transactions arrive in "
      "parts, and FLUSHALL, SWAPDB, XREADGROUP, XCLAIM and XACK go unnoticed. "
      "Each run therefore copies all keys, and the last one verifies them.");
  links.push_back(std::make_unique<scan_link>(context_, shard));
  links.back()->start();
}

void live_source::start() {
  if (context_.target.state().layout() != layout_)
    context_.target.start_again(layout_);
  if (!context_.nodes.empty())
    report_.say("covey: import: the source is a Redis Cluster with "
                + std::to_string(layout_.size()) + " shards.");
  // A shard's position could leave its backlog while another shard is copied.
  auto shards = context_.target.state().shards;
  for (auto is_copied : {true, false})
    for (size_t i = 0; i < shards.size() && report_.ok(); ++i)
      if (shards[i].is_copied() == is_copied)
        start_shard(i);
}

void live_source::serve_others(const source_link& busy) {
  if (std::chrono::steady_clock::now() - last_served_ < link_round)
    return;
  for (auto& link : links)
    if (link.get() != &busy && link->is_open())
      link->poll({});
  last_served_ = std::chrono::steady_clock::now();
}

void live_source::step() {
  // An idle shard must not delay a busy one.
  auto is_idle = std::exchange(last_sequence_, context_.target.state().sequence)
                 == context_.target.state().sequence;
  for (auto& link : links) {
    link->poll(is_idle && link == links.back() ? link_round
                                               : std::chrono::milliseconds{});
    // This costs a write, so it waits for a pause in the source's writes.
    if (!link->is_open()
        || (is_idle && link == links.back()
            && last_sequence_ == context_.target.state().sequence))
      context_.target.confirm_replies();
    link->reconnect();
  }
}

void live_source::catch_up() {
  for (auto& link : links)
    link->catch_up();
  if (context_.nodes.empty() && report_.ok())
    check_server(links.front()->status());
}

std::string live_source::lag() const {
  uint64_t bytes = 0;
  for (const auto& link : links) {
    auto applied = link->applied();
    if (link->status().has_lost_primary)
      return "unknown: the source has lost its primary";
    if (!applied)
      return "unknown without PSYNC";
    bytes += std::max(link->status().offset.value_or(0), *applied) - *applied;
  }
  return std::to_string(bytes) + " bytes";
}

} // namespace covey::client
