#include "covey/client/migration/snapshot_loader.hpp"

#include "covey/client/common/keyspace_status.hpp"
#include "covey/client/migration/replay_target.hpp"
#include "covey/core/redis/migration/held_fields.hpp"

#include <nlohmann/json.hpp>
#include <utility>

namespace covey::client {

snapshot_loader::snapshot_loader(const import_arguments& opts, client& kv,
                                 const database_map& map, import_report& report,
                                 replay_target* replay)
  : opts_(opts), kv_(kv), map_(map), report_(report), replay_(replay) {}

bool snapshot_loader::open(uint64_t database) {
  if (targets_.count(database) > 0)
    return true;
  if (map_.is_skipped(database))
    return targets_.try_emplace(database).second;
  const auto* keyspace = map_.require(database, report_);
  if (keyspace == nullptr || (replay_ != nullptr && !replay_->claim(database)))
    return false;
  auto how = opts_.request;
  how.keyspace = keyspace->name();
  auto& to = targets_[database];
  to.keyspace = how.keyspace;
  to.ttl_warning = default_ttl_warning(*keyspace);
  if (evicts_keys(*keyspace))
    report_.say("covey: import: warning: keyspace " + to.keyspace
                + " evicts the keys that do not fit into its quota.");
  to.loader = std::make_unique<value_loader>(
    kv_, how, is_linearizable(*keyspace),
    opts_.overwrite && !is_linearizable(*keyspace) ? import_mode::overwrite
                                                   : import_mode::plain,
    opts_.in_flight);
  return true;
}

snapshot_loader::target* snapshot_loader::target_of(const file_key& key,
                                                    bool ends_key) {
  if (!report_.ok() || !open(key.database)) {
    in_->fail(report_.error());
    return nullptr;
  }
  auto& to = targets_[key.database];
  if (to.loader != nullptr)
    return &to;
  to.skipped += ends_key ? 1 : 0;
  return nullptr;
}

void snapshot_loader::on_part(const file_key& key,
                              core::rdb::value_part& part) {
  if (replay_ != nullptr && key.name == core::migration::marker_key) {
    if (part.is_last)
      on_skipped_key(key, "the import needs this name for its marker");
    return;
  }
  slots.add(key.name);
  auto* to = target_of(key, part.is_last);
  if (to == nullptr)
    return;
  if (replay_ == nullptr && has_expired(key.expires_at_ms)) {
    to->loader->abandon_key();
    to->expired += part.is_last ? 1 : 0;
    return;
  }
  if (key.expires_at_ms == 0 && !to->ttl_warning.empty())
    report_.say(std::exchange(to->ttl_warning, {}));
  if (part.is_last && part.lost != core::rdb::loss::none) {
    ++to->incomplete;
    report_.lose("covey: key '" + key.name + "' of database "
                 + std::to_string(key.database) + " loses "
                 + to_string(part.lost) + '.');
  }
  if (replay_ == nullptr)
    return to->loader->add(key, part);
  std::deque<std::string> held;
  if (has_expiring_fields(part.kind, part.items)) {
    replay_->note_held_fields();
    held = core::migration::hold_fields(part.items);
  }
  to->loader->add(
    {key.database, key.name, core::migration::held_expiry(key.expires_at_ms)},
    part);
}

void snapshot_loader::on_skipped_key(const file_key& key,
                                     const std::string& why) {
  auto* to = target_of(key, true);
  if (to == nullptr)
    return;
  to->loader->abandon_key();
  ++to->unsupported;
  report_.lose("covey: key '" + key.name + "' was not stored: " + why + '.');
}

void snapshot_loader::on_expired_key(const file_key& key) {
  if (auto* to = target_of(key, true))
    ++to->expired;
}

void snapshot_loader::on_skipped_data(const std::string& what) {
  unsupported_data_.push_back(what);
  report_.lose("covey: the " + what
               + " was not imported: covey cannot store it.");
}

import_counts snapshot_loader::totals() const {
  import_counts result;
  for (const auto& [database, to] : targets_)
    if (to.loader != nullptr)
      result.add(to.loader->counts());
  return result;
}

uint64_t snapshot_loader::imported() const {
  return totals().acknowledged;
}

void snapshot_loader::supervise() {
  for (auto& [database, to] : targets_)
    if (to.loader != nullptr)
      for (const auto& line : to.loader->work())
        report_.say(line);
  for (const auto& [code, count] : totals().failed)
    if (exit_code(code) != exits::rejected || code == errc::read_only
        || code == errc::unknown_keyspace)
      report_.stop("writes fail with " + to_string(code) + ". " + advice(code)
                     + ", then repeat the import",
                   exit_code(code));
}

std::string snapshot_loader::load(core::rdb::input& in) {
  in_ = &in;
  in.now_ms = replay_ == nullptr ? wall_clock_ms() : 0;
  stream_database = 0;
  libraries.clear();
  auto earlier_failures = totals().failures();
  auto why = core::rdb::read_snapshot(in, *this);
  in_ = nullptr;
  for (auto& [database, to] : targets_)
    if (to.loader != nullptr) {
      to.loader->abandon_key();
      to.loader->drain();
    }
  supervise();
  report_.losses += totals().failures() - earlier_failures;
  return why;
}

void snapshot_loader::store_libraries() {
  if (libraries.empty() || !report_.ok())
    return;
  if (replay_ != nullptr)
    return replay_->set_libraries(libraries, false);
  std::set<std::string> keyspaces;
  for (const auto& [database, to] : targets_)
    if (to.loader != nullptr)
      keyspaces.insert(to.keyspace);
  if (auto all = map_.all(); keyspaces.empty() && !all.empty())
    keyspaces.insert(all.begin()->second->name());
  load_libraries_of_file(libraries, keyspaces, opts_, kv_, report_);
}

void snapshot_loader::summarize(nlohmann::ordered_json& summary) const {
  summary["acknowledged"] = imported();
  auto& databases = summary["databases"] = nlohmann::ordered_json::array();
  for (const auto& [database, to] : targets_) {
    auto counts = to.loader != nullptr ? to.loader->counts() : import_counts{};
    auto failed = counts.failures() + to.unsupported;
    databases.push_back({{"database", database},
                         {"keyspace", to.keyspace},
                         {"imported", counts.acknowledged},
                         {"failed", failed},
                         {"expired", to.expired},
                         {"skipped", to.skipped},
                         {"incomplete", to.incomplete}});
    auto line = "covey: import: database " + std::to_string(database);
    if (to.loader == nullptr)
      report_.say(line + ": " + std::to_string(to.skipped) + " keys skipped");
    else
      report_.say(line + " into " + to.keyspace + ": "
                  + std::to_string(counts.acknowledged) + " keys imported, "
                  + std::to_string(failed) + " failed, "
                  + std::to_string(to.expired) + " already expired");
  }
  summary["unsupported"] = unsupported_data_;
}

} // namespace covey::client
