#include "covey/client/migration/live_import.hpp"

#include "covey/client/import/json_lines.hpp"
#include "covey/client/migration/verification.hpp"
#include "covey/core/base/text.hpp"

#include <cstdlib>

namespace covey::client {

namespace {

class live_import {
public:
  live_import(const options& opts, client& kv, const database_map& map,
              redis_endpoint source)
    : opts_(opts), kv_(kv), map_(map), source_(std::move(source)),
      target_(opts, kv, map, report_),
      link_(opts, source_, probe_, target_, report_) {}

  int run();

private:
  using phase = core::migration::import_phase;
  using source_status = core::migration::source_status;

  void replicate();
  /// Stops the import unless the source has all current data.
  source_status check_source();
  /// Returns the state of the source whose writes have then been replayed.
  source_status catch_up();
  void replay_for_a_second();
  void await_silence();
  void verify();
  void follow();
  void finish();
  int summarize(bool has_finished);

  const options& opts_;
  client& kv_;
  const database_map& map_;
  redis_endpoint source_;
  import_report report_;
  replay_target target_;
  source_probe probe_{source_};
  source_link link_;
  bool is_partial_shard_ = false;
  bool is_writable_replica_ = false;
  /// A single copy has seen a write to its source.
  bool has_writers_ = false;
  std::optional<snapshot_loader> loader_;
  nlohmann::ordered_json json_;
};

live_import::source_status live_import::check_source() {
  if (!report_.ok())
    return {};
  auto found = probe_.status();
  auto name = to_string(source_.address);
  if (!found) {
    report_.stop("cannot get INFO from " + name + ": " + probe_.error());
    return {};
  }
  if (found->is_sentinel)
    report_.stop(name
                   + " is a Sentinel, which has no data; import from the "
                     "server that SENTINEL GET-MASTER-ADDR-BY-NAME returns",
                 exits::usage);
  if (found->has_lost_primary)
    report_.stop(name
                 + " is a replica that has lost its primary, so it may lack "
                   "writes; repair its link, import from the primary, or "
                   "accept the loss with --finish --no-wait");
  if (core::migration::would_displace_keys(*found))
    report_.stop(name
                   + " would evict keys or refuse writes, because its "
                     "replication backlog does not fit below its maxmemory; "
                     "raise maxmemory or lower repl-backlog-size",
                 exits::usage);
  is_writable_replica_ = found->is_writable_replica;
  is_partial_shard_ = found->is_in_cluster && probe_.is_partial_shard();
  if (is_partial_shard_ && !opts_.migration.is_one_shard)
    report_.stop(name
                   + " has only one shard of a Redis Cluster; import an RDB "
                     "file of each primary, or add --one-shard to copy only "
                     "this shard",
                 exits::usage);
  return *found;
}

live_import::source_status live_import::catch_up() {
  auto status = check_source();
  link_.advance_to(status.offset.value_or(0));
  return status;
}

void live_import::replay_for_a_second() {
  using clock = std::chrono::steady_clock;
  for (auto end = clock::now() + std::chrono::seconds{1};
       clock::now() < end && report_.ok();)
    link_.step();
}

void live_import::await_silence() {
  auto silent_from = link_.applied();
  while (report_.ok()) {
    auto before = target_.client_writes;
    replay_for_a_second();
    auto is_replica = catch_up().is_replica;
    auto is_written = target_.client_writes != before;
    // A replica takes a minute to notice a dead link. Only a later heartbeat of
    // its primary shows that no write is missing.
    if (is_written)
      silent_from = link_.applied();
    else if (!is_replica || link_.applied() > silent_from)
      return;
    if (report_.is_progress_due())
      report_.show_progress(
        is_written ? "waiting for the writes to the source to stop"
                   : "waiting for a heartbeat of the source's primary");
  }
}

void live_import::verify() {
  verification check{source_, link_, target_, report_};
  check.run();
  if (!report_.ok())
    return;
  json_["verified"] = {{"compared", check.compared},
                       {"different", check.different},
                       {"too_large", check.too_large}};
  report_.say("covey: import: verified: " + std::to_string(check.compared)
              + " keys compared, " + std::to_string(check.different)
              + " different, " + std::to_string(check.too_large)
              + " too large to compare.");
  if (check.different > 0)
    report_.stop("the copy differs from the source", exits::rejected);
}

void live_import::follow() {
  if (report_.ok())
    report_.say("covey: import: following. To switch, stop the writers and "
                "repeat the command with --finish instead of --follow.");
  while (report_.ok()) {
    link_.step();
    if (!report_.is_progress_due())
      continue;
    auto status = probe_.status().value_or(source_status{});
    std::string lag = "unknown";
    if (status.has_lost_primary)
      lag += ": the source has lost its primary";
    else if (status.offset)
      lag = std::to_string(*status.offset
                           - std::min(*status.offset, link_.applied()))
            + " bytes";
    report_.show_progress(std::to_string(target_.replayed)
                          + " writes replayed, lag " + lag);
  }
}

void live_import::replicate() {
  const auto& mode = opts_.migration;
  link_.start([this]() -> snapshot_loader& {
    return loader_.emplace(opts_, kv_, map_, report_, &target_);
  });
  if (loader_)
    loader_->summarize(json_);
  catch_up();
  if (mode.finishes)
    await_silence();
  if (mode.verifies && report_.ok())
    verify();
  if (mode.follows)
    follow();
  else if (mode.finishes)
    catch_up();
  else if (!mode.verifies) {
    replay_for_a_second();
    catch_up();
    has_writers_ = target_.client_writes > 0;
  }
  link_.close();
}

void live_import::finish() {
  std::string gaps;
  auto add_gap = [&gaps](const std::string& x) {
    gaps += (gaps.empty() ? "" : ", and ") + x;
  };
  if (is_partial_shard_)
    add_gap("the other shards of the Redis Cluster");
  if (report_.losses > 0)
    add_gap("the keys or writes that were named as not stored");
  if (is_writable_replica_)
    add_gap("any writes that clients have sent to the replica itself");
  if (has_writers_ || opts_.no_wait
      || target_.state().phase == phase::finishing)
    add_gap("any writes since the import last read the source");
  report_.say("covey: import: restoring expiry times. Do not use covey yet.");
  target_.finish();
  if (!report_.ok())
    return;
  report_.say(gaps.empty() ? "covey: import: the copy is complete, and "
                             "applications can use covey."
                           : "covey: import: the copy lacks " + gaps
                               + ". If that is acceptable, applications can "
                                 "use covey.");
}

int live_import::summarize(bool has_finished) {
  auto line = std::to_string(target_.replayed) + " writes replayed";
  if (report_.losses > 0)
    line += "; " + std::to_string(report_.losses)
            + " keys or writes were named as not stored";
  if (target_.expired > 0)
    line += "; " + std::to_string(target_.expired) + " copied keys had expired";
  if (!report_.error().empty())
    report_.say("covey: import: stopped with " + line + ": " + report_.error()
                + '.');
  else
    report_.say(has_finished
                  ? "covey: import: finished with " + line + '.'
                  : "covey: import: paused with " + line
                      + "; continue with --follow or --finish. Until "
                        "the import finishes, its keys do not expire.");
  json_["expired_at_finish"] = target_.expired;
  json_["replayed"] = target_.replayed;
  json_["losses"] = report_.losses;
  json_["error"] = report_.error();
  json_["seconds"] = report_.seconds();
  if (opts_.json)
    print(json_text(json_) + '\n');
  return report_.exit_code();
}

int live_import::run() {
  const auto& mode = opts_.migration;
  auto is_single_copy = !mode.follows && !mode.finishes && !mode.verifies;
  auto found = target_.find();
  if (mode.redis_ports.empty())
    report_.stop("give the node's redis.port with --redis-port", exits::usage);
  if (found == phase::following && is_single_copy)
    report_.stop("an import is in progress; add --follow or --finish",
                 exits::usage);
  if (found == phase::finishing && (mode.follows || mode.verifies)
      && !mode.finishes)
    report_.stop("the import has begun to finish, and replays no more writes; "
                 "use --finish, or empty its keyspaces to start again",
                 exits::usage);
  if (opts_.no_wait && found.value_or(phase::copying) == phase::copying)
    report_.stop("there is no complete copy to finish", exits::usage);
  // A wrong source must not stop the process that follows the right one.
  if (found != phase::finishing && !opts_.no_wait)
    check_source();
  if (report_.ok())
    target_.take_over();
  auto is_finishing = target_.state().phase == phase::finishing;
  if (report_.ok() && !is_finishing && !opts_.no_wait)
    replicate();
  auto finishes = is_finishing || is_single_copy || mode.finishes;
  if (finishes && report_.ok())
    finish();
  return summarize(finishes);
}

} // namespace

bool is_server_url(const std::string& argument) {
  auto end = argument.find("://");
  auto scheme = core::lower(argument.substr(0, end));
  return end != std::string::npos
         && (scheme.rfind("redis", 0) == 0 || scheme.rfind("valkey", 0) == 0);
}

int import_server(const options& opts, client& kv) {
  std::string why;
  auto source = parse_redis_url(opts.file, why);
  if (!source)
    return report_not_written("import", why, exits::usage);
  if (const auto* password = std::getenv("REDISCLI_AUTH");
      password != nullptr && source->login.password.empty())
    source->login.password = password;
  auto code = exits::done;
  auto map = map_databases(opts, kv, code);
  return map ? live_import{opts, kv, *map, std::move(*source)}.run() : code;
}

} // namespace covey::client
