#include "covey/client/migration/live_import.hpp"

#include "covey/client/common/json_lines.hpp"
#include "covey/client/migration/live_source.hpp"
#include "covey/client/migration/verification.hpp"
#include "covey/core/base/text.hpp"

#include <algorithm>
#include <cstdlib>

namespace covey::client {

namespace {

class live_import {
public:
  live_import(const import_arguments& opts, client& kv, const database_map& map,
              redis_endpoint source)
    : opts_(opts), target_(opts, kv, map, report_),
      loader_(opts, kv, map, report_, &target_), context_{opts.migration,
                                                          map,
                                                          target_,
                                                          report_,
                                                          loader_,
                                                          std::move(source)} {}

  int run();

private:
  using phase = core::migration::import_phase;

  void replicate();
  void replay_for_a_second();
  void await_silence();
  /// Names the keys and libraries that differ, and returns their number.
  uint64_t compare();
  void verify();
  /// Finds the writes that covey has refused in replies that were never read.
  void look_for_unnamed_losses();
  void follow();
  void finish();
  int summarize(bool has_finished);

  const import_arguments& opts_;
  import_report report_;
  replay_target target_;
  snapshot_loader loader_;
  link_context context_;
  live_source source_{context_};
  /// A single copy has seen a write to its source.
  bool has_writers_ = false;
  nlohmann::ordered_json json_;
};

void live_import::replay_for_a_second() {
  using clock = std::chrono::steady_clock;
  for (auto end = clock::now() + std::chrono::seconds{1};
       clock::now() < end && report_.ok();)
    source_.step();
}

void live_import::await_silence() {
  // Only a single server can be a replica.
  const auto& link = *source_.links.front();
  auto silent_from = std::max(link.status().offset, link.applied());
  while (report_.ok()) {
    auto before = target_.client_writes;
    replay_for_a_second();
    source_.catch_up();
    auto is_written = target_.client_writes != before;
    // A replica takes a minute to notice a dead link. Only a later heartbeat of
    // its primary shows that no write is missing.
    if (is_written)
      silent_from = std::max(link.status().offset, link.applied());
    else if (!link.status().is_replica || !silent_from
             || link.status().offset > silent_from)
      return;
    if (report_.progress.is_due())
      report_.progress.show(
        is_written ? "waiting for the writes to the source to stop"
                   : "waiting for a heartbeat of the source's primary");
  }
}

uint64_t live_import::compare() {
  auto unread = target_.unread_batches;
  verification all{context_};
  for (auto& link : source_.links)
    all.run(*link);
  const auto& check = all.total;
  if (!report_.ok())
    return 0;
  if (target_.unread_batches == unread)
    target_.unread_batches = 0;
  json_["verified"] = {{"compared", check.compared},
                       {"different", check.different},
                       {"too_large", check.too_large}};
  report_.say("covey: import: verified: " + std::to_string(check.compared)
              + " keys compared, " + std::to_string(check.different)
              + " different, " + std::to_string(check.too_large)
              + " too large to compare.");
  return check.different;
}

void live_import::look_for_unnamed_losses() {
  while (target_.unread_batches > 0 && report_.ok()) {
    report_.say(
      "covey: import: an interruption has lost covey's replies to some "
      "writes; comparing all keys.");
    // The keys of writes that were named before differ too.
    auto different = compare();
    report_.losses = std::max(report_.losses, different);
  }
}

void live_import::verify() {
  if (compare() > 0)
    report_.stop(source_.is_scanned
                   ? "the copy differs from the source; stop the writers, and "
                     "repeat the command with --finish"
                   : "the copy differs from the source; if no writer was "
                     "running, empty the keyspaces and import again",
                 exits::rejected);
}

void live_import::follow() {
  if (report_.ok())
    report_.say("covey: import: following. To switch, stop the writers and "
                "repeat the command with --finish instead of --follow.");
  while (report_.ok()) {
    source_.step();
    if (report_.progress.is_due())
      report_.progress.show(std::to_string(target_.replayed)
                            + " writes replayed, lag " + source_.lag());
  }
}

void live_import::replicate() {
  const auto& mode = opts_.migration;
  source_.start();
  if (context_.has_loaded_snapshot)
    loader_.summarize(json_);
  if (source_.is_scanned)
    json_["scanned"] = context_.scanned_keys;
  source_.catch_up();
  if (mode.finishes && report_.ok())
    await_silence();
  if ((mode.verifies || (source_.is_scanned && !mode.follows)) && report_.ok())
    verify();
  if (mode.follows)
    follow();
  else if (mode.finishes)
    source_.catch_up();
  else if (!mode.verifies) {
    replay_for_a_second();
    source_.catch_up();
    has_writers_ = target_.client_writes > 0;
  }
  if (mode.finishes || !mode.verifies)
    look_for_unnamed_losses();
  if (report_.ok())
    target_.confirm_replies();
  source_.close();
}

void live_import::finish() {
  std::string gaps;
  auto add_gap = [&gaps](const std::string& x) {
    gaps += (gaps.empty() ? "" : ", and ") + x;
  };
  if (source_.is_partial_shard)
    add_gap("the other shards of the Redis Cluster");
  const auto& shards = target_.state().shards;
  if (std::any_of(shards.begin(), shards.end(), [](const auto& x) {
        return x.slots == core::migration::moved_slots;
      }))
    add_gap("keys of the slots that have moved");
  if (opts_.migration.no_wait
      && std::any_of(shards.begin(), shards.end(), [](const auto& x) {
           return x.is_scanned();
         }))
    add_gap("any writes that sent no notification");
  if (report_.losses > 0)
    add_gap("the keys or writes that were named as not stored");
  if (target_.unread_batches > 0)
    add_gap("any writes that covey has refused during an interruption");
  if (context_.hides_libraries)
    add_gap("any function libraries, because the source refuses FUNCTION LIST");
  if (source_.is_writable_replica)
    add_gap("any writes that clients have sent to the replica itself");
  if (has_writers_ || opts_.migration.no_wait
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
  if (opts_.migration.no_wait
      && found.value_or(phase::copying) == phase::copying)
    report_.stop("there is no complete copy to finish", exits::usage);
  // A wrong source must not stop the process that follows the right one.
  if (found != phase::finishing && !opts_.migration.no_wait && report_.ok())
    source_.survey();
  if (report_.ok())
    target_.take_over();
  auto is_finishing = target_.state().phase == phase::finishing;
  if (report_.ok() && !is_finishing && !opts_.migration.no_wait)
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

int import_server(const import_arguments& opts, client& kv) {
  std::string why;
  auto source = parse_redis_url(opts.file, opts.migration.source_tls, why);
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
