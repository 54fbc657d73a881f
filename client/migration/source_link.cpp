#include "covey/client/migration/source_link.hpp"

#include "covey/client/common/retries.hpp"

#include <thread>

namespace covey::client {

namespace {

/// Leaves time to find the successor of a primary that hangs.
constexpr std::chrono::seconds cluster_node_timeout{10};
constexpr int max_link_attempts = 5;

} // namespace

source_link::source_link(link_context& context, size_t shard)
  : probe(context.source,
          context.nodes.empty() ? source_timeout : cluster_node_timeout),
    context_(context), target_(context.target), report_(context.report),
    shard_(shard), slots_(progress().slots) {
  if (const auto* primary = core::migration::primary_of(context.nodes, slots_))
    probe.move_to(*primary);
}

void source_link::stop_for_resharding() {
  target_.note_resharding(shard_);
  report_.stop("slots of the Redis Cluster are moving or have moved, so the "
               "copy may lack their keys; when the resharding has ended, "
               "repeat the command with --resync");
}

void source_link::inspect() {
  using core::migration::shard_role;
  auto found = probe.status();
  // A server that runs a long script is slow, and has not failed.
  for (retry_schedule retries; !found && probe.error().rfind("BUSY", 0) == 0
                               && report_.ok() && retries.pause();)
    found = probe.status();
  if (!found)
    return close(probe.error());
  status_ = std::move(*found);
  if (auto why = harm_to_source(); !why.empty())
    return close(std::move(why));
  if (!is_shard())
    return;
  auto nodes = probe.nodes();
  if (nodes.empty())
    return close(probe.error());
  auto role = core::migration::role_in_shard(nodes, progress().slots);
  if (role == shard_role::resharded)
    return stop_for_resharding();
  if (role == shard_role::deposed)
    return close("it is not a working primary");
  for (const auto& x : nodes)
    if (x.is_self)
      node_ = x.id;
  context_.nodes = std::move(nodes);
}

bool source_link::watch_source() {
  if (!is_open() || clock::now() - last_watch_ < std::chrono::milliseconds{500})
    return false;
  inspect();
  last_watch_ = clock::now();
  return true;
}

void source_link::locate_primary() {
  source_probe informant{context_.source, cluster_node_timeout};
  const auto& known = context_.nodes;
  for (size_t i = 0; i < known.size(); ++i)
    if (const auto& x = known[next_informant_++ % known.size()];
        !x.is_failing && x.id != node_) {
      informant.move_to(x);
      break;
    }
  auto nodes = informant.nodes();
  if (const auto* primary = core::migration::primary_of(nodes, slots_))
    probe.move_to(*primary);
}

void source_link::start_copy() {
  target_.start_shard(shard_, node_, [this] {
    context_.serve_others(*this);
  });
}

void source_link::connect() {
  // The probe gives up sooner on a node that hangs.
  if (!probe.status())
    return connection_.fail(probe.error());
  if (connection_.open(probe.endpoint()))
    inspect();
  if (is_open() && report_.ok())
    synchronize();
  last_watch_ = {};
}

std::string source_link::start() {
  connect();
  if (is_shard() && refusal_.empty())
    reconnect();
  if (!is_open() && refusal_.empty())
    report_.stop("cannot replicate from " + name() + ": "
                 + connection_.error());
  return refusal_;
}

void source_link::reconnect() {
  if (is_open() || !report_.ok())
    return;
  report_.say("covey: import: lost the source " + name() + " ("
              + connection_.error() + "); reconnecting.");
  auto deadline = clock::now() + source_timeout;
  while (report_.ok() && !is_open()) {
    if (clock::now() >= deadline)
      return report_.stop("the source " + name() + " has failed for a minute ("
                          + connection_.error()
                          + "); repeat the command to resume");
    context_.serve_others(*this);
    std::this_thread::sleep_for(std::chrono::milliseconds{500});
    if (is_shard())
      locate_primary();
    connect();
  }
}

void source_link::repeat_until_done(const std::function<bool()>& attempt) {
  for (auto i = 0; i < max_link_attempts; ++i) {
    reconnect();
    if (!report_.ok() || attempt())
      return;
  }
  report_.stop("the connection to " + name() + " keeps failing ("
               + connection_.error()
               + "); see the source's log, and repeat the command");
}

void source_link::catch_up() {
  repeat_until_done([this] {
    inspect();
    std::set<std::string> none;
    advance_to(status_.offset.value_or(0), none);
    finish_copies();
    return is_open();
  });
}

} // namespace covey::client
