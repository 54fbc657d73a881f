#include "covey/client/migration/live_import.hpp"

#include "covey/client/command/json_lines.hpp"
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
      target_(opts, kv, map, report_), link_(opts, source_, target_, report_) {}

  int run();

private:
  using phase = core::migration::import_phase;

  void replicate();
  /// Nothing if the source does not tell; `control_` then has the reason.
  std::optional<uint64_t> source_offset();
  void catch_up();
  void await_silence();
  void verify();
  void follow();
  int summarize(bool has_finished);

  const options& opts_;
  client& kv_;
  const database_map& map_;
  redis_endpoint source_;
  import_report report_;
  replay_target target_;
  source_link link_;
  redis_connection control_{source_timeout};
  std::optional<snapshot_loader> loader_;
  nlohmann::ordered_json json_;
};

std::optional<uint64_t> live_import::source_offset() {
  // The source may have closed an idle connection.
  for (int attempt = 0; attempt < 2; ++attempt) {
    if (!control_.is_open() && !control_.open(source_))
      break;
    auto info = control_.call({"INFO", "replication"});
    if (auto offset = replication_offset(info))
      return offset;
    control_.close(info.text);
  }
  return std::nullopt;
}

void live_import::catch_up() {
  if (!report_.ok())
    return;
  if (auto offset = source_offset())
    link_.advance_to(*offset);
  else
    report_.stop("INFO fails on the source: " + control_.error());
}

void live_import::await_silence() {
  using clock = std::chrono::steady_clock;
  for (auto is_silent = false; !is_silent && report_.ok();) {
    auto before = target_.client_writes;
    for (auto end = clock::now() + std::chrono::seconds{1};
         clock::now() < end && report_.ok();)
      link_.step();
    catch_up();
    is_silent = target_.client_writes == before;
    if (!is_silent && report_.is_progress_due())
      report_.show_progress("waiting for the writes to the source to stop");
  }
}

void live_import::verify() {
  verification check{control_, link_, target_, report_};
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
    auto offset = source_offset();
    auto behind
      = offset.value_or(0) - std::min(offset.value_or(0), link_.applied());
    report_.show_progress(
      std::to_string(target_.replayed) + " writes replayed, lag "
      + (offset ? std::to_string(behind) + " bytes" : "unknown"));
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
}

int live_import::summarize(bool has_finished) {
  auto line = std::to_string(target_.replayed) + " writes replayed";
  if (report_.losses > 0)
    line += "; " + std::to_string(report_.losses)
            + " keys or writes were named as not stored";
  if (!report_.error().empty())
    report_.say("covey: import: stopped with " + line + ": " + report_.error()
                + '.');
  else
    report_.say(has_finished ? "covey: import: finished with " + line + '.'
                             : "covey: import: paused with " + line
                                 + "; continue with --follow or --finish.");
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
  if (opts_.no_wait && found.value_or(phase::copying) == phase::copying)
    report_.stop("there is no complete copy to finish", exits::usage);
  if (report_.ok())
    target_.take_over();
  auto is_finishing = target_.state().phase == phase::finishing;
  if (report_.ok() && !is_finishing && !opts_.no_wait)
    replicate();
  auto finishes = is_finishing || is_single_copy || mode.finishes;
  if (finishes && report_.ok()) {
    report_.say("covey: import: the copy is complete, and applications can use "
                "covey. Restoring expiry times.");
    target_.finish();
  }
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
